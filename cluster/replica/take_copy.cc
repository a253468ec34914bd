#include "cluster/replica/take_copy.h"

namespace cartwheel::cluster {

Refusal TakeCopy(Replica& store, const IncomingCopy& copy, int64_t now_ms) {
  if (copy.is_in_place) {
    const bool is_made =
        copy.hint_for == kNoNode &&
        store.merger().MakeInPlace(copy.ref, copy.container, *copy.delta, copy.dots, now_ms);
    return is_made ? Refusal::kNone : Refusal::kNeedsWhole;
  }
  std::optional<OwnedContainer> of_delta;
  if (copy.delta) of_delta = store.merger().WholeCopyOf(copy.ref, copy.container, *copy.delta);
  if (copy.delta && !of_delta) return Refusal::kNeedsWhole;
  const Container& whole = of_delta ? of_delta->get() : copy.container;
  const auto merged = store.merger().MergeCopy(copy.ref, whole, copy.dots, now_ms, copy.cause);
  if (!merged) return merged.error();
  if (copy.hint_for != kNoNode)
    store.foreign().AddHint(copy.hint_for, copy.ref, copy.dots, now_ms, &whole);
  return Refusal::kNone;
}

}  // namespace cartwheel::cluster
