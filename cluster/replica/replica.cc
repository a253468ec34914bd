#include "cluster/replica/replica.h"

#include <algorithm>
#include <utility>

#include "cluster/record/apply.h"
#include "cluster/record/container_codec.h"
#include "cluster/record/pages.h"
#include "cluster/record/removed.h"
#include "cluster/record/shown_dots.h"
#include "cluster/record/shown_value.h"
#include "cluster/record/store_key.h"
#include "cluster/replica/database_walk.h"
#include "cluster/replica/key_walk.h"
#include "cluster/replica/key_writer.h"
#include "cluster/replica/page_merger.h"
#include "cluster/replica/salvage.h"
#include "storage/check.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {
namespace {

using storage::Keyspace;

// Of engine steps per key asked for in a scan, as Redis allows empty buckets per element.
constexpr size_t kScanStepsPerKey = 10;
// A page is one message between nodes.
constexpr size_t kMaxPageBytes = 1UL << 20;

bool HasRecords(storage::Engine& engine) {
  const auto cursor = engine.NewCursor(Keyspace::kData);
  cursor->Seek({});
  return cursor->Valid();
}

storage::Error CountsError(storage::Engine& engine, CountsFault fault) {
  const std::string what = std::string(engine.name()) + " store: the counts of its keys ";
  if (fault == CountsFault::kNewerFormat) {
    return {storage::Error::Kind::kNewerFormat,
            what + "were written by a later version; start that version on this store"};
  }
  return {storage::Error::Kind::kCorrupt, what + "are damaged; restore the store from a copy"};
}

}  // namespace

Replica::Replica(storage::Engine& engine, const std::optional<DatabaseCounts>& counts,
                 const Options& options, bool is_new)
    : records_(std::make_unique<RecordStore>(engine, counts.value_or(DatabaseCounts{}),
                                             options.actor_seed, options.ownership, damage_)),
      hints_(std::make_unique<Hints>(engine)),
      promises_(std::make_unique<Promises>(engine)),

      pages_(std::make_unique<PageStore>(*records_, *hints_, options.actor_seed << 1 | 1)),
      page_work_(std::make_unique<PageWork>(*pages_)),
      evictor_(*pages_),
      reaper_(*pages_),
      field_reaper_(*records_),
      reader_(*pages_),
      items_(*pages_),
      deltas_(*pages_),
      runs_(engine, options.start, options.always_durable) {
  if (!counts) damage_.emplace_back("the counts of keys: the records were counted anew");
  if (options.may_have_lost_writes || !damage_.empty()) Salvage(*pages_);
  const bool lost = options.may_have_lost_writes || (is_new && !ownership().alone);
  if (options.may_have_lost_writes && !ownership().alone) {
    vnodes().NoteLossOfAll();
    for (Partition partition = 0; partition < kPartitions; ++partition)
      records_->losses().NoteAll(partition);
  } else if (lost || runs_.past() == Past::kMayLack) {
    vnodes().RotateAll();
  } else if (runs_.past() == Past::kMayBeOld) {
    vnodes().TakeNewActors();
  }
  for (const Partition partition : promises_->Load()) {
    damage_.push_back("partition " + std::to_string(partition) + ": the term that it promised");
    vnodes().Rotate(partition);
  }
  // Release 0.3 lists its decisions in doubt there. They have no before-images, and count as made.
  if (engine.Get(Keyspace::kMeta, "doubts")) engine.Delete(Keyspace::kMeta, "doubts");
  for (Partition partition = 0; partition < kPartitions; ++partition)
    records_->NoteEarlierRecords(partition);
  TakeOwnership(options.ownership, is_new);
}

Replica::Replica(Replica&& other) noexcept = default;
Replica& Replica::operator=(Replica&& other) noexcept = default;

Replica::~Replica() = default;

void Replica::TakeOwnership(const Ownership& now, bool is_new) {
  const auto stored = engine().Get(Keyspace::kMeta, kOwnershipKey);
  const auto before = stored ? DecodeOwnership(*stored) : std::nullopt;
  if (stored && !before) {
    damage_.emplace_back("which partitions this node owned: all go on under new actors");
    vnodes().RotateAll();
  }
  if (before && !is_new) {
    records_->SetOwnership(*before);
    return SetOwnership(now);
  }
  ownership_due_ = !now.alone;
  if (now.alone) vnodes().MarkAllComplete();
}

std::expected<Replica, storage::Error> Replica::Open(storage::Engine& engine,
                                                     const Options& options) {
  const auto stored = engine.Get(Keyspace::kMeta, kCountsKey);
  if (!stored) {
    if (!HasRecords(engine)) return Replica(engine, DatabaseCounts{}, options, true);
    // Without the mark of a member either, these may be the records of another program.
    if (!engine.Get(Keyspace::kMeta, kOwnershipKey))
      return std::unexpected(CountsError(engine, CountsFault::kDamaged));
  }
  const auto counts = DecodeCounts(stored.value_or(""));
  if (counts) return Replica(engine, *counts, options, false);
  if (counts.error() == CountsFault::kDamaged) return Replica(engine, std::nullopt, options, false);
  return std::unexpected(CountsError(engine, counts.error()));
}

