// LocalStore as one replica of several: copies from other nodes, what it owes them, what it
// compares with them, and records that all of them have.
#include <algorithm>
#include <utility>

#include "cluster/record/apply.h"
#include "cluster/record/pages.h"
#include "cluster/record/removed.h"
#include "cluster/record/shown_dots.h"
#include "cluster/record/shown_value.h"
#include "cluster/record/store_key.h"
#include "cluster/replica/key_walk.h"
#include "cluster/replica/local_store.h"
#include "cluster/replica/page_merger.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {

void LocalStore::SetOwnership(const Ownership& now) {
  pages_->open().ForEach([&](LargeCollection& large) {
    if (!now.Owns(large.partition())) large.told.clear();
  });
  const Ownership before = ownership();
  records_->SetOwnership(now);
  records_->expiries().LookAgainFrom(0);
  if (now != before) ownership_due_ = true;
  if (now.alone) return vnodes().MarkAllComplete();
  const auto begins_to_arrive = [&](Partition partition) {
    const auto arrives = now.arriving.find(partition);
    if (arrives == now.arriving.end()) return false;
    const auto arrived = before.arriving.find(partition);
    return arrived == before.arriving.end() || arrived->second != arrives->second;
  };
  for (Partition partition = 0; partition < kPartitions; ++partition) {
    if (!now.Owns(partition)) continue;
    if (before.Owns(partition) && !begins_to_arrive(partition)) continue;
    vnodes().Renew(partition);
    NoteEarlierRecords(partition);
  }
}

// The disk went back as a whole, whatever showed it.
void LocalStore::RotateAll() {
  vnodes().RotateAll();
  for (Partition partition = 0; partition < kPartitions; ++partition) NoteEarlierRecords(partition);
  if (ownership().alone) vnodes().MarkAllComplete();
}

bool LocalStore::RotateIfBehind(Partition partition, const ReceivedDots& received) {
  const ActorId actor = VnodeOf(partition).actor;
  const uint64_t highest = actor == ActorId{} ? 0 : received.HighestOf(actor);
  if (highest == 0 || !vnodes().IsBehind(partition, Dot{actor, highest})) return false;
  if (received.IsClosed(actor)) {  // for an actor that is no longer in use (actor_retirement.h)
    vnodes().Rotate(partition);
    NoteEarlierRecords(partition);
  } else {
    RotateAll();
  }
  return true;
}

bool LocalStore::RotateIfPast(const Run& told) {
  if (!runs_.IsLater(told)) return false;
  runs_.Follow(told);
  RotateAll();
  return true;
}

void LocalStore::NoteEarlierRecords(Partition partition) {
  KeyWalk walk(*records_, partition);
  walk.SeekFirst();
  holds_earlier_[partition] = walk.AtKey();
}

OwnerWord LocalStore::WordOn(Partition partition, bool with_promise) {
  ActorOf(partition);  // an owner that has received nothing says so, too
  OwnerWord word = WordOf(VnodeOf(partition));
  if (with_promise) word.promised = promises_->promised(partition);
  return word;
}

// ---- copies

std::expected<bool, Refusal> LocalStore::MergeCopy(const KeyRef& ref, const Container& copy,
                                                   std::span<const Dot> dots, int64_t now_ms,
                                                   const Floor& floor) {
  if (refuses_values_ && !copy.IsDeleted()) return std::unexpected(Refusal::kFull);
  if (page_work_->IsHeld(ref)) return std::unexpected(Refusal::kBusy);
  ObserveClocks(copy, now_ms);
  EncodeStoreKey(ref, record_.store_key);
  records_->LoadToChange(record_);
  if (record_.state == StoredRecord::State::kDamaged) DropDamaged();
  const Shown shown_before = Look(record_, now_ms);
  if (!shown_before) return std::unexpected(Refusal::kFailed);
  const Partition partition = record_.partition();
  const bool behind =
      vnodes().IsBehind(partition, copy.context) ||
      std::ranges::any_of(dots, [&](Dot dot) { return vnodes().IsBehind(partition, dot); });
  if (behind) RotateAll();
  ObserveTerm(partition, copy);
  if (Owns(partition) && ReplacesAll(copy, record_.container, VnodeOf(partition).received)) {
    ReceiveAll(partition, copy.context, dots);
    const bool changed = ShownValue(copy, now_ms, text_) != *shown_before;
    record_.container.versions = copy.versions;
    record_.container.context = copy.context;
    records_->Save(record_, now_ms);
    return changed;
  }
  if (copy.paging || record_.container.paging) {
    const auto paged = MergePaged(copy, dots, std::nullopt, now_ms, kNoNode);
    if (!paged) return std::unexpected(paged.error());
    return paged->changed;
  }
  LookForLoss(copy, now_ms);
  auto merged = Merge(record_, copy, floor);
  if (merged && BytesOf(*merged) > kMostRecordBytes) return std::unexpected(Refusal::kFull);
  ReceiveAll(partition, copy.context, dots);
  if (!merged && !copy.IsDeleted() && IsComplete(partition)) doubted_.push_back(partition);
  const bool exists = record_.state != StoredRecord::State::kAbsent;
  const bool nothing_new = !merged || (exists && *merged == record_.container);
  if (nothing_new) return false;
  const bool changed = ShownValue(*merged, now_ms, text_) != *shown_before;
  record_.container = *std::move(merged);
  if (ownership().alone && record_.container.IsDeleted()) {
    records_->Erase(record_);
  } else {
    records_->Save(record_, now_ms);
  }
  return changed;
}

