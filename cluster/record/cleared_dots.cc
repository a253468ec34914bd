#include "cluster/record/cleared_dots.h"

#include <algorithm>

#include "cluster/base/byte_fields.h"
#include "cluster/record/apply.h"

namespace cartwheel::cluster {
namespace {

std::string BytesOfTrim(PageRange range, const ReceivedDots& dots) {
  std::string bytes;
  PutRange(range, [&bytes](uint64_t word) { ByteWriter(bytes).U64(word); });
  dots.EncodeTo(bytes);
  return bytes;
}

}  // namespace

ClearedDots ClearedDots::OfTrim(PageRange range, ReceivedDots dots) {
  ClearedDots cleared;
  cleared.trims_.push_back({range, std::move(dots)});
  return cleared;
}

ReceivedDots ClearedDots::Anywhere() const {
  ReceivedDots dots = everywhere_;
  for (const Trim& trim : trims_) dots.Join(trim.dots);
  return dots;
}

bool ClearedDots::HasAnywhere(Dot dot) const {
  return everywhere_.Has(dot) ||
         std::ranges::any_of(trims_, [dot](const Trim& trim) { return trim.dots.Has(dot); });
}

bool ClearedDots::HasTrimmed(const Element& item) const {
  return std::ranges::any_of(trims_, [&item](const Trim& trim) {
    return trim.dots.Has(item.dot) && trim.range.Has(item.place());
  });
}

bool ClearedDots::HasAllOf(PageRange range, const Context& context) const {
  return IsAllReceived(context, everywhere_) || std::ranges::any_of(trims_, [&](const Trim& trim) {
           return trim.range.Includes(range) && IsAllReceived(context, trim.dots);
         });
}

bool ClearedDots::Includes(const Trim& trim) const {
  return everywhere_.Includes(trim.dots) || std::ranges::any_of(trims_, [&trim](const Trim& own) {
           return own.range.Includes(trim.range) && own.dots.Includes(trim.dots);
         });
}

std::vector<PageRange> ClearedDots::RangesWithNews(const ClearedDots& other) const {
  if (!everywhere_.Includes(other.everywhere_)) return {PageRange{}};
  std::vector<PageRange> ranges;
  for (const Trim& trim : other.trims_) {
    if (!Includes(trim)) ranges.push_back(trim.range);
  }
  return ranges;
}

void ClearedDots::Join(const ClearedDots& other) {
  everywhere_.Join(other.everywhere_);
  std::vector<Trim> all = other.trims_;
  for (Trim& trim : std::exchange(trims_, {})) all.push_back(std::move(trim));
  for (Trim& trim : all) {
    if (Includes(trim)) continue;
    std::erase_if(trims_, [&trim](const Trim& own) {
      return trim.range.Includes(own.range) && trim.dots.Includes(own.dots);
    });
    trims_.push_back(std::move(trim));
  }
  std::ranges::sort(trims_, {},
                    [](const Trim& trim) { return BytesOfTrim(trim.range, trim.dots); });
}

void ClearedDots::EncodeTo(std::string& out) const {
  if (!trims_.empty()) ByteWriter(out += kTrimsFollow).Varint(trims_.size());
  for (const Trim& trim : trims_) out += BytesOfTrim(trim.range, trim.dots);
  everywhere_.EncodeTo(out);
}

bool ClearedDots::TakeFrom(std::string_view& in, ClearedDots& out) {
  // Each owner keeps the trims few. Joining them takes the square of their number.
  constexpr uint64_t kMostTrims = 1024;
  out = {};
  if (HasTrims(in)) {
    ByteReader head(in.substr(1));
    const uint64_t trims = head.Varint();
    if (trims == 0 || trims > kMostTrims) return false;
    in = head.Rest();
    out.trims_.resize(trims);
  }
  for (auto& [range, dots] : out.trims_) {
    ByteReader of_range(in);
    range = TakeRange([&of_range] { return of_range.U64(); });
    in = of_range.Rest();
    if (!IsPageRange(range) || !ReceivedDots::TakeFrom(in, dots)) return false;
  }
  return ReceivedDots::TakeFrom(in, out.everywhere_);
}

ClearedDots DecodeCleared(std::string_view cleared) {
  ClearedDots decoded;
  if (cleared.empty() || !ClearedDots::TakeFrom(cleared, decoded)) return {};
  return decoded;
}

Context DecodeDrafts(std::string_view cleared) {
  ClearedDots skipped;
  if (cleared.empty() || !ClearedDots::TakeFrom(cleared, skipped)) return {};
  Context drafts;
  for (ByteReader in(cleared); !in.empty();) {
    const Context::Interval draft{in.Name<ActorId>(), in.Varint(), in.Varint()};
    const bool fits_a_set = draft.last - draft.first < ReceivedDots::kMaxAboveBases / 2;
    if (!in.ok() || !fits_a_set || !drafts.AppendInterval(draft)) return {};
  }
  return drafts;
}

std::string EncodeCleared(const ClearedDots& cleared, const Context& drafts) {
  std::string of_drafts;
  for (const auto& [actor, first, last] : drafts.intervals()) {
    if (!cleared.everywhere().Has({actor, first}))
      ByteWriter(of_drafts).Name(actor).Varint(first).Varint(last);
  }
  std::string bytes;
  if (cleared != ClearedDots() || !of_drafts.empty()) cleared.EncodeTo(bytes);
  return bytes + of_drafts;
}

std::string JoinCleared(std::string_view a, std::string_view b) {
  ClearedDots cleared = DecodeCleared(a);
  cleared.Join(DecodeCleared(b));
  Context drafts = DecodeDrafts(a);
  drafts.Join(DecodeDrafts(b));
  return EncodeCleared(cleared, drafts);
}

bool HasDrafts(const Container& root) {
  return root.paging && !DecodeDrafts(root.paging->cleared).empty();
}

}  // namespace cartwheel::cluster
