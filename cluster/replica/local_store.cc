#include "cluster/replica/local_store.h"

#include <algorithm>

#include "cluster/record/container_codec.h"
#include "cluster/record/shown_value.h"
#include "cluster/record/store_key.h"
#include "cluster/replica/database_walk.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {
namespace {

using storage::Keyspace;

// Of engine steps per key asked for in a scan, as Redis allows empty buckets per element.
constexpr size_t kScanStepsPerKey = 10;
// A page is one message between nodes.
constexpr size_t kMaxPageBytes = 1UL << 20;

// Whether a change is worth making in the bytes of a collection.
bool IsOfFew(const Change& change) {
  constexpr size_t kFew = 8;
  if (change.kind() != Change::Kind::kElements) return false;
  const ElementsChange& elements = change.elements();
  return !elements.replaces && elements.dropped.size() <= kFew && elements.puts.size() <= kFew &&
         elements.added.empty() && elements.reset.empty() && elements.expire_at == kNoExpiry;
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

LocalStore::LocalStore(storage::Engine& engine, const DatabaseCounts& counts,
                       const Options& options, bool is_new)
    : records_(std::make_unique<RecordStore>(engine, counts, options.actor_seed, options.ownership,
                                             damage_)),
      evictor_(*records_),
      reaper_(*records_),
      reader_(*records_),
      open_(*records_),
      hints_(engine),
      runs_(engine, options.start, options.always_durable) {
  const bool lost = options.may_have_lost_writes || (is_new && !ownership().alone);
  if (lost || runs_.past() == Past::kMayLack) {
    vnodes().RotateAll();
  } else if (runs_.past() == Past::kMayBeOld) {
    vnodes().TakeNewActors();
  }
  for (Partition partition = 0; partition < kPartitions; ++partition) NoteEarlierRecords(partition);
  TakeOwnership(options.ownership, is_new);
}

LocalStore::LocalStore(LocalStore&& other) noexcept = default;
LocalStore& LocalStore::operator=(LocalStore&& other) noexcept = default;

LocalStore::~LocalStore() = default;

void LocalStore::TakeOwnership(const Ownership& now, bool is_new) {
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

std::expected<LocalStore, storage::Error> LocalStore::Open(storage::Engine& engine,
                                                           const Options& options) {
  const auto stored = engine.Get(Keyspace::kMeta, kCountsKey);
  if (!stored) {
    const auto cursor = engine.NewCursor(Keyspace::kData);
    cursor->Seek({});
    if (cursor->Valid()) return std::unexpected(CountsError(engine, CountsFault::kDamaged));
    return LocalStore(engine, {}, options, true);
  }
  const auto counts = DecodeCounts(*stored);
  if (!counts) return std::unexpected(CountsError(engine, counts.error()));
  return LocalStore(engine, *counts, options, false);
}

bool LocalStore::IsEmpty() const {
  const auto cursor = engine().NewCursor(Keyspace::kData);
  cursor->Seek({});
  return !cursor->Valid();
}

// ---- reading

void LocalStore::SaveOpenRecords() {
  open_.PutBack(record_);
  open_.SaveAll();
}

void LocalStore::Load(const KeyRef& ref) {
  open_.PutBack(record_);
  EncodeStoreKey(ref, record_.store_key);
  if (open_.Take(record_)) return;
  records_->LoadPacked(record_);
  if (!ownership().alone || !open_.IsWorthOpening(record_)) return;
  records_->Unpack(record_);
  if (record_.container.HoldsCollection()) open_.Open(record_);
}

// What a client is shown of the record; a damaged one is an error to its reader.
LocalStore::Shown LocalStore::Look(const StoredRecord& record, int64_t now_ms) {
  siblings_found_.clear();
  if (record.state == StoredRecord::State::kDamaged) return std::unexpected(record.fault);
  if (record.state == StoredRecord::State::kAbsent) return std::nullopt;
  if (const PackedElements& packed = record.packed; !packed.empty()) {
    if (IsExpired(packed.expire_at, now_ms)) return std::nullopt;
    return Value{
        .type = packed.type(), .bytes = {}, .expire_at = packed.expire_at, .written_at_ms = now_ms};
  }
  if (record.container.versions.size() > 1) ListHeads(record.container, now_ms, siblings_found_);
  auto value = ShownValue(record.container, now_ms, text_);
  if (value && value->bytes.data() == text_.data()) value->bytes = texts_.emplace_back(text_);
  return value;
}

std::expected<std::optional<Value>, ContainerFault> LocalStore::Read(const KeyRef& ref,
                                                                     int64_t now_ms,
                                                                     bool leaves_packed) {
  Load(ref);
  if (!leaves_packed) records_->Unpack(record_);
  return Look(record_, now_ms);
}

void LocalStore::Prefetch(std::span<const KeyRef> keys) {
  if (prefetched_keys_.size() < keys.size()) prefetched_keys_.resize(keys.size());
  prefetched_views_.clear();
  for (size_t i = 0; i < keys.size(); ++i) {
    std::string& store_key = prefetched_keys_[i];
    EncodeStoreKey(keys[i], store_key);
    prefetched_views_.emplace_back(store_key);
    const Partition partition = PartitionOf(SlotIn(store_key));
    vnodes().Prefetch(partition);
    records_->trees().Prefetch(partition, store_key);
  }
  engine().Prefetch(Keyspace::kData, prefetched_views_);
}

std::expected<const Container*, ContainerFault> LocalStore::ReadContainer(const KeyRef& ref) {
  Load(ref);
  records_->Unpack(record_);
  if (record_.state == StoredRecord::State::kDamaged) return std::unexpected(record_.fault);
  return &record_.container;
}

size_t LocalStore::RecordBytes(const KeyRef& ref) {
  SaveOpenRecords();
  EncodeStoreKey(ref, record_.store_key);
  const auto record = engine().Get(Keyspace::kData, record_.store_key);
  return record ? record->size() : 0;
}

// ---- writing

bool LocalStore::Write(const KeyRef& ref, const Change& change, int64_t now_ms, const Seen* seen,
                       bool is_read) {
  minted_.clear();
  copy_.clear();
  is_read_ = is_read;
  if (change.kind() == Change::Kind::kNone) return false;
  if (!is_read) Load(ref);
  // Copies and trees are made of all that is there.
  const bool needs_all = !ownership().alone || records_->trees().Follows(record_.partition());
  if (needs_all || seen != nullptr || !IsOfFew(change)) records_->Unpack(record_);
  records_->PrepareToChange(record_);
  const Shown shown = Look(record_, now_ms);
  const bool is_live = shown && shown->has_value();
  const bool was_shown = is_live || !shown;
  if (change.kind() != Change::Kind::kDelete) evictor_.NoteWrite(record_, now_ms);
  switch (change.kind()) {
    case Change::Kind::kPut:
      Supersede(record_.container, seen);
      PutValue(record_, change, now_ms);
      SaveAndCopy(record_, now_ms);
      return was_shown || !IsExpired(change.expire_at(), now_ms);
    case Change::Kind::kExpire:
      if (!is_live) return false;
      (*shown)->type == Type::kString ? MoveExpiryOfWinner(record_, change.expire_at(), now_ms)
                                      : MoveExpiryOfCollection(record_, change.expire_at());
      SaveAndCopy(record_, now_ms);
      return true;
    case Change::Kind::kAdd:
      if (!is_live) DiscardAll(record_.container);
      Increment(record_.container, Mint(record_), change.delta());
      SaveAndCopy(record_, now_ms);
      return true;
    case Change::Kind::kDelete: Delete(record_, now_ms, seen); return was_shown;
    case Change::Kind::kElements:
      if (change.elements().replaces) {
        Supersede(record_.container, seen);
        if (open_.in_use()) open_.Close();
      }
      ChangeElements(record_, change.elements(), now_ms);
      if (seen != nullptr) NoteSiblings(record_.container);  // of items that came since
      open_.in_use() ? open_.NoteChange() : SaveAndCopy(record_, now_ms);
      return true;
    case Change::Kind::kNone: break;
  }
  return false;
}

void LocalStore::Delete(StoredRecord& record, int64_t now_ms, const Seen* seen) {
  Container& container = record.container;
  const bool in_vain = record.state != StoredRecord::State::kDamaged && container.IsDeleted() &&
                       (seen == nullptr || container.context.Includes(seen->context));
  if (in_vain && !ownership().alone) return;
  Supersede(container, seen);
  if (container.IsDeleted() && ownership().alone) {
    records_->Erase(record);
    return open_.Close();
  }
  NoteDeletion(container, Mint(record));
  SaveAndCopy(record, now_ms);
}

// The dot of a write to the record.
Dot LocalStore::Mint(const StoredRecord& record) {
  const Partition partition = record.partition();
  if (vnodes().IsBehind(partition, record.container.context)) RotateAll();
  minted_.push_back(vnodes().Mint(partition));
  return minted_.back();
}

void LocalStore::Supersede(Container& container, const Seen* seen) {
  if (seen == nullptr || IsPlanted(Mutation::kSupersedesUnseen)) {
    DiscardAll(container);
  } else {
    Discard(container, *seen);
  }
}

void LocalStore::PutValue(StoredRecord& record, const Change& change, int64_t now_ms) {
  const Dot dot = Mint(record);
  Put(record.container, {.dot = dot,
                         .value_dot = dot,
                         .hlc = TimeOfWrite(now_ms),
                         .type = change.type(),
                         .expire_at = change.expire_at(),
                         .bytes = change.bytes()});
}

// A write that supersedes the winner alone, and keeps its value under the value's own name: so it
// cannot undo a concurrent write of a value.
void LocalStore::MoveExpiryOfWinner(StoredRecord& record, ExpireAt expire_at, int64_t now_ms) {
  Container& container = record.container;
  const Dot dot = Mint(record);
  Version moved;
  if (const Version* winner = Winner(container, now_ms); winner != nullptr) {
    moved = *winner;
    container.versions.erase(container.versions.begin() + (winner - container.versions.data()));
  } else {  // it was only ever counted: the expiry needs a value to stand on
    moved.value_dot = dot;
    moved.hlc = TimeOfWrite(now_ms);
    moved.bytes = "0";
  }
  moved.dot = dot;
  moved.expire_at = expire_at;
  Put(container, moved);
}

// PERSIST leaves an expiry too, which wins over others that it has not seen.
void LocalStore::MoveExpiryOfCollection(StoredRecord& record, ExpireAt expire_at) {
  Container& container = record.container;
  EraseElements(container.elements, [](const Element& each) { return each.type == Type::kExpiry; });
  const Dot dot = Mint(record);
  if (expire_at == kNoExpiry && ownership().alone) return NoteDeletion(container, dot);
  const ItemOrder order =
      expire_at == kNoExpiry ? kNeverExpires : static_cast<ItemOrder>(expire_at);
  Put(container, {.dot = dot, .hlc = {}, .type = Type::kExpiry, .order = order});
}

// Those that the change puts, under new dots.
void LocalStore::MakeElements(const StoredRecord& record, const ElementsChange& change,
                              int64_t now_ms) {
  // A member of a set, and an item where it was pushed, have no other value.
  const bool has_times = change.type == Type::kHash || change.type == Type::kSortedSet;
  const Hlc now = TimeOfWrite(now_ms);
  new_elements_.clear();
  for (const ElementsChange::Put& put : change.puts) {
    const bool is_timed = has_times || (change.type == Type::kList && IsWholePath(put.name));
    new_elements_.push_back({.dot = Mint(record),
                             .hlc = is_timed ? now : Hlc{},
                             .type = change.type,
                             .order = put.order,
                             .name = open_.in_use() ? open_.Keep(put.name) : put.name,
                             .value = open_.in_use() ? open_.Keep(put.value) : put.value});
  }
}

// Each element that comes has a dot of its own; those that go share one, if none comes.
void LocalStore::ChangeElements(StoredRecord& record, const ElementsChange& change,
                                int64_t now_ms) {
  Container& container = record.container;
  const size_t minted_before = minted_.size();
  MakeElements(record, change, now_ms);
  if (!record.packed.empty()) {
    if (ChangePacked(record, change)) return;
    records_->Unpack(record);
  }
  const size_t dropped = Drop(container, change.dropped);
  if (open_.in_use()) open_.NoteDropped(dropped);
  for (const std::string_view name : change.reset) ResetCount(container, change.type, name);
  PutAll(container, new_elements_);
  if (IsPlanted(Mutation::kSharesDots) && !new_elements_.empty()) {
    for (Element& each : container.elements) {
      if (each.dot == new_elements_.back().dot) each.dot = new_elements_.front().dot;
    }
  }
  for (const ElementsChange::Added& added : change.added) {
    change.type == Type::kHash ? IncrementField(container, added.name, Mint(record), added.integer)
                               : IncrementScore(container, added.name, Mint(record), added.score);
  }
  if (change.expire_at != kNoExpiry) MoveExpiryOfCollection(record, change.expire_at);
  if (minted_.size() == minted_before) NoteDeletion(container, Mint(record));
  if (container.has_siblings) NoteSiblings(container);
}

// Returns false if it has to be made otherwise.
bool LocalStore::ChangePacked(StoredRecord& record, const ElementsChange& change) {
  const auto near = is_read_ ? change.found_at : std::nullopt;
  const auto packed = Edit(record.packed, change.dropped, near, new_elements_,
                           vnodes().ActorsOf(record.partition()), edited_);
  if (!packed || packed->empty()) return false;
  record.packed = *packed;
  // The container has the context alone.
  for (const Element& element : new_elements_) NoteDeletion(record.container, element.dot);
  if (new_elements_.empty()) NoteDeletion(record.container, Mint(record));
  return true;
}

// The copy first: the versions' bytes may be views into the engine.
void LocalStore::SaveAndCopy(StoredRecord& record, int64_t now_ms) {
  records_->DropExpired(record.container, now_ms);
  for (ElementCounter& each : record.container.element_counters) {
    each.counter.NoteResetsKnownTo(minted_.back());
  }
  if (!ownership().alone) EncodeToMessage(record.container, copy_);
  records_->Save(record, now_ms);
  // What is no large collection any more, or borrows its bytes.
  if (open_.in_use()) open_.Close();
}

void LocalStore::Flush(Database database) {
  SaveOpenRecords();
  if (records_->EraseDatabase(database)) hints_.Clear();
}

void LocalStore::FlushAll() {
  SaveOpenRecords();
  records_->EraseAll();
  hints_.Clear();
}

// ---- listing

// Whether a listing shows the key. A record that cannot be read is listed, so that it can be found
// and deleted; only a record that says it expired has to prove it.
bool LocalStore::IsListed(const DatabaseWalk& walk, int64_t now_ms) {
  if (!PeekMayBeHidden(walk.record())) return true;
  const ActorTable& actors = records_->ActorsOf(PartitionOf(SlotAt(walk.place())));
  Container& container = record_.container;
  const auto decoded = DecodeStored(walk.store_key(), walk.record(), actors, container);
  return !decoded || ShownValue(container, now_ms, text_).has_value();
}

KeyPage LocalStore::List(Database database, ScanPlace from, ScanPlace until, size_t count,
                         int64_t now_ms) {
  SaveOpenRecords();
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

storage::Result<void> LocalStore::Commit() {
  SaveOpenRecords();
  records_->StageCounts();
  const bool mark_run = runs_.Stage();
  if (ownership_due_) engine().Put(Keyspace::kMeta, kOwnershipKey, EncodeOwnership(ownership()));
  vnodes().Stage();
  auto committed = engine().Commit();
  synced_ = std::exchange(syncs_next_commit_, false) && committed.has_value();
  records_->Settle(committed.has_value());
  open_.OnCommit(committed.has_value());
  hints_.Settle(committed.has_value());
  texts_.clear();
  GiveBackLarge(edited_);
  if (committed) {
    ownership_due_ = false;
    runs_.Committed();
  }
  if (committed && mark_run) {
    committed = engine().Sync();
    if (committed) runs_.Marked();
  }
  GiveBackLarge(record_.store_key);
  GiveBackLarge(copy_);
  evictor_.OnCommit();
  reaper_.OnCommit();
  return committed;
}

storage::Result<void> LocalStore::MarkEnd() {
  if (auto committed = Commit(); !committed || !runs_.StageEnd()) return committed;
  if (auto committed = engine().Commit(); !committed) return committed;
  return engine().Sync();
}

}  // namespace cartwheel::cluster
