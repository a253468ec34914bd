// The *cleared* dots of a large collection: items with these dots are deleted, even if a page still
// holds them (docs/internals/versions.md: R11). A deletion of the collection clears dots
// everywhere. A *trim* clears them in one range of places, such as the beginning of a stream.
//
// Paging::cleared has them, and the *drafts*, collections that are not shown yet (R15):
//
//   if there are trims: u8 0xff, varint number of trims; of each: its range, its dots
//   the dots that are cleared everywhere
//   for each draft: u64 actor, varint first number, varint last number
//
// A draft has ended once its first dot is cleared everywhere.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/record/container.h"
#include "cluster/record/page_range.h"
#include "cluster/record/received_dots.h"

namespace cartwheel::cluster {

// Join is commutative, associative and idempotent, so replicas that know the same have equal bytes.
class ClearedDots {
 public:
  ClearedDots() = default;
  explicit ClearedDots(ReceivedDots everywhere) : everywhere_(std::move(everywhere)) {}
  static ClearedDots OfTrim(PageRange range, ReceivedDots dots);

  const ReceivedDots& everywhere() const { return everywhere_; }
  size_t trims() const { return trims_.size(); }
  // Returns the dots that are cleared in any range.
  ReceivedDots Anywhere() const;
  bool HasAnywhere(Dot dot) const;
  bool HasTrimmed(const Element& item) const;
  // Whether all writes that a page with this range and context knows of are cleared.
  bool HasAllOf(PageRange range, const Context& context) const;

  // Returns the ranges in which `other` clears dots that this does not.
  std::vector<PageRange> RangesWithNews(const ClearedDots& other) const;
  bool Includes(const ClearedDots& other) const { return RangesWithNews(other).empty(); }
  // A trim goes if another one, or `everywhere`, clears all that it does.
  void Join(const ClearedDots& other);

  void EncodeTo(std::string& out) const;
  // Decodes the beginning of `in`, and removes it. Returns false if the bytes are ill-formed.
  static bool TakeFrom(std::string_view& in, ClearedDots& out);
  bool operator==(const ClearedDots&) const = default;

 private:
  struct Trim {
    PageRange range;
    ReceivedDots dots;

    bool operator==(const Trim&) const = default;
  };
  bool Includes(const Trim& trim) const;

  ReceivedDots everywhere_;
  std::vector<Trim> trims_;  // none includes another; in the order of their bytes
};

// These read and write Paging::cleared. EncodeCleared leaves out the drafts that have ended.
ClearedDots DecodeCleared(std::string_view cleared);
Context DecodeDrafts(std::string_view cleared);
std::string EncodeCleared(const ClearedDots& cleared, const Context& drafts = {});
std::string JoinCleared(std::string_view a, std::string_view b);
inline constexpr char kTrimsFollow = '\xff';
inline bool HasTrims(std::string_view cleared) {
  return cleared.starts_with(kTrimsFollow);
}
bool HasDrafts(const Container& root);

}  // namespace cartwheel::cluster
