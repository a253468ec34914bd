#include "cluster/replica/record_store.h"

#include <algorithm>
#include <utility>

#include "cluster/record/delta.h"
#include "cluster/record/eras.h"
#include "cluster/record/hlc.h"
#include "cluster/record/new_formats.h"
#include "cluster/record/pages.h"
#include "cluster/record/plain_record.h"
#include "cluster/record/record_checksum.h"
#include "cluster/record/shown_value.h"
#include "cluster/record/small_collection.h"
#include "cluster/record/spliced_record.h"
#include "cluster/replica/counted.h"
#include "cluster/replica/damaged_neighbours.h"
#include "cluster/replica/database_walk.h"
#include "cluster/replica/key_walk.h"
#include "storage/check.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {
namespace {

using storage::Keyspace;

// Of Keyspace::kMeta. It is there, without a value, if no earlier release has begun the store.
constexpr std::string_view kBegunEmptyKey = "begun";

bool IsKeyOfClients(const StoredRecord& record) {
  return !record.is_page() && !record.is_block_record();
}

ExpireAt GoneAtOf(const StoredRecord& record) {
  if (record.plain) return record.plain->expire_at();
  return record.packed.empty() ? GoneAt(record.container) : record.packed.expire_at;
}

ExpireAt FieldsDueOf(const StoredRecord& record) {
  if (!record.packed.empty()) return record.packed.fields_due;
  return record.container.elements.empty() ? kNoExpiry : FieldsDue(record.container);
}

}  // namespace

Database StoredRecord::database() const {
  return static_cast<Database>(store_key[2]) % kMaxDatabases;
}
std::string_view StoredRecord::key() const {
  return is_page() ? DecodeStoreKey(store_key)->key
                   : std::string_view(store_key).substr(kStoreKeyPrefix);
}

std::optional<uint64_t> StoredRecord::DigestForDelta() const {
  if (!packed.empty())
    return container.element_counters.empty() ? live : live ^ DigestOfItems(container);
  return HasOnlyItems(container, is_page()) ? std::optional(DigestOfItems(container))
                                            : std::nullopt;
}

size_t StoredRecord::BytesOfItems() const {
  return (packed.empty() ? 0 : packed.bytes.size()) + StoredBytesOfItems(container);
}

void StoredRecord::Trim() {
  constexpr size_t kKeptElements = 16'384;
  GiveBackLarge(store_key);
  if (container.elements.capacity() > kKeptElements) container.elements = Elements();
}

RecordStore::RecordStore(storage::Engine& engine, const DatabaseCounts& counts, uint64_t actor_seed,
                         const Ownership& ownership, std::vector<std::string>& damage)
    : engine_(&engine),
      expiries_(engine),
      field_expiries_(engine, ExpiryIndex::Of::kFields),
      vnodes_(Vnodes::Load(engine, actor_seed, damage)),
      ownership_(ownership),
      counts_(counts),
      committed_counts_(counts),
      has_new_formats_(
          engine.Get(Keyspace::kMeta, kCountsKey).value_or("").starts_with(kCountsOfNewFormats)),
      was_begun_empty_(engine.Get(Keyspace::kMeta, kBegunEmptyKey).has_value()) {}

void RecordStore::NoteIsNew() {
  was_begun_empty_ = true;
}

bool RecordStore::IsComplete(Partition partition) const {
  return ownership_.alone || !ownership_.Owns(partition) || !vnodes_.IsRebuilding(partition) ||
         IsPlanted(Mutation::kIsCompleteAfterLoss);
}

void RecordStore::NoteLoss(Partition partition, std::string_view store_key) {
  if (!ownership_.alone && ownership_.Owns(partition)) losses_.Note(partition, store_key);
}

void RecordStore::RotateAll() {
  vnodes_.RotateAll();
  for (Partition partition = 0; partition < kPartitions; ++partition) NoteEarlierRecords(partition);
  if (ownership_.alone) vnodes_.MarkAllComplete();
}