// Of the record at hand. Its partition rebuilds, so other replicas can bring all that it had.
void LocalStore::DropDamaged() {
  if (is_alone() || !Owns(record_.partition())) return;
  pages_->Adopt(record_);
  record_.container.paging ? void(records_->Save(record_, 0)) : records_->Erase(record_);
  records_->LoadToChange(record_);
}

void LocalStore::MarkRebuilt(Partition partition) {
  for (std::string& store_key : records_->losses().TakeNoted(partition)) {
    const auto parts = DecodeStoreKey(store_key);
    if (!parts || PartitionOf(parts->slot) != partition) continue;
    const std::optional<PageRange> page = parts->page;
    record_.store_key = std::move(store_key);
    records_->LoadToChange(record_);
    if (record_.state != StoredRecord::State::kDamaged) continue;
    if (!page) {
      DropDamaged();
      continue;
    }
    // A damaged store key may name no page, or one that is stored under its right key too.
    const LargeCollection* const large = pages_->Find({record_.database(), record_.key()});
    std::string listed;
    if (large != nullptr)
      EncodePageKey(large->store_key, large->directory.At(page->first).range, listed);
    listed == record_.store_key ? pages_->EraseRecord(record_) : records_->Erase(record_);
  }
  MarkComplete(partition);
}

// Before the received dots decide that something of `theirs` was removed from the record at hand.
void LocalStore::LookForLoss(const Container& theirs, int64_t now_ms) {
  const Partition partition = record_.partition();
  if (!is_alone() && Owns(partition) &&
      HasLost(theirs, record_.container, VnodeOf(partition).received))
    records_->losses().LookAround(record_.store_key, now_ms);
}

// The context of a root says nothing about items, and pages come in by MergeCopy.
Container LocalStore::WithoutForgotten(const KeyRef& ref, Container theirs, int64_t now_ms) {
  if (!ReadContainer(ref) || record_.container.paging) return theirs;
  LookForLoss(theirs, now_ms);
  DropForgotten(theirs, record_.container, VnodeOf(record_.partition()).received);
  return theirs;
}

// A version that a broken clock has stamped is taken in like any other: it was acknowledged, and
// the stamp only says which of several siblings is shown.
void LocalStore::ObserveClocks(const Container& copy, int64_t now_ms) {
  for (const Version& version : copy.versions) clock_.Observe(version.hlc, now_ms);
  for (const Element& element : copy.elements) clock_.Observe(element.hlc, now_ms);
  if (!copy.paging) return;
  for (const Page& page : copy.paging->pages) ObserveClocks(page.container, now_ms);
}

// A decider that meets a later term in a record stops deciding.
void LocalStore::ObserveTerm(Partition partition, const Container& copy) {
  if (copy.decision == 0 || IsPlanted(Mutation::kIgnoresLaterTerms)) return;
  promises_->Promise(partition, TermOf(copy.decision));
}

