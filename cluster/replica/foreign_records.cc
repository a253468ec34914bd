#include "cluster/replica/foreign_records.h"

#include <algorithm>
#include <utility>

#include "cluster/record/apply.h"
#include "cluster/record/container_codec.h"
#include "cluster/record/shown_dots.h"
#include "cluster/record/store_key.h"
#include "cluster/replica/key_walk.h"
#include "storage/check.h"

namespace cartwheel::cluster {

// ---- hints

bool ForeignRecords::AddHint(NodeId target, const KeyRef& ref, std::span<const Dot> dots,
                             int64_t now_ms, const Container* copy) {
  if (hints_.IsGivenUp(target) && records_.ownership().Owns(PartitionOfKey(ref.key))) return true;
  std::string store_key;
  EncodeStoreKey(ref, store_key);
  const auto stored = records_.engine().Get(storage::Keyspace::kData, store_key);
  if (!stored) return false;
  const LargeCollection* const large = PeekIsRoot(*stored) ? pages_.Find(store_key) : nullptr;
  hints_.Add(target, store_key, large == nullptr ? dots : dots.first(0), now_ms);
  if (large == nullptr) return true;
  if (copy == nullptr || !copy->paging) {
    OwePages(target, *large, {}, now_ms);
  } else {
    for (const Page& page : copy->paging->pages) OwePages(target, *large, page.range, now_ms);
  }
  return true;
}

bool ForeignRecords::AddHint(NodeId target, const KeyRef& ref, std::span<const Dot> dots,
                             int64_t now_ms, const PageRanges& pages) {
  Container copy;
  copy.paging.emplace();
  for (const PageRange range : pages) copy.paging->pages.push_back({range, {}});
  return AddHint(target, ref, dots, now_ms, &copy);
}

void ForeignRecords::OwePages(NodeId target, const LargeCollection& large, PageRange range,
                              int64_t now_ms) {
  std::string store_key;
  const PageDirectory::Entry* page = large.directory.From(range.first);
  for (; page != nullptr && page->range.first <= range.last;
       page = large.directory.Behind(page->range)) {
    EncodePageKey(large.store_key, page->range, store_key);
    hints_.Add(target, store_key, {}, now_ms);
  }
}

const Container* ForeignRecords::LoadHinted(const Hint& hint, Loaded& out) {
  const auto parts = DecodeStoreKey(hint.store_key);
  if (!parts) return nullptr;
  out.record.store_key = hint.store_key;
  records_.Load(out.record);
  Container& container = out.record.container;
  if (container.context.empty() && !container.paging) return nullptr;
  if (parts->page)
    container = pages_.WithRoot({parts->database, parts->key}, {*parts->page, container});
  return &container;
}

void ForeignRecords::HintDelivered(const Hint& hint) {
  if (!hints_.Done(hint) || hints_.IsOwed(hint.store_key)) return;
  const auto parts = DecodeStoreKey(hint.store_key);
  if (!parts || records_.ownership().Owns(PartitionOf(parts->slot))) return;
  StoredRecord record;
  record.store_key = hint.store_key;
  records_.LoadToChange(record);
  EraseMoved(record);
}

// ---- borrowed records

void ForeignRecords::Borrow(const KeyRef& ref) {
  std::string store_key;
  EncodeStoreKey(ref, store_key);
  if (std::ranges::find(borrowed_, store_key) != borrowed_.end()) return;
  DropBorrowed(borrowed_.emplace_back(std::move(store_key)));
}

void ForeignRecords::DropAllBorrowed() {
  for (const std::string& store_key : borrowed_) DropBorrowed(store_key);
  borrowed_.clear();
}

// Erases the key's record and its pages, and leaves no tombstone. Those that a hint refers to stay.
// Does nothing if this node owns the key.
void ForeignRecords::DropBorrowed(const std::string& store_key) {
  if (records_.ownership().Owns(PartitionOf(SlotIn(store_key)))) return;
  const LargeCollection* const large = pages_.Find(store_key);
  StoredRecord record;
  const auto drop = [&] {
    records_.LoadToChange(record);
    if (!hints_.IsOwed(record.store_key)) EraseMoved(record);
  };
  for (const PageDirectory::Entry* page = large == nullptr ? nullptr
                                                           : large->directory.From(kFirstPlace);
       page != nullptr;) {
    const PageRange range = page->range;
    EncodePageKey(store_key, range, record.store_key);
    drop();
    page = large->directory.Behind(range);
  }
  record.store_key = store_key;
  drop();
}

// ---- records of partitions that have moved

ForeignRecords::Released ForeignRecords::Release(Partition partition,
                                                 std::span<const OwnerReceived> owners,
                                                 size_t limit, std::string& after, int64_t now_ms) {
  struct Held {
    std::string store_key;
    std::vector<NodeId> lacking;
    DotList dots;
  };

  storage::Check(!records_.ownership().Owns(partition), "an owner releases nothing");
  StoredRecord record;
  Released released;
  std::vector<Held> all;  // gathered first, since a write to the store invalidates the walk
  bool at_end = true;
  KeyWalk walk(records_, partition);
  for (walk.SeekBehind(after); walk.AtKey(); walk.Next()) {
    at_end = released.looked_at < limit;
    if (!at_end) break;
    ++released.looked_at;
    after = walk.store_key();
    const Container& container = record.container;
    if (!walk.Read(record.container)) continue;
    Held held{.store_key = std::string(walk.store_key()),
              .lacking = {},
              .dots = DotsOfVersions(container)};
    for (const OwnerReceived& owner : owners) {
      if (!IsAllReceived(container.context, owner.received)) held.lacking.push_back(owner.owner);
    }
    all.push_back(std::move(held));
  }
  if (at_end) after.clear();
  for (const Held& held : all) {
    if (hints_.IsOwed(held.store_key)) continue;
    for (const NodeId owner : held.lacking) hints_.Add(owner, held.store_key, held.dots, now_ms);
    ++(held.lacking.empty() ? released.deleted : released.owed);
    if (!held.lacking.empty()) continue;
    record.store_key = held.store_key;
    records_.LoadToChange(record);
    EraseMoved(record);
  }
  return released;
}

// Erases a record that only other nodes hold from now on, and notes that in the feed. The record
// must have been loaded with LoadToChange.
void ForeignRecords::EraseMoved(StoredRecord& record) {
  if (record.state == StoredRecord::State::kAbsent) return;
  records_.feed().Note(record.ref(), Cause::kMove);
  pages_.EraseRecord(record);
}

}  // namespace cartwheel::cluster