bool Replica::IsEmpty() const {
  return !HasRecords(engine());
}

// ---- reading

void Replica::LoadPacked(const KeyRef& ref, StoredRecord& record) {
  EncodeStoreKey(ref, record.store_key);
  records_->LoadPacked(record);
}

Replica::Shown Replica::Look(Loaded& loaded, int64_t now_ms) {
  const StoredRecord& record = loaded.record;
  loaded.siblings.clear();
  if (record.state == StoredRecord::State::kDamaged) return std::unexpected(record.fault);
  if (record.state == StoredRecord::State::kAbsent) return std::nullopt;
  if (const PackedElements& packed = record.packed; !packed.empty()) {
    if (IsExpired(packed.expire_at, now_ms)) return std::nullopt;
    return Value{
        .type = packed.type(), .bytes = {}, .expire_at = packed.expire_at, .written_at_ms = now_ms};
  }
  if (record.container.versions.size() > 1) ListHeads(record.container, now_ms, loaded.siblings);
  auto value = ShownValue(record.container, now_ms, text_);
  if (value && value->bytes.data() == text_.data()) value->bytes = texts_.emplace_back(text_);
  return value;
}

Replica::Shown Replica::Load(const KeyRef& ref, int64_t now_ms, Loaded& out, Items items) {
  LoadPacked(ref, out.record);
  if (items == Items::kUnpacked) records_->Unpack(out.record);
  return Look(out, now_ms);
}

void Replica::Prefetch(std::span<const KeyRef> keys) {
  if (prefetched_keys_.size() < keys.size()) prefetched_keys_.resize(keys.size());
  prefetched_views_.clear();
  for (size_t i = 0; i < keys.size(); ++i) {
    std::string& store_key = prefetched_keys_[i];
    EncodeStoreKey(keys[i], store_key);
    prefetched_views_.emplace_back(store_key);
    const Partition partition = PartitionOf(SlotIn(store_key));
    vnodes().Prefetch(partition);
    records_->trees().Prefetch(partition);
  }
  engine().Prefetch(Keyspace::kData, prefetched_views_);
  for (const std::string_view store_key : prefetched_views_)
    records_->trees().PrefetchLeaf(PartitionOf(SlotIn(store_key)), store_key);
}

void Replica::PrefetchPages(const std::function<std::string_view(size_t, Type)>& item_of) {
  boost::container::small_vector<std::pair<const LargeCollection*, ItemPlace>, 16> items;
  for (size_t i = 0; i < prefetched_views_.size(); ++i) {
    const LargeCollection* const large = pages_->open().Find(prefetched_views_[i]);
    if (large == nullptr || large->type <= Type::kList) continue;
    ItemPlace place = kLastStreamPlace;  // most commands on a stream look at its end
    if (large->type != Type::kStream) {
      const std::string_view item = item_of(i, large->type);
      if (item.empty()) continue;
      place = ItemPlaceOf(large->type, item);
    }
    if (!items.empty() && items.back() == std::pair(large, place)) continue;
    large->directory.Prefetch(items.emplace_back(large, place).second);
  }
  prefetched_views_.clear();
  for (const auto& [large, place] : items) {
    std::string& store_key = prefetched_keys_[prefetched_views_.size()];
    EncodePageKey(large->store_key, large->directory.At(place).range, store_key);
    prefetched_views_.emplace_back(store_key);
  }
  if (!items.empty()) engine().Prefetch(Keyspace::kData, prefetched_views_);
}

std::expected<const Container*, ContainerFault> Replica::LoadContainer(const KeyRef& ref,
                                                                       Loaded& out) {
  StoredRecord& record = out.record;
  LoadPacked(ref, record);
  records_->Unpack(record);
  if (record.state == StoredRecord::State::kDamaged) return std::unexpected(record.fault);
  return &record.container;
}

size_t Replica::RecordBytes(const KeyRef& ref) {
  EncodeStoreKey(ref, loaded_.record.store_key);
  const auto record = engine().Get(Keyspace::kData, loaded_.record.store_key);
  return record ? record->size() : 0;
}

// ---- writing

