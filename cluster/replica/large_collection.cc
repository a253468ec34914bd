#include "cluster/replica/large_collection.h"

#include <algorithm>

#include "cluster/record/small_collection.h"

namespace cartwheel::cluster {
namespace {

std::vector<Scored> MembersIn(const StoredRecord& page) {
  SmallCollection items = page.packed.empty()
                              ? SmallCollection(&page.container, Type::kSortedSet, {})
                              : SmallCollection(page.packed, {});
  std::vector<Scored> members;
  members.reserve(items.size());
  items.ForEach(
      [&members](const Item& item) { members.push_back({OrderOf(item.score), item.name}); });
  return members;
}

// Both are stored against one base, so a member that has stayed has the same bytes.
void ReindexPacked(const PackedElements& before, const PackedElements& after, OrderIndex& index) {
  const auto bytes_at = [](const PackedElements& packed, const PackedWalk& walk) {
    return packed.bytes.substr(walk.begin(), walk.end() - walk.begin());
  };
  const auto member_at = [](PackedWalk& walk) {
    const Element element = walk.Read();
    return Scored{element.order, element.name};
  };
  PackedWalk old(before);
  PackedWalk fresh(after);
  for (bool has_old = old.Next(), has_fresh = fresh.Next(); has_old || has_fresh;) {
    auto order = has_fresh <=> has_old;
    if (order == 0 && bytes_at(before, old) != bytes_at(after, fresh))
      order = member_at(old) <=> member_at(fresh);
    if (order < 0) index.Erase(member_at(old));
    if (order > 0) index.Insert(member_at(fresh));
    if (order <= 0) has_old = old.Next();
    if (order >= 0) has_fresh = fresh.Next();
  }
}

}  // namespace

bool Survey::Follows(PageRange range) {
  if (state != State::kUnderWay) return state == State::kDone;
  if (range.first >= next) return false;
  if (range.last >= next) Pass(range);
  return true;
}

void Survey::Pass(PageRange range) {
  next = range.last + 1;
  if (next == 0) state = State::kDone;
}

KeyRef LargeCollection::ref() const {
  const StoreKeyParts parts = *DecodeStoreKey(store_key);
  return {parts.database, parts.key};
}

std::optional<Context::Interval> LargeCollection::DraftOf(ActorId actor) const {
  std::optional<Context::Interval> last;
  for (const Context::Interval& draft : drafts.intervals()) {
    if (draft.actor == actor) last = draft;
  }
  return last;
}

// A closed actor ends no draft any more.
void LargeCollection::SpareDrafts(ReceivedDots& dots) const {
  for (const auto& [actor, first, last] : drafts.intervals()) {
    if (!dots.IsClosed(actor)) dots.RemoveAll(actor, first, last);
  }
}

size_t LargeCollection::memory_bytes() const {
  return sizeof(LargeCollection) + store_key.size() + directory.memory_bytes() +
         order.memory_bytes();
}

void Reindex(const StoredRecord& before, const StoredRecord& after, OrderIndex& index) {
  if (!before.packed.empty() && !after.packed.empty())
    return ReindexPacked(before.packed, after.packed, index);
  const std::vector<Scored> old = MembersIn(before);
  auto next = old.begin();
  for (const Scored& member : MembersIn(after)) {
    while (next != old.end() && *next < member) index.Erase(*next++);
    next != old.end() && *next == member ? void(++next) : index.Insert(member);
  }
  while (next != old.end()) index.Erase(*next++);
}

uint32_t ItemsIn(const StoredRecord& page, Type type) {
  return static_cast<uint32_t>(
      page.packed.empty() ? SmallCollection(&page.container, type, {}).size() : page.packed.count);
}

}  // namespace cartwheel::cluster
