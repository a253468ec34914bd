#include "cluster/record/order_index_overlay.h"

namespace cartwheel::cluster {
namespace {

// Returns the first number below `end` for which `holds` is false, or `end` if there is none. This
// is a binary search, so `holds` must be false for all later numbers too.
template <typename Holds>
uint64_t CountWhile(uint64_t end, const Holds& holds) {
  uint64_t begin = 0;
  while (begin < end) {
    const uint64_t middle = begin + (end - begin) / 2;
    holds(middle) ? begin = middle + 1 : end = middle;
  }
  return begin;
}

}  // namespace

void OrderIndexOverlay::TakeEdits() {
  for (const auto& [member, comes] : edits_) {
    if (!(comes ? gone_ : come_).Erase(member)) (comes ? come_ : gone_).Insert(member);
  }
  edits_.clear();
}

uint64_t OrderIndexOverlay::CountBefore(const OrderIndex& stored, const Scored& member) {
  TakeEdits();
  return stored.CountBefore(member) - gone_.CountBefore(member) + come_.CountBefore(member);
}

void OrderIndexOverlay::Range(const OrderIndex& stored, uint64_t first, uint64_t count,
                              const std::function<void(const Scored&)>& each) {
  TakeEdits();
  if (gone_.size() + come_.size() == 0) return stored.Range(first, count, each);
  const uint64_t size = stored.size() - gone_.size() + come_.size();
  for (; first < size && count > 0; ++first, --count) each(At(stored, first));
}

Scored OrderIndexOverlay::At(const OrderIndex& stored, uint64_t rank) {
  const auto rank_of_new = [&](uint64_t i) { return CountBefore(stored, come_.At(i)); };
  const uint64_t come = CountWhile(come_.size(), [&](uint64_t i) { return rank_of_new(i) < rank; });
  if (come < come_.size() && rank_of_new(come) == rank) return come_.At(come);
  rank -= come;
  return stored.At(rank + CountWhile(gone_.size(), [&](uint64_t i) {
                     return stored.CountBefore(gone_.At(i)) - i <= rank;
                   }));
}

}  // namespace cartwheel::cluster