void Replica::Write(const KeyRef& ref, std::span<const Change> changes, const WriteOptions& options,
                    Loaded& buffer, Effect& out) {
  using Kind = Change::Kind;
  StoredRecord& record = buffer.record;
  storage::Check(!options.may_be_in_place || changes.size() == 1, "a delta is of one change");
  KeyWriter writer(*pages_, items_, clock_, record, options, out);
  bool is_loaded = options.is_loaded;
  for (const Change& change : changes) {
    const Kind kind = change.kind();
    if (kind == Kind::kNone) continue;
    const bool is_as_read = std::exchange(is_loaded, false);
    if (!is_as_read) LoadPacked(ref, record);
    const bool is_of_few = kind == Kind::kElements && ItemWriter::IsOfFew(change.elements());
    // A whole copy is made of all that is there.
    const bool needs_all = !is_alone() && !options.may_be_in_place;
    if (needs_all || options.seen != nullptr || !is_of_few) records_->Unpack(record);
    records_->PrepareToChange(record);
    const Shown shown = Look(buffer, options.now_ms);
    if (buffer.siblings.size() > 1 && (kind == Kind::kPut || kind == Kind::kDelete))
      out.replaced = buffer.siblings;
    const bool is_unseen =
        kind == Kind::kExpire || (kind == Kind::kElements && change.elements().is_unseen());
    if (IsExpired(record.gone_at, options.now_ms) && record.counted && !is_unseen &&
        !reaper_.HasTold(ref, record.gone_at))
      records_->feed().Note(ref, Cause::kExpiredAtWrite);
    if (kind != Kind::kDelete) evictor_.NoteWrite(record, options.now_ms);
    writer.Make(change, {.type = shown && *shown ? std::optional((*shown)->type) : std::nullopt,
                         .is_damaged = !shown,
                         .is_as_read = is_as_read});
  }
  if (out.is_visible) records_->feed().Note(ref, Cause::kWrite, {out.dots.data(), out.dots.size()});
}

// A node without peers is its own majority.
DecisionNumber Replica::TokenFor(const KeyRef& ref, Decision decision, int64_t now_ms) {
  if (IsPlanted(Mutation::kTakesTokensFromClock)) return clock_.Next(now_ms).bits;
  if (!is_alone()) return decision.number;
  const Partition partition = PartitionOfKey(ref.key);
  const Term last = promises_->drawn(partition);
  const bool goes_on = last != kNoTerm && promises_->HasNumbersLeft(partition, last);
  return promises_->Draw(partition,
                         goes_on ? last : TermAfter(promises_->promised(partition), now_ms));
}

const Container* Replica::LoadIfDecided(const KeyRef& ref, Partition partition, Loaded& out) {
  if (promises_->promised(partition) == kNoTerm || !is_in_home_) return nullptr;
  LoadPacked(ref, out.record);
  return out.packed() == nullptr && out.container().IsDecided() ? &out.container() : nullptr;
}

// ---- whole databases

void Replica::Flush(Database database) {
  const bool is_all = records_->EraseDatabase(database, pages_->has_any());
  pages_->ForgetDatabase(is_all ? std::nullopt : std::optional(database));
  if (is_all) hints_->Clear();
  records_->feed().Note({database, {}}, Cause::kDatabaseFlushed);
}

void Replica::FlushAll() {
  records_->EraseAll();
  pages_->ForgetDatabase(std::nullopt);
  hints_->Clear();
  records_->feed().Note({}, Cause::kAllFlushed);
}

// ---- listing

// Whether a listing shows the key. A record that cannot be read is listed, so that it can be found
// and deleted; only a record that says it expired has to prove it.
bool Replica::IsListed(const DatabaseWalk& walk, int64_t now_ms) {
  if (!PeekMayBeHidden(walk.record())) return true;
  const ActorTable& actors = records_->ActorsOf(PartitionOf(SlotAt(walk.place())));
  Container& container = loaded_.record.container;
  const auto decoded = DecodeStored(walk.store_key(), walk.record(), actors, container);
  return !decoded || ShownValue(container, now_ms, text_).has_value();
}

KeyPage Replica::List(Database database, ScanPlace from, ScanPlace until, size_t count,
                      int64_t now_ms) {
  KeyPage page{.next = until, .keys = {}};
  if (counts(database).keys == 0) return page;
  constexpr size_t kMaxCount = DatabaseWalk::kUnbounded / kScanStepsPerKey;
  count = std::clamp<size_t>(count, 1, kMaxCount);
  DatabaseWalk walk(engine(), database, count * kScanStepsPerKey);
  std::optional<ScanPlace> last;
  size_t bytes = 0;
  for (walk.Seek(from); walk.AtKey() && walk.place() < until; walk.Next()) {
    const bool full = page.keys.size() >= count || bytes >= kMaxPageBytes || walk.Spent();
    // Going on is possible between places only, and at least one is passed in every call.
    if (full && last && walk.place() != *last) break;
    last = walk.place();
    if (!IsListed(walk, now_ms)) continue;
    page.keys.emplace_back(walk.key());
    bytes += page.keys.back().size();
  }
  page.next = std::min(walk.place(), until);
  return page;
}

// ---- the commit

