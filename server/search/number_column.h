// The values of a NUMERIC or GEO field, by document and in their order.
#pragma once

#include <cmath>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "server/ops/geohash.h"
#include "server/search/document_set.h"

namespace cartwheel::server {

// A place is one number, exact to 30 cm, and ordered by its latitude. So the places in a circle are
// within a range.
double NumberOfPlace(const GeoPlace& place);
GeoPlace PlaceOfNumber(double number);

// Both ends are included.
struct NumberRange {
  double least = -INFINITY;
  double most = INFINITY;

  static NumberRange Around(const GeoArea& circle);
  bool Has(double number) const { return number >= least && number <= most; }
};

class NumberColumn {
 public:
  const ValuesByDocument<double>& values() const { return values_; }
  // Returns no less than the number of values in the range, and not much more. The count stops once
  // it is above `enough`.
  size_t Estimate(NumberRange numbers, size_t enough) const;
  // Appends a document once for each of its values in the range. It looks at all these values.
  void AppendTo(std::vector<DocumentId>& out, NumberRange numbers, DocumentRange documents) const;
  // Moves the documents whose first value is in the range to the front, and returns their number.
  size_t KeepWithFirstIn(NumberRange numbers, std::span<DocumentId> documents) const;
  size_t memory_bytes() const {
    return size_ * (sizeof(double) + sizeof(Coarse) + sizeof(Entry) * 3 / 2);
  }

  // No value is NaN.
  void Set(DocumentId document, std::span<const double> values);

 private:
  struct Entry {
    double value;
    DocumentId document;

    auto operator<=>(const Entry&) const = default;
  };

  // The first 16 bits of a value's distance from `origin_`, in the order of the values. Most looks
  // at a document need no more, and these take a quarter of the processor's cache.
  using Coarse = uint16_t;
  static constexpr Coarse kNoValue = 0;

  Coarse CoarseOf(double value) const;
  size_t BucketOf(const Entry& entry) const;
  void Insert(const Entry& entry);
  void Erase(const Entry& entry);

  ValuesByDocument<double> values_{NAN};
  PagedArray<Coarse> coarse_{kNoValue};  // of first values
  double origin_ = 0;
  // A B-tree of two levels. Each entry of bucket i is at least borders_[i - 1], and no entry of an
  // earlier bucket is more.
  std::vector<std::vector<Entry>> buckets_{1};
  std::vector<Entry> borders_;
  size_t size_ = 0;
};

}  // namespace cartwheel::server