// A node that stands in for an owner has no received dots to judge by: once it has handed on a copy
// and forgotten it, the next one like it would look removed.
std::optional<Container> LocalStore::Merge(const StoredRecord& record, const Container& copy,
                                           const Floor& floor) {
  const Partition partition = record.partition();
  const Container* const local =
      record.state == StoredRecord::State::kAbsent ? nullptr : &record.container;
  Container theirs = copy;
  theirs.own_contiguous = false;
  if (!ownership().Owns(partition)) return local == nullptr ? theirs : Sync(*local, theirs);
  return ApplyCopy(local, std::move(theirs), VnodeOf(partition).received, floor);
}

// A write that the copy does not know has not come with it: were it noted as received, a later copy
// that has it would look like one that was removed here.
void LocalStore::ReceiveAll(Partition partition, const Context& brought,
                            std::span<const Dot> dots) {
  if (!ownership().Owns(partition)) return;
  for (const Dot& dot : dots) {
    if (brought.Covers(dot) && !HasReceived(partition, dot)) vnodes().Receive(partition, dot);
  }
}

std::optional<OwnedContainer> LocalStore::WholeCopyOf(const KeyRef& ref, const Container& changed,
                                                      const Delta& delta) {
  EncodeStoreKey(ref, record_.store_key);
  if (changed.paging && !changed.paging->pages.empty()) {
    EncodePageKey(std::string(record_.store_key), changed.paging->pages[0].range,
                  record_.store_key);
  }
  records_->Load(record_);
  std::string bytes;
  auto whole = WholeCopy(record_.container, changed, delta, bytes);
  if (!whole) return std::nullopt;
  return OwnedContainer(*std::move(whole));
}

// ---- large collections

// Of the record at hand. `gone`: nullopt of a copy.
std::expected<LocalStore::Reconciled, Refusal> LocalStore::MergePaged(const Container& theirs,
                                                                      std::span<const Dot> dots,
                                                                      std::optional<Gone> gone,
                                                                      int64_t now_ms, NodeId from) {
  using Rule = PageMerger::Rule;
  const Partition partition = record_.partition();
  Context brought = theirs.context;
  if (theirs.paging) {
    for (const Page& page : theirs.paging->pages) brought.Join(page.container.context);
    const bool is_behind = vnodes().IsBehind(partition, brought);
    if (is_behind) RotateAll();
    if ((RotateIfBehind(partition, DecodeCleared(theirs.paging->cleared)) || is_behind) && gone)
      return std::unexpected(Refusal::kRebuilding);
  }
  const Rule rule = !gone                       ? Rule::kCopy
                    : gone == Gone::kIsRestored ? Rule::kRestores
                                                : Rule::kRemoves;
  const auto merged = PageMerger(*pages_, rule, dots).Merge(record_, theirs, now_ms);
  if (!merged) return std::unexpected(merged.error());
  ReceiveAll(partition, brought, dots);
  const bool is_doubted = merged->may_differ || (gone && merged->is_cut_otherwise);
  if (is_doubted && ownership().Owns(partition) && IsComplete(partition))
    doubted_.push_back(partition);
  // A comparison names pages by their first places, so it does not find the parts of one.
  const LargeCollection* const large = from == kNoNode ? nullptr : pages_->Find(record_.store_key);
  if (large != nullptr) {
    for (const PageRange range : merged->finer) OwePages(from, *large, range, now_ms);
  }
  return Reconciled{.changed = merged->changed,
                    .restored = merged->was_lost && rule == Rule::kRestores,
                    .equal = !merged->is_cut_otherwise};
}

void LocalStore::Borrow(const KeyRef& ref) {
  std::string store_key;
  EncodeStoreKey(ref, store_key);
  if (std::ranges::find(borrowed_, store_key) != borrowed_.end()) return;
  DropBorrowed(borrowed_.emplace_back(std::move(store_key)));
}

void LocalStore::DropBorrowed(const std::string& store_key) {
  const LargeCollection* const large = pages_->Find(store_key);
  if (ownership().Owns(PartitionOf(SlotIn(store_key)))) return;
  StoredRecord record;
  const auto drop = [&] {
    records_->LoadToChange(record);
    if (!hints_->IsOwed(record.store_key)) pages_->EraseRecord(record);
  };
  for (const PageDirectory::Entry* page = large == nullptr ? nullptr : large->directory.From(0);
       page != nullptr;) {
    const PageRange range = page->range;
    EncodePageKey(store_key, range, record.store_key);
    drop();
    page = large->directory.Behind(range);
  }
  record.store_key = store_key;
  drop();
}

// ---- what differs at another owner