storage::Result<Replica::Committed> Replica::Commit() {
  if (!keeps_borrowed_) {
    for (const std::string& store_key : borrowed_) DropBorrowed(store_key);
    borrowed_.clear();
  }
  pages_->Stage();
  promises_->Stage();

  records_->StageCounts();
  const bool mark_run = runs_.Stage();
  if (ownership_due_) engine().Put(Keyspace::kMeta, kOwnershipKey, EncodeOwnership(ownership()));
  vnodes().Stage();
  auto committed = engine().Commit();
  const bool was_synced = std::exchange(syncs_next_commit_, false);
  records_->Settle(committed.has_value());
  pages_->OnCommit(committed.has_value());
  hints_->Settle(committed.has_value());
  texts_.clear();
  items_.OnCommit();
  deltas_.OnCommit();
  if (committed) {
    ownership_due_ = false;
    runs_.Committed();
    promises_->Committed();
  }
  if (committed && mark_run) {
    committed = engine().Sync();
    if (committed) runs_.Marked();
  }
  loaded_.Trim();
  evictor_.OnCommit();
  reaper_.OnCommit();
  if (!committed) records_->feed().Note({}, Cause::kCommitFailed);
  const std::span<const KeyEvent> feed = records_->feed().EndTurn();

  if (!committed) return std::unexpected(std::move(committed).error());
  return Committed{.feed = feed, .was_synced = was_synced};
}

storage::Result<void> Replica::MarkEnd() {
  if (const auto committed = Commit(); !committed) return std::unexpected(committed.error());
  if (!runs_.StageEnd()) return {};
  if (auto committed = engine().Commit(); !committed) return committed;
  return engine().Sync();
}

// ---- one replica of several

void Replica::SetOwnership(const Ownership& now) {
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
    records_->NoteEarlierRecords(partition);
  }
}

bool Replica::RotateIfBehind(Partition partition, const ReceivedDots& received) {
  const ActorId actor = VnodeOf(partition).actor;
  const uint64_t highest = actor == ActorId{} ? 0 : received.HighestOf(actor);
  if (highest == 0 || !vnodes().IsBehind(partition, Dot{actor, highest})) return false;
  if (received.IsClosed(actor)) {  // for an actor that is no longer in use (actor_retirement.h)
    Rebuild(partition);
  } else {
    records_->RotateAll();
  }
  return true;
}

bool Replica::RotateIfPast(const Run& told) {
  if (!runs_.IsLater(told)) return false;
  runs_.Follow(told);
  records_->RotateAll();
  return true;
}

DotList Replica::ReceivedOf(Partition partition, const DotList& dots) {
  DotList received;
  for (const Dot dot : dots) {
    if (HasReceived(partition, dot)) received.push_back(dot);
  }
  return received;
}

OwnerWord Replica::WordOn(Partition partition) {
  ActorOf(partition);  // an owner that has received nothing says so, too
  OwnerWord word = WordOf(VnodeOf(partition));
  word.counter = std::min(word.counter, word.received.BaseOf(word.actor));  // see Vnodes::Mint
  word.promised = promises_->promised(partition);
  return word;
}

// ---- copies

std::expected<bool, Refusal> Replica::MergeCopy(const KeyRef& ref, const Container& copy,
                                                std::span<const Dot> dots, int64_t now_ms,
                                                Cause cause, const Floor& floor) {
  if (refuses_values_ && !copy.IsDeleted()) return std::unexpected(Refusal::kFull);
  if (TakesNoCopy(ref)) return std::unexpected(Refusal::kBusy);
  ObserveClocks(copy, now_ms);
  EncodeStoreKey(ref, loaded_.record.store_key);
  awaited_versions_.Note(loaded_.record.store_key, copy);
  records_->LoadToChange(loaded_.record);
  if (loaded_.record.state == StoredRecord::State::kDamaged) DropDamaged();
  const Shown shown_before = Look(loaded_, now_ms);
  if (!shown_before) return std::unexpected(Refusal::kFailed);
  const Partition partition = loaded_.record.partition();
  const bool behind =
      vnodes().IsBehind(partition, copy.context) ||
      std::ranges::any_of(dots, [&](Dot dot) { return vnodes().IsBehind(partition, dot); });
  if (behind) records_->RotateAll();
  ObserveTerm(partition, copy);
  if (Owns(partition) && ReplacesAll(copy, loaded_.record.container, VnodeOf(partition).received)) {
    ReceiveAll(partition, copy.context, dots);
    const bool changed = ShownValue(copy, now_ms, text_) != *shown_before;
    NoteMerged(copy, dots, cause);
    loaded_.record.container.versions = copy.versions;
    loaded_.record.container.context = copy.context;
    records_->Save(loaded_.record, now_ms);
    return changed;
  }
  if (OnlyCountsOn(copy, loaded_.record.container)) {
    ReceiveAll(partition, copy.context, dots);
    const bool changed = ShownValue(copy, now_ms, text_) != *shown_before;
    NoteMerged(copy, dots, cause);
    loaded_.record.container.counter.Join(copy.counter);
    loaded_.record.container.context = copy.context;
    records_->Save(loaded_.record, now_ms);
    return changed;
  }
  if (copy.paging || loaded_.record.container.paging) {
    const auto paged = MergePaged(copy, dots, std::nullopt, now_ms, kNoNode, cause);
    if (!paged) return std::unexpected(paged.error());
    return paged->changed;
  }
  LookForLoss(copy, now_ms);
  auto merged = Merge(loaded_.record, copy, floor);
  if (merged && BytesOf(*merged) > kMostRecordBytes) return std::unexpected(Refusal::kFull);
  ReceiveAll(partition, copy.context, dots);
  if (!merged && !copy.IsDeleted() && IsComplete(partition)) doubted_.push_back(partition);
  const bool exists = loaded_.record.state != StoredRecord::State::kAbsent;
  const bool nothing_new = !merged || (exists && *merged == loaded_.record.container);
  if (nothing_new) return false;
  const bool changed = ShownValue(*merged, now_ms, text_) != *shown_before;
  NoteMerged(*merged, dots, cause);
  loaded_.record.container = *std::move(merged);
  if (ownership().alone && loaded_.record.container.IsDeleted()) {
    records_->Erase(loaded_.record);
  } else {
    records_->Save(loaded_.record, now_ms);
  }
  return changed;
}