void RecordStore::NoteEarlierRecords(Partition partition) {
  KeyWalk walk(*this, partition);
  walk.SeekFirst();
  holds_earlier_[partition] = walk.AtKey();
}

void RecordStore::Recount(const DatabaseCounts& counts) {
  counts_ = committed_counts_ = counts;
  counts_due_ = true;
}

// ---- one record

// A missing page needs no look at its neighbours, since its directory lists it.
std::expected<storage::Engine::Found, StoredRecord::State> RecordStore::Find(
    std::string_view store_key) {
  const bool looks = ownership_.Owns(PartitionOf(SlotIn(store_key))) && !IsPageKey(store_key);
  storage::Neighbours neighbours;
  const auto found = engine_->Find(Keyspace::kData, store_key, looks ? &neighbours : nullptr);
  if (found) return *found;
  return std::unexpected(MayBeLost(store_key, neighbours) ? StoredRecord::State::kDamaged
                                                          : StoredRecord::State::kAbsent);
}

// An owner with peers suspects every damaged neighbour, because the rebuild ends its doubt. A node
// without peers would answer with errors for good, so it suspects only what can hide this key.
bool RecordStore::MayBeLost(std::string_view store_key, const storage::Neighbours& neighbours) {
  const Partition partition = PartitionOf(SlotIn(store_key));
  bool may_be_lost = false;
  for (const DamagedNeighbour& each : DamagedAmong(neighbours, store_key, *engine_)) {
    NoteLoss(partition, each.store_key);
    may_be_lost |=
        ownership_.alone ? each.is_sought || each.is_out_of_order : !IsComplete(partition);
  }
  return may_be_lost;
}

// Call this before a write to the record. If the record stands under a damaged store key, the write
// replaces it there too. An owner with peers erases it after the rebuild instead.
void RecordStore::EraseMisnamed(const StoredRecord& record) {
  if (record.state != StoredRecord::State::kDamaged || !ownership_.alone) return;
  storage::Neighbours neighbours;
  if (engine_->Find(Keyspace::kData, record.store_key, &neighbours)) return;
  for (const DamagedNeighbour& each : DamagedAmong(neighbours, record.store_key, *engine_)) {
    if (!each.is_sought || each.is_out_of_order) continue;
    engine_->Delete(Keyspace::kData, each.store_key);
    CountBytes(record.partition(), each.bytes, /*is_tombstone=*/false, -1);
    if (IsKeyOfClients(record)) Decrement(CountsToChange(record.database()).keys);
  }
}

inline std::expected<void, ContainerFault> RecordStore::Decode(const storage::Engine::Found& stored,
                                                               StoredRecord& record,
                                                               PackedElements* packed,
                                                               bool may_be_plain) {
  const ActorTable& actors = vnodes_.ActorsOf(record.partition());
  const bool is_sound = stored.is_sound || HasRightChecksum(record.store_key, stored.value);
  if (may_be_plain && is_sound && PeekHasNoItems(stored.value)) {
    if (!record.plain) record.container.clear();
    if (DecodeSound(stored.value, actors, record.plain.emplace())) return {};
  }
  record.plain.reset();
  return is_sound ? DecodeSound(stored.value, actors, record.container, packed)
                  : DecodeStored(record.store_key, stored.value, actors, record.container, packed);
}