std::expected<LocalStore::Reconciled, Refusal> LocalStore::Reconcile(const KeyRef& ref,
                                                                     const Container& theirs,
                                                                     std::span<const Dot> dots,
                                                                     Gone gone, int64_t now_ms,
                                                                     NodeId from) {
  if (page_work_->IsHeld(ref)) return std::unexpected(Refusal::kBusy);
  ObserveClocks(theirs, now_ms);
  EncodeStoreKey(ref, record_.store_key);
  const Partition partition = record_.partition();
  if (vnodes().IsBehind(partition, theirs.context)) {
    RotateAll();
    return std::unexpected(Refusal::kRebuilding);
  }
  ObserveTerm(partition, theirs);
  records_->LoadToChange(record_);
  if (record_.state == StoredRecord::State::kDamaged) pages_->Adopt(record_);
  if (theirs.paging || record_.container.paging)
    return MergePaged(theirs, dots, gone, now_ms, from);
  if (gone == Gone::kWasRemoved) LookForLoss(theirs, now_ms);
  const Container& here = record_.container;
  const bool is_damaged = record_.state == StoredRecord::State::kDamaged;
  const bool exists = record_.state != StoredRecord::State::kAbsent;
  const ReceivedDots& received = VnodeOf(partition).received;
  const bool is_lost = HasLost(theirs, here, received);
  Container merged = theirs;
  const bool removes = gone == Gone::kWasRemoved && !is_damaged;
  if (removes) DropRemovedAtPeer(merged, exists ? &here : nullptr, received);
  if (exists) merged = Sync(here, merged);
  merged.own_contiguous = exists && here.own_contiguous;
  if (BytesOf(merged) > kMostRecordBytes) return std::unexpected(Refusal::kFull);
  ReceiveAll(partition, theirs.context, dots);
  // What is deleted there leaves nothing to remove here, unless it may still come.
  const bool is_known = merged.IsDeleted() && IsAllReceived(merged.context, received);
  const bool nothing_new =
      exists ? merged == here && !is_damaged : is_known && !(removes && is_lost);
  if (nothing_new) return Reconciled{};
  record_.container = std::move(merged);
  records_->Save(record_, now_ms);
  return Reconciled{.changed = true, .restored = is_lost && !removes};
}

// ---- hints

bool LocalStore::AddHint(NodeId target, const KeyRef& ref, std::span<const Dot> dots,
                         int64_t now_ms, const Container* copy) {
  std::string store_key;
  EncodeStoreKey(ref, store_key);
  const auto stored = engine().Get(storage::Keyspace::kData, store_key);
  if (!stored) return false;
  const LargeCollection* const large = PeekIsRoot(*stored) ? pages_->Find(store_key) : nullptr;
  hints_->Add(target, store_key, large == nullptr ? dots : dots.first(0), now_ms);
  if (large == nullptr) return true;
  if (copy == nullptr || !copy->paging) {
    OwePages(target, *large, {}, now_ms);
  } else {
    for (const Page& page : copy->paging->pages) OwePages(target, *large, page.range, now_ms);
  }
  return true;
}

void LocalStore::OwePages(NodeId target, const LargeCollection& large, PageRange range,
                          int64_t now_ms) {
  std::string store_key;
  const PageDirectory::Entry* page = large.directory.From(range.first);
  for (; page != nullptr && page->range.first <= range.last;
       page = large.directory.Behind(page->range)) {
    EncodePageKey(large.store_key, page->range, store_key);
    hints_->Add(target, store_key, {}, now_ms);
  }
}

const Container* LocalStore::ReadOwed(const Hint& hint) {
  const auto parts = DecodeStoreKey(hint.store_key);
  if (!parts) return nullptr;
  record_.store_key = hint.store_key;
  records_->Load(record_);
  Container& container = record_.container;
  if (container.context.empty() && !container.paging) return nullptr;
  if (parts->page)
    container = pages_->WithRoot({parts->database, parts->key}, {*parts->page, container});
  return &container;
}

void LocalStore::HintDelivered(const Hint& hint) {
  if (!hints_->Done(hint) || hints_->IsOwed(hint.store_key)) return;
  const auto parts = DecodeStoreKey(hint.store_key);
  if (!parts || ownership().Owns(PartitionOf(parts->slot))) return;
  record_.store_key = hint.store_key;
  records_->LoadToChange(record_);
  pages_->EraseRecord(record_);
}