// Before the record at hand becomes `merged`. A tombstone that only grows shows nothing new.
void Replica::NoteMerged(const Container& merged, std::span<const Dot> dots, Cause cause) {
  const bool was_live = loaded_.record.state == StoredRecord::State::kDamaged ||
                        !loaded_.record.container.IsDeleted();
  if (IsPlanted(Mutation::kKeepsRepairsSecret) && cause == Cause::kRepair) return;
  if (was_live || !merged.IsDeleted()) records_->feed().Note(loaded_.record.ref(), cause, dots);
}

// Erases a record that was loaded to be changed, and that only other nodes hold from now on.
void Replica::EraseMoved(StoredRecord& record) {
  if (record.state == StoredRecord::State::kAbsent) return;
  records_->feed().Note(record.ref(), Cause::kMove);
  pages_->EraseRecord(record);
}

// Of the record at hand. Its partition rebuilds, so other replicas can bring all that it had.
void Replica::DropDamaged() {
  if (is_alone() || !Owns(loaded_.record.partition())) return;
  records_->feed().Note(loaded_.record.ref(), Cause::kRepair);
  pages_->Adopt(loaded_.record);
  loaded_.record.container.paging ? void(records_->Save(loaded_.record, 0))
                                  : records_->Erase(loaded_.record);
  records_->LoadToChange(loaded_.record);
}

void Replica::MarkRebuilt(Partition partition) {
  for (std::string& store_key : records_->losses().TakeNoted(partition)) {
    const auto parts = DecodeStoreKey(store_key);
    if (!parts || PartitionOf(parts->slot) != partition) continue;
    const std::optional<PageRange> page = parts->page;
    loaded_.record.store_key = std::move(store_key);
    records_->LoadToChange(loaded_.record);
    if (loaded_.record.state != StoredRecord::State::kDamaged) continue;
    if (!page) {
      DropDamaged();
      continue;
    }
    records_->feed().Note(loaded_.record.ref(), Cause::kRepair);
    // A damaged store key may name no page, or one that is stored under its right key too.
    const LargeCollection* const large =
        pages_->Find({loaded_.record.database(), loaded_.record.key()});
    std::string listed;
    if (large != nullptr)
      EncodePageKey(large->store_key, large->directory.At(page->first).range, listed);
    listed == loaded_.record.store_key ? pages_->EraseRecord(loaded_.record)
                                       : records_->Erase(loaded_.record);
  }
  MarkComplete(partition);
}

// Before the received dots decide that something of `theirs` was removed from the record at hand.
void Replica::LookForLoss(const Container& theirs, int64_t now_ms) {
  const Partition partition = loaded_.record.partition();
  if (!is_alone() && Owns(partition) &&
      HasLost(theirs, loaded_.record.container, VnodeOf(partition).received))
    records_->losses().LookAround(loaded_.record.store_key, now_ms);
}

// The context of a root says nothing about items, and pages come in by MergeCopy.
Container Replica::WithoutForgotten(const KeyRef& ref, Container theirs, int64_t now_ms) {
  if (!LoadContainer(ref, loaded_) || loaded_.record.container.paging) return theirs;
  LookForLoss(theirs, now_ms);
  DropForgotten(theirs, loaded_.record.container, VnodeOf(loaded_.record.partition()).received);
  return theirs;
}

