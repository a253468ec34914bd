#include "cluster/replica/large_collection.h"

#include <algorithm>

#include "cluster/record/small_collection.h"

namespace cartwheel::cluster {
namespace {

SmallCollection ShownItemsOf(const StoredRecord& page, Type type) {
  return page.packed.empty() ? SmallCollection(&page.container, type, {})
                             : SmallCollection(page.packed, &page.container, {});
}

std::vector<Scored> MembersIn(const StoredRecord& page) {
  SmallCollection items = ShownItemsOf(page, Type::kSortedSet);
  std::vector<Scored> members;
  members.reserve(items.size());
  items.ForEach(
      [&members](const Item& item) { members.push_back({OrderOf(item.score), item.name}); });
  return members;
}

// Calls `each` for the elements whose bytes in `page` lie outside the `unchanged`
// ranges. `begin_of` selects the field that holds a range's offset in `page`: `from` for the page
// before the edit, and `to` for the page after it.
template <typename Each>
void ForEachChanged(const PackedElements& page, const UnchangedItems& unchanged,
                    size_t storage::Unchanged::* begin_of, const Each& each) {
  size_t from = 0;
  const auto walk_until = [&](size_t end) {
    for (PackedWalk walk(page, from); walk.end() < end && walk.Next();) each(walk.Read());
  };
  for (const storage::Unchanged& range : unchanged) {
    walk_until(range.*begin_of);
    from = range.*begin_of + range.bytes;
  }
  walk_until(page.bytes.size());
}

}  // namespace

bool Survey::Follows(PageRange range) {
  if (state != State::kUnderWay) return state == State::kDone;
  if (range.first >= next) return false;
  if (range.last >= next) Pass(range);
  return true;
}

void Survey::Pass(PageRange range) {
  next = range.last.next();
  if (next == kFirstPlace) state = State::kDone;
}

KeyRef LargeCollection::ref() const {
  const StoreKeyParts parts = *DecodeStoreKey(store_key);
  return {parts.database, parts.key};
}

// The index of pending entries makes each later change of one dearer, so a few do without it. Their
// number is estimated by whole pages.
bool LargeCollection::Uses(Needs needs) const {
  constexpr uint64_t kFewPending = 128;
  if (needs == Needs::kOrder) return type == Type::kSortedSet;
  if (needs != Needs::kPending) return needs == Needs::kDigest;
  const auto [first, last] = PlacesOfPending();
  return type == Type::kStream &&
         directory.ItemsBefore(last.next()) - directory.ItemsBefore(first) > kFewPending;
}

std::optional<Context::Interval> LargeCollection::DraftOf(ActorId actor) const {
  std::optional<Context::Interval> last;
  for (const Context::Interval& draft : drafts.intervals()) {
    if (draft.actor == actor) last = draft;
  }
  return last;
}

// A closed actor makes no more writes (received_dots.h), so it can never finish its drafts. Their
// dots stay in `dots`, and the deletion clears them.
void LargeCollection::SpareDrafts(ReceivedDots& dots) const {
  for (const auto& [actor, first, last] : drafts.intervals()) {
    if (!dots.IsClosed(actor)) dots.RemoveAll(actor, first, last);
  }
}

size_t LargeCollection::memory_bytes() const {
  return sizeof(LargeCollection) + store_key.size() + directory.memory_bytes() +
         order.memory_bytes() + pending.memory_bytes();
}

void Reindex(const StoredRecord& before, const StoredRecord& after, OrderIndex& index) {
  const bool has_counters =
      !before.container.element_counters.empty() || !after.container.element_counters.empty();
  if (after.is_edited() && !before.packed.empty() && !has_counters) {
    ForEachChanged(before.packed, after.unchanged, &storage::Unchanged::from,
                   [&index](const Element& each) { index.Erase({each.order, each.name}); });
    return ForEachChanged(after.packed, after.unchanged, &storage::Unchanged::to,
                          [&index](const Element& each) { index.Insert({each.order, each.name}); });
  }
  const std::vector<Scored> old = MembersIn(before);
  auto next = old.begin();
  for (const Scored& member : MembersIn(after)) {
    while (next != old.end() && *next < member) index.Erase(*next++);
    next != old.end() && *next == member ? void(++next) : index.Insert(member);
  }
  while (next != old.end()) index.Erase(*next++);
}

void Reindex(const StoredRecord& before, const StoredRecord& after, PendingIndex& index) {
  const auto erase = [&index](const auto& item) { index.Erase(item.name, item.value); };
  const auto insert = [&index](const auto& item) { index.Insert(item.name, item.value); };
  if (after.is_edited() && !before.packed.empty() && after.packed.type() == Type::kStream) {
    ForEachChanged(before.packed, after.unchanged, &storage::Unchanged::from, erase);
    return ForEachChanged(after.packed, after.unchanged, &storage::Unchanged::to, insert);
  }
  ShownItemsOf(before, Type::kStream).ForEach(erase);
  ShownItemsOf(after, Type::kStream).ForEach(insert);
}

uint32_t ItemsIn(const StoredRecord& page, Type type) {
  const bool is_plain = !page.packed.empty() && page.container.element_counters.empty();
  return static_cast<uint32_t>(is_plain ? page.packed.count : ShownItemsOf(page, type).size());
}

}  // namespace cartwheel::cluster