// ---- what all owners have

LocalStore::Walked LocalStore::Forget(Partition partition, const Floor& floor, size_t limit,
                                      std::string& after) {
  struct Context {
    std::string store_key;
    size_t bytes;
  };

  Walked walked;
  std::vector<Context> forgotten;  // gathered first: a write would end the walk
  std::vector<std::string> with_reset_counts;
  std::vector<std::string> paged;
  bool at_end = true;
  if (records_->MayForgetIn(partition)) {
    KeyWalk walk(*records_, partition);
    for (walk.SeekBehind(after); walk.AtKey(); walk.Next()) {
      at_end = walked.looked_at < limit;
      if (!at_end) break;
      ++walked.looked_at;
      after = walk.store_key();
      if (!walk.MayBeHidden() && !walk.IsRoot()) continue;
      if (!walk.Read(record_.container)) continue;
      if (walk.parts().page || record_.container.paging) {
        if (HasDrafts(record_.container) || MayForget(record_.container, floor) ||
            ForgetResetCounts(record_.container, floor))
          paged.emplace_back(after);
        continue;
      }
      if (!MayForget(record_.container, floor)) {
        if (ForgetResetCounts(record_.container, floor)) with_reset_counts.emplace_back(after);
        continue;
      }
      forgotten.push_back({std::string(walk.store_key()), walk.bytes()});
    }
  }
  if (at_end) after.clear();
  for (const Context& context : forgotten) {
    records_->EraseContext(context.store_key, context.bytes);
  }
  for (const std::string& store_key : with_reset_counts) {
    record_.store_key = store_key;
    records_->LoadToChange(record_);
    if (ForgetResetCounts(record_.container, floor)) records_->Save(record_, 0);
  }
  walked.forgotten = forgotten.size();
  for (const std::string& store_key : paged)
    walked.forgotten += ForgetPaged(store_key, floor) ? 1 : 0;
  return walked;
}

// A root or a page. Nothing goes before all owners have what is cleared, and a root goes last.
// Returns whether the record is gone.
bool LocalStore::ForgetPaged(const std::string& store_key, const Floor& floor) {
  const StoreKeyParts parts = *DecodeStoreKey(store_key);
  const KeyRef ref{parts.database, parts.key};
  LargeCollection* const large = pages_->Find(ref);
  if (large == nullptr || page_work_->IsHeld(ref) || page_work_->IsSwept(ref)) return false;
  if (!large->drafts.empty()) {
    pages_->DropAbandonedDrafts(*large);
    return false;
  }
  const auto all_have = [&](ActorId actor) {
    return large->cleared.HighestOf(actor) <= floor(actor);
  };
  if (!std::ranges::all_of(large->cleared.actors(), all_have)) return false;
  if (!parts.page && large->directory.pages() > 0) return false;
  record_.store_key = store_key;
  records_->LoadToChange(record_);
  if (MayForget(record_.container, floor)) {
    pages_->EraseRecord(record_);
    return true;
  }
  if (parts.page && ForgetResetCounts(record_.container, floor))
    pages_->Save(*large, *parts.page, record_);
  return false;
}

LocalStore::Released LocalStore::Release(Partition partition, std::span<const OwnerReceived> owners,
                                         size_t limit, std::string& after, int64_t now_ms) {
  struct Held {
    std::string store_key;
    std::vector<NodeId> lacking;
    DotList dots;
  };

  Released released;
  std::vector<Held> all;  // gathered first: a change would end the walk
  bool at_end = true;
  KeyWalk walk(*records_, partition);
  for (walk.SeekBehind(after); walk.AtKey(); walk.Next()) {
    at_end = released.looked_at < limit;
    if (!at_end) break;
    ++released.looked_at;
    after = walk.store_key();
    const Container& container = record_.container;
    if (!walk.Read(record_.container)) continue;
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
    if (hints_->IsOwed(held.store_key)) continue;
    for (const NodeId owner : held.lacking) hints_->Add(owner, held.store_key, held.dots, now_ms);
    ++(held.lacking.empty() ? released.deleted : released.owed);
    if (!held.lacking.empty()) continue;
    record_.store_key = held.store_key;
    records_->LoadToChange(record_);
    pages_->EraseRecord(record_);
  }
  return released;
}

}  // namespace cartwheel::cluster