// A version that a broken clock has stamped is taken in like any other: it was acknowledged, and
// the stamp only says which of several siblings is shown.
void Replica::ObserveClocks(const Container& copy, int64_t now_ms) {
  for (const Version& version : copy.versions) clock_.Observe(version.hlc, now_ms);
  for (const Element& element : copy.elements) clock_.Observe(element.hlc, now_ms);
  if (!copy.paging) return;
  for (const Page& page : copy.paging->pages) ObserveClocks(page.container, now_ms);
}

// A coordinator that meets a later term in a record needs a new one.
void Replica::ObserveTerm(Partition partition, const Container& copy) {
  if (copy.decision == 0 || IsPlanted(Mutation::kIgnoresLaterTerms)) return;
  promises_->Promise(partition, TermOf(copy.decision));
}

// A node that stands in for an owner has no received dots to judge by: once it has handed on a copy
// and forgotten it, the next one like it would look removed.
std::optional<Container> Replica::Merge(const StoredRecord& record, const Container& copy,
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
void Replica::ReceiveAll(Partition partition, const Context& brought, std::span<const Dot> dots) {
  if (!ownership().Owns(partition)) return;
  for (const Dot& dot : dots) {
    if (brought.Covers(dot) && !HasReceived(partition, dot)) vnodes().Receive(partition, dot);
  }
}

std::optional<OwnedContainer> Replica::WholeCopyOf(const KeyRef& ref, const Container& changed,
                                                   const Delta& delta) {
  EncodeStoreKey(ref, loaded_.record.store_key);
  if (changed.paging && !changed.paging->pages.empty()) {
    EncodePageKey(std::string(loaded_.record.store_key), changed.paging->pages[0].range,
                  loaded_.record.store_key);
  }
  records_->Load(loaded_.record);
  std::string bytes;
  auto whole = WholeCopy(loaded_.record.container, changed, delta, bytes);
  if (!whole) return std::nullopt;
  return OwnedContainer(*std::move(whole));
}

bool Replica::MakeInPlace(const KeyRef& ref, const Container& changed, const Delta& delta,
                          std::span<const Dot> dots, int64_t now_ms) {
  if (refuses_values_ || is_alone() || TakesNoCopy(ref) || dots.empty()) return false;
  StoredRecord& record = loaded_.record;
  EncodeStoreKey(ref, record.store_key);
  const Partition partition = record.partition();
  boost::container::small_vector<const Container*, 2> parts;
  if (!changed.paging) parts.push_back(&changed);
  for (size_t i = 0; changed.paging && i < changed.paging->pages.size(); ++i)
    parts.push_back(&changed.paging->pages[i].container);
  const auto is_behind = [&](const Container* part) {
    return vnodes().IsBehind(partition, part->context);
  };
  if (!Owns(partition) || std::ranges::any_of(parts, is_behind)) return false;
  auto made = DeltaApplier::Made::kRefused;
  if (!changed.paging) {
    made = deltas_.MakeInRecord(record, changed, delta, dots, now_ms);
  } else if (LargeCollection* const large = pages_->Find(record.store_key)) {
    made = deltas_.MakeInPages(*large, changed.paging->pages, delta, dots);
  }
  if (made == DeltaApplier::Made::kRefused) return false;
  if (made == DeltaApplier::Made::kNow) records_->feed().Note(ref, Cause::kCopy, dots);
  for (const Container* const part : parts) {
    ObserveClocks(*part, now_ms);
    ObserveTerm(partition, *part);
    ReceiveAll(partition, part->context, dots);
  }
  return true;
}

bool Replica::EncodeCopy(const KeyRef& ref, const PageRanges& pages, std::string& out) {
  if (!LoadContainer(ref, loaded_)) return false;
  if (const LargeCollection* const large = LargeOf(loaded_)) {
    PageRanges in_order = pages;
    std::ranges::sort(in_order);
    Container copy = loaded_.container();
    copy.paging->pages = items_.PagesIn(*large, {in_order.data(), in_order.size()});
    EncodeToMessage(copy, out);
  } else {
    EncodeToMessage(loaded_.container(), out);
  }
  return true;
}

// ---- large collections

// Of the record at hand. `gone`: nullopt of a copy.
std::expected<Replica::Reconciled, Refusal> Replica::MergePaged(const Container& theirs,
                                                                std::span<const Dot> dots,
                                                                std::optional<Gone> gone,
                                                                int64_t now_ms, NodeId from,
                                                                Cause cause) {
  using Rule = PageMerger::Rule;
  const Partition partition = loaded_.record.partition();
  Context brought = theirs.context;
  if (theirs.paging) {
    for (const Page& page : theirs.paging->pages) brought.Join(page.container.context);
    const bool is_behind = vnodes().IsBehind(partition, brought);
    if (is_behind) records_->RotateAll();
    if ((RotateIfBehind(partition, DecodeCleared(theirs.paging->cleared)) || is_behind) && gone)
      return std::unexpected(Refusal::kRebuilding);
  }
  const Rule rule = !gone                       ? Rule::kCopy
                    : gone == Gone::kIsRestored ? Rule::kRestores
                                                : Rule::kRemoves;
  const bool was_damaged = loaded_.record.state == StoredRecord::State::kDamaged;
  const auto merged = PageMerger(*pages_, rule, dots).Merge(loaded_.record, theirs, now_ms);
  // A merge that fails may have changed some pages.
  if (!merged || merged->changed || was_damaged)
    records_->feed().Note(loaded_.record.ref(), cause, dots);
  if (!merged) return std::unexpected(merged.error());
  ReceiveAll(partition, brought, dots);
  const bool is_doubted = merged->may_differ || (gone && merged->is_cut_otherwise);
  if (is_doubted && ownership().Owns(partition) && IsComplete(partition))
    doubted_.push_back(partition);
  // A comparison names pages by their first places, so it does not find the parts of one.
  const LargeCollection* const large =
      from == kNoNode ? nullptr : pages_->Find(loaded_.record.store_key);
  if (large != nullptr) {
    for (const PageRange range : merged->finer) OwePages(from, *large, range, now_ms);
  }
  return Reconciled{.changed = merged->changed,
                    .restored = merged->was_lost && rule == Rule::kRestores,
                    .removed = merged->was_lost && rule == Rule::kRemoves,
                    .equal = !merged->is_cut_otherwise};
}

void Replica::Borrow(const KeyRef& ref) {
  std::string store_key;
  EncodeStoreKey(ref, store_key);
  if (std::ranges::find(borrowed_, store_key) != borrowed_.end()) return;
  DropBorrowed(borrowed_.emplace_back(std::move(store_key)));
}

// Erases the key's record and its pages without a trace, but for those that are owed.
void Replica::DropBorrowed(const std::string& store_key) {
  if (Owns(PartitionOf(SlotIn(store_key)))) return;
  const LargeCollection* const large = pages_->Find(store_key);
  StoredRecord record;
  const auto drop = [&] {
    records_->LoadToChange(record);
    if (!hints_->IsOwed(record.store_key)) EraseMoved(record);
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

std::expected<Replica::Reconciled, Refusal> Replica::Reconcile(const KeyRef& ref,
                                                               const Container& theirs,
                                                               std::span<const Dot> dots, Gone gone,
                                                               int64_t now_ms, NodeId from) {
  if (TakesNoCopy(ref)) return std::unexpected(Refusal::kBusy);
  ObserveClocks(theirs, now_ms);
  EncodeStoreKey(ref, loaded_.record.store_key);
  awaited_versions_.Note(loaded_.record.store_key, theirs);
  const Partition partition = loaded_.record.partition();
  if (vnodes().IsBehind(partition, theirs.context)) {
    records_->RotateAll();
    return std::unexpected(Refusal::kRebuilding);
  }
  ObserveTerm(partition, theirs);
  records_->LoadToChange(loaded_.record);
  if (loaded_.record.state == StoredRecord::State::kDamaged) pages_->Adopt(loaded_.record);
  if (theirs.paging || loaded_.record.container.paging)
    return MergePaged(theirs, dots, gone, now_ms, from, Cause::kRepair);
  if (gone == Gone::kWasRemoved) LookForLoss(theirs, now_ms);
  const Container& here = loaded_.record.container;
  const bool is_damaged = loaded_.record.state == StoredRecord::State::kDamaged;
  const bool exists = loaded_.record.state != StoredRecord::State::kAbsent;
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
  const bool removed = removes && DigestOfLive(merged) != DigestOfLive(theirs);
  if (nothing_new) return Reconciled{.removed = removed};
  NoteMerged(merged, {}, Cause::kRepair);
  loaded_.record.container = std::move(merged);
  records_->Save(loaded_.record, now_ms);
  return Reconciled{.changed = true, .restored = is_lost && !removes, .removed = removed};
}

// ---- hints

bool Replica::AddHint(NodeId target, const KeyRef& ref, std::span<const Dot> dots, int64_t now_ms,
                      const Container* copy) {
  if (hints_->IsGivenUp(target) && Owns(ref)) return true;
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

bool Replica::AddHint(NodeId target, const KeyRef& ref, std::span<const Dot> dots, int64_t now_ms,
                      const PageRanges& pages) {
  Container copy;
  copy.paging.emplace();
  for (const PageRange range : pages) copy.paging->pages.push_back({range, {}});
  return AddHint(target, ref, dots, now_ms, &copy);
}

void Replica::OwePages(NodeId target, const LargeCollection& large, PageRange range,
                       int64_t now_ms) {
  std::string store_key;
  const PageDirectory::Entry* page = large.directory.From(range.first);
  for (; page != nullptr && page->range.first <= range.last;
       page = large.directory.Behind(page->range)) {
    EncodePageKey(large.store_key, page->range, store_key);
    hints_->Add(target, store_key, {}, now_ms);
  }
}

const Container* Replica::LoadHinted(const Hint& hint, Loaded& out) {
  const auto parts = DecodeStoreKey(hint.store_key);
  if (!parts) return nullptr;
  out.record.store_key = hint.store_key;
  records_->Load(out.record);
  Container& container = out.record.container;
  if (container.context.empty() && !container.paging) return nullptr;
  if (parts->page)
    container = pages_->WithRoot({parts->database, parts->key}, {*parts->page, container});
  return &container;
}

void Replica::HintDelivered(const Hint& hint) {
  if (!hints_->Done(hint) || hints_->IsOwed(hint.store_key)) return;
  const auto parts = DecodeStoreKey(hint.store_key);
  if (!parts || ownership().Owns(PartitionOf(parts->slot))) return;
  loaded_.record.store_key = hint.store_key;
  records_->LoadToChange(loaded_.record);
  EraseMoved(loaded_.record);
}

// ---- what all owners have

Replica::Walked Replica::Forget(Partition partition, const Floor& floor, size_t limit,
                                std::string& after) {
  Walked walked;
  Tombstones& tombstones = records_->tombstones();
  if (!records_->MayForgetIn(partition)) {
    tombstones.Distrust(partition);
    after.clear();
    return walked;
  }
  if (after.empty()) tombstones.BeginWalk(partition);
  std::vector<std::string> found;  // gathered first: a write would end the walk
  std::optional<KeyWalk> open(std::in_place, *records_, partition);
  KeyWalk& walk = *open;
  for (walk.SeekBehind(after); walk.AtKey() && walked.looked_at < limit; walk.Next()) {
    ++walked.looked_at;
    after = walk.store_key();
    if ((walk.MayBeHidden() || walk.IsRoot()) && walk.Read(loaded_.record.container) &&
        Tombstones::HasAny(loaded_.record.container))
      found.push_back(after);
  }
  if (!walk.AtKey()) after.clear();
  open.reset();
  for (const std::string& store_key : found) walked.forgotten += ForgetIn(store_key, floor) ? 1 : 0;
  return walked;
}

Replica::Walked Replica::ForgetNoted(Partition partition, const Floor& floor) {
  Walked walked;
  if (!records_->MayForgetIn(partition)) return walked;
  constexpr size_t kPrefetched = 16;
  const std::span<const std::string_view> noted = records_->tombstones().Take(partition);
  for (size_t i = 0; i < noted.size(); ++i) {
    if (i % kPrefetched == 0)
      engine().Prefetch(Keyspace::kData, noted.subspan(i, std::min(kPrefetched, noted.size() - i)));
    walked.forgotten += ForgetIn(noted[i], floor) ? 1 : 0;
  }
  walked.looked_at = noted.size();
  return walked;
}

// Forgets what it can of one record, and notes the record again if more is left. Returns whether
// the record is gone.
bool Replica::ForgetIn(std::string_view store_key, const Floor& floor) {
  StoredRecord& record = loaded_.record;
  record.store_key = store_key;
  records_->LoadToChange(record);
  if (record.state != StoredRecord::State::kSound || !Tombstones::HasAny(record.container))
    return false;
  const Partition partition = record.partition();
  if (record.is_page() || record.container.paging) {
    const bool has_work = HasDrafts(record.container) || MayForget(record.container, floor) ||
                          ForgetResetCounts(record.container, floor);
    if (has_work && ForgetPaged(store_key, floor)) return true;
  } else if (MayForget(record.container, floor)) {
    records_->EraseContext(store_key, record.bytes);
    return true;
  } else if (ForgetResetCounts(record.container, floor)) {
    records_->Save(record, 0);
  }
  records_->tombstones().Note(partition, store_key);
  return false;
}

// A root or a page. Nothing goes before all owners have what is cleared, and a root goes last.
// Returns whether the record is gone.
bool Replica::ForgetPaged(std::string_view store_key, const Floor& floor) {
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
  loaded_.record.store_key = store_key;
  records_->LoadToChange(loaded_.record);
  if (MayForget(loaded_.record.container, floor)) {
    pages_->EraseRecord(loaded_.record);
    return true;
  }
  if (parts.page && ForgetResetCounts(loaded_.record.container, floor))
    pages_->Save(*large, *parts.page, loaded_.record);
  return false;
}

Replica::Released Replica::Release(Partition partition, std::span<const OwnerReceived> owners,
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
    const Container& container = loaded_.record.container;
    if (!walk.Read(loaded_.record.container)) continue;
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
    loaded_.record.store_key = held.store_key;
    records_->LoadToChange(loaded_.record);
    EraseMoved(loaded_.record);
  }
  return released;
}

}  // namespace cartwheel::cluster