void RecordStore::LoadAs(StoredRecord& record, PackedElements* packed, bool may_be_plain) {
  record.packed.clear();
  const auto stored = Find(record.store_key);
  record.digest = 0;
  record.base.reset();
  record.items_bytes_before = 0;
  record.is_tombstone = record.has_lost_all_items = false;
  record.gone_at = record.fields_due = kNoExpiry;
  if (!stored) {
    record.state = stored.error();
    if (record.state == StoredRecord::State::kDamaged) record.fault = ContainerFault::kChecksum;
    record.counted = false;
    record.bytes = 0;
    if (!record.plain) record.container.clear();
    const bool is_plain = may_be_plain && record.state == StoredRecord::State::kAbsent;
    is_plain ? void(record.plain.emplace()) : record.plain.reset();
    return;
  }
  record.bytes = record.store_key.size() + stored->value.size();
  const auto decoded = Decode(*stored, record, packed, may_be_plain);
  if (!decoded) {
    record.state = StoredRecord::State::kDamaged;
    record.fault = decoded.error();
    // Assume that the damaged record was no tombstone, since nearly all records are live keys.
    record.counted = IsKeyOfClients(record);
    return NoteLoss(record.partition(), record.store_key);
  }
  if (!stored->is_sound) engine_->NoteSound(Keyspace::kData, record.store_key);
  record.state = StoredRecord::State::kSound;
  if (!record.packed.empty()) record.checksum = ChecksumIn(stored->value);
  record.is_tombstone = !record.IsLive();
  record.counted = IsKeyOfClients(record) && !record.is_tombstone;
  record.gone_at = GoneAtOf(record);
  record.fields_due = FieldsDueOf(record);
}

void RecordStore::UnpackItems(StoredRecord& record) {
  const bool is_sound =
      cluster::Unpack(record.packed, record.container.elements) && record.container.IsConsistent();
  record.packed.clear();
  if (record.is_page()) record.base = record.packed.base;
  if (is_sound) return;
  record.container.clear();
  record.state = StoredRecord::State::kDamaged;
  record.fault = ContainerFault::kMalformed;
  NoteLoss(record.partition(), record.store_key);
}

void RecordStore::LoadToChange(StoredRecord& record) {
  const Partition partition = record.partition();
  trees_.PrefetchLeaf(partition, record.store_key);
  Load(record);
  PrepareToChange(record);
}

void RecordStore::PrepareToChange(StoredRecord& record, uint64_t live) {
  const bool has_tree = trees_.Follows(record.partition());
  if (!record.packed.empty() && (has_tree || !ownership_.alone)) {
    const auto digest = live != 0 ? live
                        : record.is_page() || record.is_edited()
                            ? DigestOfLive(record.packed)
                            : live_digest_cache_.Of({record.store_key, record.container.context,
                                                     record.packed, record.checksum});
    // There is no digest if the packed items are damaged. Then UnpackItems notes the damage.
    digest ? void(record.live = *digest) : UnpackItems(record);
  }
  if (record.state == StoredRecord::State::kSound && has_tree) record.digest = DigestNow(record);
}

RecordDigest RecordStore::DigestNow(const StoredRecord& record) {
  if (record.plain) return DigestOfRecord(record.store_key, *record.plain);
  const Container& container = record.container;
  if (record.packed.empty()) return DigestOfRecord(record.store_key, container);
  const uint64_t of_counters = container.element_counters.empty() ? 0 : DigestOfLive(container);
  return DigestOfRecord(record.store_key, record.live ^ of_counters);
}

bool RecordStore::LoadExpiring(std::string_view entry, StoredRecord& record) {
  const ExpiryEntry decoded = ExpiryEntry::Decode(entry);
  record.store_key = decoded.store_key;
  if (!DecodeStoreKey(record.store_key)) {
    expiries_.RemoveEntry(entry);
    return false;
  }
  LoadToChange(record);
  if (record.state == StoredRecord::State::kSound && record.gone_at == decoded.expire_at)
    return true;
  expiries_.RemoveEntry(entry);
  Decrement(CountsToChange(record.database()).expires);
  return false;
}

bool RecordStore::EditItems(StoredRecord& record, std::span<const Dot> dropped,
                            std::optional<size_t> near, std::span<const Element> puts) {
  storage::Check(record.items_bytes_before == 0, "packed items are edited once");
  const Partition partition = record.partition();
  record.unchanged.clear();
  NoteFormats(puts);
  const auto packed = Edit(record.packed, dropped, near, puts, vnodes_.ActorsOf(partition), edited_,
                           &record.unchanged);
  if (!packed || packed->empty()) return false;
  record.items_bytes_before = record.packed.bytes.size();
  record.packed = *packed;
  if (ownership_.alone && !trees_.Follows(partition)) return true;
  for (const Dot dot : dropped) record.live ^= DigestOfLive(dot);
  for (const Element& element : puts) record.live ^= DigestOfLive(element.dot);
  return true;
}

