#include "server/search/number_column.h"

#include <algorithm>
#include <bit>

#include "storage/check.h"

namespace cartwheel::server {
namespace {

// Together they fill the 53 bits that a double has.
constexpr double kStepsOfLatitude = 0x1p26 - 1;
constexpr double kStepsOfLongitude = 0x1p27 - 1;
constexpr size_t kMostInBucket = 256;

}  // namespace

double NumberOfPlace(const GeoPlace& place) {
  return std::round((place.latitude + 90) / 180 * kStepsOfLatitude) * (kStepsOfLongitude + 1) +
         std::round((place.longitude + 180) / 360 * kStepsOfLongitude);
}

GeoPlace PlaceOfNumber(double number) {
  const double row = std::floor(number / (kStepsOfLongitude + 1));
  return {(number - row * (kStepsOfLongitude + 1)) / kStepsOfLongitude * 360 - 180,
          row / kStepsOfLatitude * 180 - 90};
}

NumberRange NumberRange::Around(const GeoArea& circle) {
  constexpr double kLeastMetersInDegree = 111'000;
  const double degrees = circle.half_width / kLeastMetersInDegree;
  return {NumberOfPlace({-180, std::max(circle.center.latitude - degrees, -90.0)}),
          NumberOfPlace({180, std::min(circle.center.latitude + degrees, 90.0)})};
}

size_t NumberColumn::BucketOf(const Entry& entry) const {
  return static_cast<size_t>(std::upper_bound(borders_.begin(), borders_.end(), entry) -
                             borders_.begin());
}

size_t NumberColumn::Estimate(NumberRange numbers, size_t enough) const {
  size_t count = 0;
  const size_t last = BucketOf({numbers.most, kNoDocument});
  for (size_t at = BucketOf({numbers.least, 0}); at <= last && count <= enough; ++at)
    count += buckets_[at].size();
  return count;
}

void NumberColumn::AppendTo(std::vector<DocumentId>& out, NumberRange numbers,
                            DocumentRange documents) const {
  const size_t last = BucketOf({numbers.most, kNoDocument});
  for (size_t at = BucketOf({numbers.least, 0}); at <= last; ++at) {
    for (const Entry& entry : buckets_[at]) {
      if (numbers.Has(entry.value) && documents.Has(entry.document)) out.push_back(entry.document);
    }
  }
}

NumberColumn::Coarse NumberColumn::CoarseOf(double value) const {
  const auto distance = static_cast<float>(std::clamp(value - origin_, -1e38, 1e38));
  const auto size = static_cast<Coarse>(std::bit_cast<uint32_t>(std::abs(distance)) >> 16);
  return static_cast<Coarse>(0x8000 + (distance < 0 ? -size : size));
}

size_t NumberColumn::KeepWithFirstIn(NumberRange numbers, std::span<DocumentId> documents) const {
  if (numbers.least > numbers.most) return 0;
  const Coarse least = CoarseOf(numbers.least);
  const auto width = static_cast<Coarse>(CoarseOf(numbers.most) - least);
  size_t kept = 0;
  for (size_t first = 0; first < documents.size(); first += 64) {
    // This loop has no branch on a value and no store, so its waits for memory overlap.
    uint64_t may_fit = 0;
    for (size_t i = std::min(first + 64, documents.size()); i-- > first;)
      may_fit =
          2 * may_fit + (static_cast<Coarse>(coarse_.Get(documents[i]) - least) <= width ? 1 : 0);
    for (; may_fit != 0; may_fit &= may_fit - 1) {
      const DocumentId document = documents[first + static_cast<size_t>(std::countr_zero(may_fit))];
      const auto above = static_cast<Coarse>(coarse_[document] - least);
      if ((above != 0 && above != width) || numbers.Has(values_.FirstOf(document)))
        documents[kept++] = document;
    }
  }
  return kept;
}

void NumberColumn::Set(DocumentId document, std::span<const double> values) {
  const std::span<const double> before = values_.Of(document);
  if (std::ranges::equal(before, values)) return;
  for (const double value : before) Erase({value, document});
  if (size_ == 0 && !values.empty()) origin_ = std::isfinite(values[0]) ? values[0] : 0;
  for (const double value : values) Insert({value, document});
  coarse_.Reach(document) = values.empty() ? kNoValue : CoarseOf(values[0]);
  values_.Set(document, values);
}

// A document that has one value several times has one entry for it.
void NumberColumn::Insert(const Entry& entry) {
  storage::Check(!std::isnan(entry.value), "a value has its place in the order");
  const auto at = static_cast<std::ptrdiff_t>(BucketOf(entry));
  std::vector<Entry>& bucket = buckets_.begin()[at];
  const auto place = std::lower_bound(bucket.begin(), bucket.end(), entry);
  if (place != bucket.end() && *place == entry) return;
  bucket.insert(place, entry);
  ++size_;
  if (bucket.size() < kMostInBucket) return;
  std::vector<Entry> upper(bucket.begin() + kMostInBucket / 2, bucket.end());
  bucket.resize(kMostInBucket / 2);
  bucket.shrink_to_fit();
  borders_.insert(borders_.begin() + at, upper.front());
  buckets_.insert(buckets_.begin() + at + 1, std::move(upper));
}

void NumberColumn::Erase(const Entry& entry) {
  const auto at = static_cast<std::ptrdiff_t>(BucketOf(entry));
  std::vector<Entry>& bucket = buckets_.begin()[at];
  const auto place = std::lower_bound(bucket.begin(), bucket.end(), entry);
  if (place == bucket.end() || *place != entry) return;
  bucket.erase(place);
  --size_;
  if (bucket.size() * 4 < bucket.capacity()) bucket.shrink_to_fit();
  if (!bucket.empty() || borders_.empty()) return;
  buckets_.erase(buckets_.begin() + at);
  borders_.erase(borders_.begin() + std::max<std::ptrdiff_t>(at - 1, 0));
}

}  // namespace cartwheel::server
