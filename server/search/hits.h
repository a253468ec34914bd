// The best documents that a search has met, by the value that ranks them and then by their keys.
//
// A *hit* may turn out worse than it seemed: its document changes, or its rank was only a bound. It
// is then put back with its true rank. So the hits come out in their true order (Seidl and Kriegel,
// "Optimal multi-step k-nearest neighbor search", 1998), as far as those reach that were kept.
#pragma once

#include <cmath>
#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "server/search/budget.h"
#include "server/search/search_index.h"
#include "server/search/search_value.h"

namespace cartwheel::server {

// A SearchValue that is quick to move and to compare if it is a number.
class Rank {
 public:
  explicit Rank(double number) : number_(number) {}
  explicit Rank(SearchValue value) : number_(value.number() != nullptr ? *value.number() : NAN) {
    if (std::isnan(number_) && !value.is_missing())
      other_ = std::make_unique<SearchValue>(std::move(value));
  }

  // Returns NaN for each other value.
  double number() const { return number_; }
  const SearchValue* other() const { return other_.get(); }
  bool is_missing() const { return std::isnan(number_) && other_ == nullptr; }
  SearchValue value() const {
    return other_ != nullptr ? *other_ : is_missing() ? SearchValue() : SearchValue(number_);
  }
  size_t memory_bytes() const { return other_ != nullptr ? other_->memory_bytes() : 0; }

 private:
  double number_;
  std::unique_ptr<SearchValue> other_;
};

struct Hit {
  Rank rank;
  DocumentId document;
  bool is_exact;  // otherwise the true rank is no better
  IndexTime judged_at;
};

class Hits {
 public:
  // `index` must outlive this object. It keeps the best `most` hits.
  Hits(const SearchIndex& index, bool is_descending, size_t most)
      : index_(&index), is_descending_(is_descending), most_(most) {}

  // ---- first all hits are offered

  // Returns false if a hit with this rank would be dropped at once, which then counts as done.
  bool Wants(double rank) {
    const bool is_wanted = !(is_descending_ ? rank < worst_number_ : rank > worst_number_);
    has_dropped_ |= !is_wanted;
    return is_wanted;
  }
  // Returns nullopt unless hits are being dropped, and only those with numbers in a range are not.
  std::optional<NumberRange> WantedRanks() const {
    if (!has_dropped_ || std::isnan(worst_number_)) return std::nullopt;
    return is_descending_ ? NumberRange{.least = worst_number_}
                          : NumberRange{.most = worst_number_};
  }
  void Offer(Hit hit, Budget& budget);
  size_t size() const { return kept_.size(); }
  size_t memory_bytes() const { return bytes_; }
  // Call until it returns true.
  bool Sort(Budget& budget);

  // ---- then they are taken

  // Returns nullopt if none is left.
  std::optional<Hit> TakeBest();
  // Those that have not been taken yet, the best first.
  std::span<const Hit> untaken() const { return std::span(kept_).subspan(taken_); }
  void PutBack(Hit hit);
  // Whether no hit that is left or was dropped comes before this one.
  bool IsBest(const Hit& hit) const;
  // Whether there are matches beyond those that TakeBest gives.
  bool has_dropped() const { return has_dropped_; }

 private:
  bool IsBefore(const Hit& a, const Hit& b) const;
  const Hit* Best() const;

  const SearchIndex* index_;
  bool is_descending_;
  size_t most_;
  size_t bytes_ = 0;
  // The first `in_heap_` are a heap with the worst in front, and the others are sorted.
  std::vector<Hit> kept_;
  size_t in_heap_ = 0;
  size_t taken_ = 0;
  double worst_number_ = NAN;  // once `kept_` is full
  bool has_dropped_ = false;
  std::optional<Hit> border_;  // all that were dropped come behind it
  std::vector<Hit> put_back_;  // a heap with the best in front
};

}  // namespace cartwheel::server