void RecordStore::EditExpiry(StoredRecord& record, const Element* expiry) {
  PackedElements& packed = record.packed;
  if (!record.is_edited()) {
    record.items_bytes_before = packed.bytes.size();
    record.unchanged.assign(1, {0, 0, packed.bytes.size()});
  }
  if (!ownership_.alone || trees_.Follows(record.partition())) {
    Elements before;
    UnpackExpiries(packed, before);
    for (const Element& each : before) record.live ^= DigestOfLive(each.dot);
    if (expiry != nullptr) record.live ^= DigestOfLive(expiry->dot);
  }
  cluster::EditExpiry(packed, expiry, vnodes_.ActorsOf(record.partition()), edited_expiry_);
}

// The record is encoded before anything is written to the engine, because the bytes of its versions
// may be views into the engine, which a write invalidates.
size_t RecordStore::Save(StoredRecord& record, int64_t now_ms) {
  TellWatcher(record.store_key);
  open_keys_.BeforeChange(*engine_, record.store_key);
  if (record.plain && IsExpired(record.plain->expire_at(), now_ms)) record.Expand();
  if (!record.plain && record.packed.empty()) DropExpired(record.container, now_ms);
  if (const Elements& elements = record.container.elements; !elements.empty())
    NoteFormats({elements.data(), elements.size()});
  const Partition partition = record.partition();
  if (trees_.Follows(partition)) NoteChange(record, DigestNow(record));
  Encode(record);
  // The digests of pages are in their directory.
  if (record.is_edited() && !ownership_.alone && !record.is_page())
    live_digest_cache_.Note(
        {record.store_key, record.container.context, record.packed, ChecksumIn(bytes_)},
        record.live);
  const bool is_live = record.IsLive();
  const ExpireAt gone_at = GoneAtOf(record);
  const size_t bytes = NoteSaved(record, is_live, bytes_.size());
  EraseMisnamed(record);
  Put(record, is_live);
  MoveExpiry(record, gone_at);  // after the record, so that the entry takes little memory
  GiveBackLarge(bytes_);        // the copies for other nodes are yet to be made
  return bytes;
}

// Encodes the record into `bytes_`. A store of release 0.4 gets no plain record while it could
// still go back.
void RecordStore::Encode(const StoredRecord& record) {
  ActorTable& actors = vnodes_.ActorsOf(record.partition());
  if (!record.packed.empty())
    return EncodeStored(record.store_key, record.container, record.packed, actors, bytes_);
  if (are_members_exact_ && (has_new_formats_ || was_begun_empty_) &&
      (record.plain ? EncodePlain(record.store_key, *record.plain, actors, bytes_)
                    : EncodePlain(record.store_key, record.container, actors, bytes_)))
    return NoteNewFormat();
  if (record.plain) return EncodeStored(record.store_key, *record.plain, actors, bytes_);
  EncodeStored(record.store_key, record.container, actors, bytes_,
               record.base ? &*record.base : nullptr);
}

// The first splice gives the record the form that later ones need (spliced_record.h).
void RecordStore::SaveSpliced(StoredRecord& record, std::span<const storage::Splice> splices,
                              int64_t now_ms) {
  Container& container = record.container;
  DropExpired(container, now_ms);
  if (container.IsDeleted()) return void(Save(record, now_ms));
  TellWatcher(record.store_key);
  if (trees_.Follows(record.partition())) NoteChange(record, DigestNow(record));
  const std::string_view value = std::exchange(container.versions[0].bytes, {});
  std::string& head = edited_;
  EncodeStored(record.store_key, container, vnodes_.ActorsOf(record.partition()), head);
  const std::string_view stored = engine_->Get(Keyspace::kData, record.store_key).value_or("");
  if (const auto before = PeekIsSpliced(stored) ? SplicedRecord::Split(stored) : std::nullopt) {
    const storage::Splicing splicing = SplicingOf(*before, splices, head, bytes_);
    open_keys_.BeforeChange(*engine_, record.store_key, &splicing);
    engine_->Splice(Keyspace::kData, record.store_key, splicing);
    NoteSaved(record, /*is_live=*/true, splicing.SizeAfter());
  } else {
    open_keys_.BeforeChange(*engine_, record.store_key);
    EncodeSpliced(value, splices, head, bytes_);
    engine_->Edit(Keyspace::kData, record.store_key, bytes_);
    NoteSaved(record, /*is_live=*/true, bytes_.size());
  }
  MoveExpiry(record, GoneAtOf(record));
}

