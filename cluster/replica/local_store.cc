#include "cluster/replica/local_store.h"

#include <algorithm>

#include "cluster/record/container_codec.h"
#include "cluster/record/shown_value.h"
#include "cluster/record/store_key.h"
#include "cluster/replica/database_walk.h"
#include "cluster/replica/salvage.h"

namespace cartwheel::cluster {
namespace {

using storage::Keyspace;

// Of engine steps per key asked for in a scan, as Redis allows empty buckets per element.
constexpr size_t kScanStepsPerKey = 10;
// A page is one message between nodes.
constexpr size_t kMaxPageBytes = 1UL << 20;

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
      hints_(std::make_unique<Hints>(engine)),
      promises_(std::make_unique<Promises>(engine)),
      pages_(std::make_unique<PageStore>(*records_, *hints_, options.actor_seed << 1 | 1)),
      page_work_(std::make_unique<PageWork>(*pages_)),
      evictor_(*pages_),
      reaper_(*pages_),
      reader_(*pages_),
      items_(*pages_),
      runs_(engine, options.start, options.always_durable) {
  if (options.may_have_lost_writes || !damage_.empty()) Salvage(*pages_);
  const bool lost = options.may_have_lost_writes || (is_new && !ownership().alone);
  if (options.may_have_lost_writes && !ownership().alone) {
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

void LocalStore::Load(const KeyRef& ref) {
  EncodeStoreKey(ref, record_.store_key);
  records_->LoadPacked(record_);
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

void LocalStore::PrefetchPages(const std::function<std::string_view(size_t, Type)>& item_of) {
  boost::container::small_vector<std::pair<const LargeCollection*, ItemPlace>, 16> items;
  for (size_t i = 0; i < prefetched_views_.size(); ++i) {
    const LargeCollection* const large = pages_->open().Find(prefetched_views_[i]);
    if (large == nullptr || large->type <= Type::kList) continue;
    const std::string_view item = item_of(i, large->type);
    if (item.empty()) continue;
    large->directory.Prefetch(items.emplace_back(large, ItemPlaceOf(large->type, item)).second);
  }
  prefetched_views_.clear();
  for (const auto& [large, place] : items) {
    std::string& store_key = prefetched_keys_[prefetched_views_.size()];
    EncodePageKey(large->store_key, large->directory.At(place).range, store_key);
    prefetched_views_.emplace_back(store_key);
  }
  if (!items.empty()) engine().Prefetch(Keyspace::kData, prefetched_views_);
}

std::expected<const Container*, ContainerFault> LocalStore::ReadContainer(const KeyRef& ref) {
  Load(ref);
  records_->Unpack(record_);
  if (record_.state == StoredRecord::State::kDamaged) return std::unexpected(record_.fault);
  return &record_.container;
}

size_t LocalStore::RecordBytes(const KeyRef& ref) {
  EncodeStoreKey(ref, record_.store_key);
  const auto record = engine().Get(Keyspace::kData, record_.store_key);
  return record ? record->size() : 0;
}

// ---- whole databases

void LocalStore::Flush(Database database) {
  const bool is_all = records_->EraseDatabase(database, pages_->has_any());
  pages_->ForgetDatabase(is_all ? std::nullopt : std::optional(database));
  if (is_all) hints_->Clear();
}

void LocalStore::FlushAll() {
  records_->EraseAll();
  pages_->ForgetDatabase(std::nullopt);
  hints_->Clear();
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
  synced_ = std::exchange(syncs_next_commit_, false) && committed.has_value();
  records_->Settle(committed.has_value());
  pages_->OnCommit(committed.has_value());
  hints_->Settle(committed.has_value());
  texts_.clear();
  items_.OnCommit();
  GiveBackLarge(delta_);
  if (committed) {
    ownership_due_ = false;
    runs_.Committed();
    promises_->Committed();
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
