#include "cluster/record/eras.h"

#include <algorithm>
#include <functional>

#include "cluster/record/pages.h"

namespace cartwheel::cluster {
namespace {

void DropAllIf(Container& container, const std::function<bool(Dot)>& goes) {
  const auto gone = std::ranges::remove_if(container.versions, goes, &Version::dot);
  container.versions.erase(gone.begin(), gone.end());
  container.counter.ResetIf([&](const Counter::Entry& entry) { return goes(entry.last()); });
  DropIf(container, goes);
}

}  // namespace

Eras::Eras(const Container& container) {
  if (!HasMarks(container)) return;
  ItemOrder marked_at = 0;
  for (const Element& each : container.elements) {
    if (!IsMark(each)) continue;
    marks_.push_back(each.dot);
    marked_at = std::max(marked_at, each.order - kMarkBit);
  }
  ItemOrder longest = 0;
  for (const Element& each : container.elements) {
    if (each.type == Type::kExpiry && !IsMark(each) && Hides(each.dot))
      longest = std::max(longest, each.order);
  }
  for (const Version& each : container.versions) {
    if (!Hides(each.dot)) continue;
    longest = each.expire_at == kNoExpiry
                  ? kNeverExpires
                  : std::max(longest, static_cast<ItemOrder>(each.expire_at));
  }
  if (longest == 0 || longest > marked_at) marks_.clear();
  if (hides_any()) expired_at_ = static_cast<ExpireAt>(longest);
}

// An element that an atomic block has just put has no actor yet, and is never hidden.
bool Eras::Hides(Dot dot) const {
  const auto is_before = [dot](Dot mark) { return mark.actor == dot.actor && mark <= dot; };
  return hides_any() && dot.actor != ActorId{} && std::ranges::none_of(marks_, is_before);
}

Container AsShown(Container container) {
  const Eras eras(container);
  const auto is_hidden = [&eras](Dot dot) { return eras.Hides(dot); };
  EraseElements(container.elements, IsMark);
  DropAllIf(container, is_hidden);
  if (!container.paging) return container;
  for (Page& page : container.paging->pages) DropIf(page.container, is_hidden);
  return container;
}

// Marks that hide nothing are left from an earlier network partition, and are removed. Clearing
// `own_contiguous` begins a new interval in the context. So later increments begin new counter
// entries, and do not continue those of the earlier era.
void PutMark(Container& container, Dot dot, int64_t now_ms) {
  if (!Eras(container).hides_any()) EraseElements(container.elements, IsMark);
  container.own_contiguous = false;
  Put(container, {.dot = dot,
                  .hlc = {},
                  .type = Type::kExpiry,
                  .order = kMarkBit + static_cast<ItemOrder>(now_ms)});
}

void DiscardShown(Container& container, const Seen* seen) {
  const Eras eras(container);
  Elements marks = container.elements;
  EraseElements(marks, std::not_fn(IsMark));
  DropAllIf(container, [&](Dot dot) {
    return !eras.Hides(dot) && std::ranges::find(marks, dot, &Element::dot) == marks.end() &&
           (seen == nullptr || seen->context.Covers(dot));
  });
}

}  // namespace cartwheel::cluster