// Updates what depends on a record that is written, but for its expiry, and returns the same as
// Save. It reads the names of items, so it comes before the write ends their validity.
size_t RecordStore::NoteSaved(StoredRecord& record, bool is_live, size_t record_bytes) {
  const Partition partition = record.partition();
  const bool is_packed = !record.packed.empty();
  vnodes_.NoteActors(partition);
  const ExpireAt fields_due = FieldsDueOf(record);
  MoveFieldsDue(record, fields_due);
  record.fields_due = fields_due;
  const bool counted = is_live && IsKeyOfClients(record);
  if (record.is_block_record()) block_records_.Note(record.key(), is_live);
  if (record.plain ? !is_live
      : is_packed  ? HasResetEntry(record.container.element_counters)
                   : Tombstones::HasAny(record.container))
    tombstones_.Note(partition, record.store_key);
  losses_.OnReplaced(partition, record.store_key);
  const size_t bytes = record.store_key.size() + record_bytes;

  CountBytes(partition, record.bytes, record.is_tombstone, -1);
  CountBytes(partition, bytes, !is_live, 1);
  counts_due_ |= !is_live || record.is_block_record();
  if (counted && !record.counted) ++CountsToChange(record.database()).keys;
  if (!counted && record.counted) Decrement(CountsToChange(record.database()).keys);
  return bytes;
}

void RecordStore::CountBytes(Partition partition, size_t bytes, bool is_tombstone, int64_t sign) {
  volume_.all += sign * static_cast<int64_t>(bytes);
  if (bytes != 0 && (is_tombstone || !ownership_.Owns(partition)))
    volume_.for_others += sign * static_cast<int64_t>(bytes + kEntryOverhead);
}

// Writes `bytes_` to the engine, either whole or as an edit, which logs only the changed bytes. A
// short record is written whole, because finding its changed bytes costs more than logging it. Most
// writes replace a string entirely, so only a long string or a HyperLogLog is edited.
void RecordStore::Put(const StoredRecord& record, bool is_live) {
  constexpr size_t kEditedCollection = 256;
  constexpr size_t kEditedString = 4096;
  const bool has_string =
      record.plain ? record.plain->version.has_value() : !record.container.versions.empty();
  constexpr size_t kEditedHyperLogLog = 192;
  // The most bytes that come before the value in a record with one version.
  constexpr size_t kBeforeValue = 64;
  const bool is_hyperloglog = has_string && record.bytes >= kEditedHyperLogLog &&
                              std::string_view(bytes_).substr(0, kBeforeValue).contains("HYLL");
  const bool is_clearing = record.container.paging && !has_string;
  const bool is_bookkeeping = record.is_block_record() && IsBookkeeping(record.key());
  if (!is_live || is_clearing || is_restoring_ ||
      is_bookkeeping) {  // stored even if the disk is full
    engine_->PutRemains(Keyspace::kData, record.store_key, bytes_);
  } else if (record.is_page() || is_hyperloglog ||
             (record.bytes >= (has_string ? kEditedString : kEditedCollection) &&
              !record.has_lost_all_items)) {
    // PutEdited knows only of unchanged items, so it would log a record of counters whole.
    const bool is_mostly_items =
        record.is_edited() && 2 * record.packed.bytes.size() > bytes_.size();
    is_mostly_items ? PutEdited(record) : engine_->Edit(Keyspace::kData, record.store_key, bytes_);
  } else {
    engine_->Put(Keyspace::kData, record.store_key, bytes_);
  }
}

// Writes `bytes_`, and tells the engine which byte ranges EditItems has not changed. The packed
// items are the last part of a record before the checksum, so their offset follows from the sizes.
void RecordStore::PutEdited(const StoredRecord& record) {
  const size_t from =
      record.bytes - record.store_key.size() - kChecksumBytes - record.items_bytes_before;
  const size_t to = bytes_.size() - kChecksumBytes - record.packed.bytes.size();
  UnchangedItems unchanged;
  for (const storage::Unchanged& items : record.unchanged)
    unchanged.push_back({from + items.from, to + items.to, items.bytes});
  engine_->EditAround(Keyspace::kData, record.store_key, bytes_,
                      {unchanged.data(), unchanged.size()});
}

void RecordStore::Erase(const StoredRecord& record) {
  if (record.state == StoredRecord::State::kAbsent) return;
  TellWatcher(record.store_key);
  open_keys_.BeforeChange(*engine_, record.store_key);
  NoteChange(record, 0);
  MoveExpiry(record, kNoExpiry);
  MoveFieldsDue(record, kNoExpiry);
  EraseMisnamed(record);
  engine_->Delete(Keyspace::kData, record.store_key);
  if (record.is_block_record()) block_records_.Note(record.key(), /*is_live=*/false);
  losses_.OnReplaced(record.partition(), record.store_key);
  CountBytes(record.partition(), record.bytes, record.is_tombstone, -1);
  if (record.counted) Decrement(CountsToChange(record.database()).keys);
}

void RecordStore::EraseContext(std::string_view store_key, size_t bytes) {
  open_keys_.BeforeChange(*engine_, store_key);
  engine_->Delete(Keyspace::kData, store_key);
  CountBytes(PartitionOf(SlotIn(store_key)), bytes, /*is_tombstone=*/true, -1);
}

void RecordStore::NoteFormats(std::span<const Element> elements) {
  if (!has_new_formats_ && std::ranges::any_of(elements, HasNewFormat)) NoteNewFormat();
}

void RecordStore::NoteChange(const StoredRecord& record, RecordDigest after) {
  const Partition partition = record.partition();
  if (trees_.Follows(partition)) {
    trees_.Changed(partition, record.store_key, record.digest, after);
  }
}

// Moves the record's entry in the expiry index to the time `to`. The expiry of a damaged record is
// unknown, so its old entry stays until it is due. That entry may already have the time `to`, and
// then it must not be added and counted again.
void RecordStore::MoveExpiry(const StoredRecord& record, ExpireAt to) {
  if (record.gone_at == to) return;
  Counts& counts = CountsToChange(record.database());
  if (record.gone_at != kNoExpiry) {
    expiries_.Remove(record.gone_at, record.store_key);
    Decrement(counts.expires);
  }
  if (to == kNoExpiry) return;
  const bool is_known =
      record.state == StoredRecord::State::kDamaged && expiries_.Contains(to, record.store_key);
  if (is_known) return;
  expiries_.LookAgainFrom(to);
  expiries_.Add(to, record.store_key, is_restoring_);
  ++counts.expires;
}

void RecordStore::MoveFieldsDue(const StoredRecord& record, ExpireAt to) {
  if (record.fields_due == to) return;
  if (record.fields_due != kNoExpiry) field_expiries_.Remove(record.fields_due, record.store_key);
  if (to == kNoExpiry) return;
  field_expiries_.LookAgainFrom(to);
  field_expiries_.Add(to, record.store_key, is_restoring_);
}

int64_t RecordStore::ExpiredForAll(int64_t now_ms) const {
  if (ownership_.alone) return now_ms;
  return now_ms - 2 * HybridClock::kMaxOffsetMs - clock_lag_ms_;
}

// Expired values are dropped here and not left to the Reaper, because the Reaper may already have
// passed their time in the expiry index.
void RecordStore::DropExpired(Container& container, int64_t now_ms) const {
  const bool has_no_expiry =
      container.elements.empty() &&
      (container.versions.empty() || container.versions[0].expire_at == kNoExpiry);
  if (ownership_.alone || has_no_expiry || container.HoldsCollection()) return;
  // Drop an expiry that is left without items. Otherwise it would apply to the next collection that
  // is created under this key (docs/internals/versions.md: R12).
  const bool counts = container.counter.IsLive();
  EraseElements(container.elements, [&](const Element& each) { return !counts || !IsMark(each); });
  if (counts) return;
  if (IsExpired(GoneAt(container), ExpiredForAll(now_ms)) && !MayBeCounted(container))
    container.versions.clear();
}

// ---- whole databases

bool RecordStore::EraseDatabase(Database database, bool has_pages) {
  if (counts_[database] == Counts{} && !has_pages) return false;
  DatabaseCounts others = counts_;
  others[database] = {};
  if (others == DatabaseCounts{}) {
    EraseAll();
    return true;
  }
  if (watcher_ != nullptr) watcher_->BeforeFlush(database);
  trees_.DropAll();

  // Collect the slots first and delete afterwards, because a write invalidates the walk's cursor.
  std::vector<Slot> slots;
  DatabaseWalk walk(*engine_, database, DatabaseWalk::kUnbounded);
  walk.Seek(0);
  while (walk.AtKey()) {
    slots.push_back(SlotAt(walk.place()));
    walk.Seek(PlaceOf(slots.back() + 1, 0));
  }
  for (const Slot slot : slots) {
    engine_->DeleteRange(Keyspace::kData, StoreKeyPrefix(slot, database, 0),
                         StoreKeyPrefix(slot, database + 1, 0));
    if (!has_pages) continue;
    engine_->DeleteRange(Keyspace::kData, StoreKeyPrefix(slot, PagesOf(database), 0),
                         StoreKeyPrefix(slot, PagesOf(database) + 1, 0));
  }
  if (counts_[database].expires > 0) expiries_.RemoveDatabase(database);
  field_expiries_.RemoveDatabase(database);
  if (database == 0) block_records_.EraseAll();
  CountsToChange(database) = {};
  return false;
}

void RecordStore::EraseAll() {
  if (watcher_ != nullptr) watcher_->BeforeFlush(std::nullopt);
  engine_->DeleteRange(Keyspace::kData, {}, {});
  expiries_.RemoveAll();
  field_expiries_.RemoveAll();
  block_records_.EraseAll();
  trees_.DropAll();
  counts_ = {};
  counts_touched_ = true;
  volume_ = {};
}

// ---- the commit

// Counts that are due stay so until they are stored. So a full disk has to take them, or every turn
// fails.
void RecordStore::StageCounts() {
  if (!counts_due_ && (!counts_touched_ || counts_ == committed_counts_)) return;
  // A store counts as new until it has counts. New formats make the mark needless.
  if (was_begun_empty_ && !has_new_formats_ && !engine_->Get(Keyspace::kMeta, kBegunEmptyKey))
    engine_->PutRemains(Keyspace::kMeta, kBegunEmptyKey, "");
  EncodeCounts(counts_, bytes_, has_new_formats_ ? kCountsOfNewFormats : kCountsFormat);
  counts_due_ ? engine_->PutRemains(Keyspace::kMeta, kCountsKey, bytes_)
              : engine_->Put(Keyspace::kMeta, kCountsKey, bytes_);
}

void RecordStore::Settle(bool committed) {
  vnodes_.Settle(committed);
  trees_.Settle(committed);
  const bool touched = std::exchange(counts_touched_, false);
  if (committed) {
    if (touched) committed_counts_ = counts_;
    committed_volume_ = volume_;
    counts_due_ = false;
  } else {
    counts_ = committed_counts_;
    volume_ = committed_volume_;
    expiries_.LookAgainFrom(0);  // the entries that the failed batch had removed are back
    field_expiries_.LookAgainFrom(0);
    tombstones_.DistrustAll();
    block_records_.Load();
  }
  GiveBackLarge(bytes_);
  GiveBackLarge(edited_);
  store_keys_.Trim();
}

}  // namespace cartwheel::cluster
