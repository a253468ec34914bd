#include "cluster/replica/replica.h"

#include <algorithm>
#include <utility>

#include "cluster/record/chunked_value.h"
#include "cluster/record/container_codec.h"
#include "cluster/record/shown_value.h"
#include "cluster/record/store_key.h"
#include "cluster/replica/database_walk.h"
#include "cluster/replica/key_writer.h"
#include "cluster/replica/paged_collection.h"
#include "cluster/replica/salvage.h"
#include "storage/check.h"
#include "storage/keyed_hash.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {
namespace {

using storage::Keyspace;

// List may take so many steps in the engine for each key that is asked for. Redis's SCAN limits the
// empty buckets that it visits in the same way.
constexpr size_t kScanStepsPerKey = 10;
// Limits the bytes of the keys in a KeyPage, because a KeyPage is sent as one message to a node.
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
      clock_(std::make_unique<HybridClock>()),
      incarnations_(std::make_unique<ActorRenewal>(*pages_, *promises_, options.start,
                                                   options.always_durable)),
      foreign_(std::make_unique<ForeignRecords>(*pages_, *hints_)),
      merger_(std::make_unique<CopyMerger>(*page_work_, *pages_, *incarnations_, *foreign_,
                                           *promises_, *clock_)),
      prefetcher_(std::make_unique<Prefetcher>(*pages_)),
      evictor_(*pages_),
      reaper_(*pages_),
      field_reaper_(*records_),
      reader_(*pages_),
      items_(*pages_) {
  if (is_new) records_->NoteIsNew();
  if (!counts) damage_.emplace_back("the counts of keys: the records were counted anew");
  if (options.may_have_lost_writes || !damage_.empty()) Salvage(*pages_);
  incarnations_->Begin(options.may_have_lost_writes, is_new);
  for (const Partition partition : promises_->Load()) {
    damage_.push_back("partition " + std::to_string(partition) + ": the term that it promised");
    vnodes().Rotate(partition);
  }
  // Release 0.3 lists under the key "doubts" the decisions whose outcome it does not know. They
  // have no before-images and cannot be undone, so they count as made, and the list is dropped.
  if (engine.Get(Keyspace::kMeta, "doubts")) engine.Delete(Keyspace::kMeta, "doubts");
  for (Partition partition = 0; partition < kPartitions; ++partition)
    records_->NoteEarlierRecords(partition);
  incarnations_->TakeOwnership(options.ownership, is_new, damage_);
}

Replica::Replica(Replica&& other) noexcept = default;
Replica& Replica::operator=(Replica&& other) noexcept = default;

Replica::~Replica() = default;

std::expected<Replica, storage::Error> Replica::Open(storage::Engine& engine,
                                                     const Options& options) {
  const auto stored = engine.Get(Keyspace::kMeta, kCountsKey);
  if (!stored) {
    if (!HasRecords(engine)) return Replica(engine, DatabaseCounts{}, options, true);
    // The store has records but no counts. If it has no stored ownership either, the records may
    // belong to another program, so the store is refused.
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

void Replica::LoadCheaply(const KeyRef& ref, StoredRecord& record) {
  records_->Name(record, ref);
  records_->LoadCheaply(record);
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
  auto value = record.plain ? ShownValue(*record.plain, now_ms, text_)
                            : ShownValue(record.container, now_ms, text_);
  if (value && value->bytes.data() == text_.data()) value->bytes = texts_.emplace_back(text_);
  if (record.container.paging && value && value->type == Type::kBloom) [[unlikely]]
    UniteWithChunks(record, now_ms, *value);
  return value;
}

// A plain filter would hide the items that another node has added to one in chunks.
void Replica::UniteWithChunks(const StoredRecord& root, int64_t now_ms, Value& filter) {
  if (root.container.paging->type != Type::kChunkedFilter || pages_->IsSwept(root.store_key) ||
      IsExpired(ExpiryOfCollection(root.container), now_ms))
    return;
  PagedCollection chunks(*pages_, *page_work_, pages_->Open(root));
  filter.bytes = texts_.emplace_back(UniteFilters(std::string(filter.bytes), WholeBytesOf(chunks)));
}

Replica::Shown Replica::Load(const KeyRef& ref, int64_t now_ms, Loaded& out, Items items) {
  LoadCheaply(ref, out.record);
  if (items == Items::kUnpacked) records_->Unpack(out.record);
  return out.shown = Look(out, now_ms);
}

std::expected<const Container*, ContainerFault> Replica::LoadContainer(const KeyRef& ref,
                                                                       Loaded& out) {
  StoredRecord& record = out.record;
  LoadCheaply(ref, record);
  records_->Unpack(record);
  if (record.state == StoredRecord::State::kDamaged) return std::unexpected(record.fault);
  return &out.container();
}

size_t Replica::RecordBytes(const KeyRef& ref) {
  const auto record = engine().Get(Keyspace::kData, StoreKeyOf(ref));
  return record ? record->size() : 0;
}

// A write gives the record a new dot. But it need not change the root of a large collection, and a
// deletion may be forgotten. The partition's last receipt stands for such keys.
uint64_t Replica::VersionOf(const KeyRef& ref) {
  const auto record = engine().Get(Keyspace::kData, StoreKeyOf(ref));
  const bool shows_writes = record && (!pages().has_any() || pages().Find(ref) == nullptr);
  const std::string_view bytes = record ? *record : StoreKeyOf(ref);
  return storage::KeyedHash(bytes) +
         (shows_writes ? 0 : vnodes().LastReceiptOf(PartitionOfKey(ref.key)));
}

bool Replica::IsDamaged(const KeyRef& ref) {
  const auto found = records_->Find(StoreKeyOf(ref));
  if (!found) return found.error() == StoredRecord::State::kDamaged;
  if (found->is_sound) return false;
  LoadCheaply(ref, loaded_.record);
  return loaded_.record.state == StoredRecord::State::kDamaged;
}

bool Replica::MayExpire(const KeyRef& ref) {
  const auto record = engine().Get(Keyspace::kData, StoreKeyOf(ref));
  return record && PeekMayBeHidden(*record);
}

bool Replica::IsDue(const KeyRef& ref, int64_t now_ms) {
  if (records_->counts()[ref.database].expires == 0 || !MayExpire(ref)) return false;
  LoadCheaply(ref, loaded_.record);
  return loaded_.IsDue(now_ms);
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

// ---- writing

// Whether the write has to decode the items that the key has.
bool Replica::NeedsItems(const Change& change, const WriteOptions& options) const {
  using Kind = Change::Kind;
  if (options.seen != nullptr) return true;
  // In a cut, a write retracts the fields that it replaces, or hides them.
  if (change.replaces_all()) return options.rivals == Rivals::kUnheard;
  const bool is_of_few = change.kind() == Kind::kExpire || (change.kind() == Kind::kElements &&
                                                            ItemWriter::IsOfFew(change.elements()));
  return !is_of_few || !(is_alone() || options.may_be_in_place);
}

void Replica::Write(const KeyRef& ref, std::span<const Change> changes, const WriteOptions& options,
                    Loaded& buffer, Effect& out) {
  using Kind = Change::Kind;
  StoredRecord& record = buffer.record;
  storage::Check(!options.may_be_in_place || changes.size() == 1, "a delta is of one change");
  KeyWriter writer(*pages_, items_, *clock_, record, options, out);
  bool is_loaded = options.is_loaded;
  for (const Change& change : changes) {
    const Kind kind = change.kind();
    if (kind == Kind::kNone) continue;
    const bool is_as_read = std::exchange(is_loaded, false);
    if (!is_as_read) LoadCheaply(ref, record);
    const bool was_packed = !record.packed.empty();
    if (NeedsItems(change, options)) records_->Unpack(record);
    records_->PrepareToChange(record);
    // The items may have turned out to be damaged.
    if (!is_as_read || (was_packed && record.packed.empty()))
      buffer.shown = Look(buffer, options.now_ms);
    const Shown& shown = buffer.shown;
    if (buffer.siblings.size() > 1 &&
        (kind == Kind::kPut || kind == Kind::kSplice || kind == Kind::kDelete))
      out.replaced = buffer.siblings;
    const bool is_unseen =
        kind == Kind::kExpire || (kind == Kind::kElements && change.elements().is_unseen());
    if (IsExpired(record.gone_at, options.now_ms) && record.counted && !is_unseen &&
        !reaper_.HasTold(ref, record.gone_at))
      records_->feed().Note(ref, Cause::kExpiredAtWrite);
    if (kind != Kind::kDelete) evictor_.NoteWrite(record, options.now_ms);
    const Value* const value = shown && *shown ? &**shown : nullptr;
    writer.Make(change, {.type = value != nullptr ? std::optional(value->type) : std::nullopt,
                         .value = value,
                         .is_damaged = !shown,
                         .is_as_read = is_as_read});
  }
  if (out.is_visible) records_->feed().Note(ref, Cause::kWrite, {out.dots.data(), out.dots.size()});
}

// A node without peers needs no promise from other nodes, so it begins a new term by itself when it
// has none with numbers left.
DecisionNumber Replica::TokenFor(const KeyRef& ref, Decision decision, int64_t now_ms) {
  if (IsPlanted(Mutation::kTakesTokensFromClock)) return clock_->Next(now_ms).bits;
  if (!is_alone()) return decision.number;
  const Partition partition = PartitionOfKey(ref.key);
  const Term last = promises_->drawn(partition);
  const bool goes_on = last != kNoTerm && promises_->HasNumbersLeft(partition, last);
  return promises_->Draw(partition,
                         goes_on ? last : TermAfter(promises_->promised(partition), now_ms));
}

const Container* Replica::LoadIfDecided(const KeyRef& ref, Partition partition, Loaded& out) {
  if (promises_->promised(partition) == kNoTerm || !is_in_home_) return nullptr;
  const auto stored = engine().Get(Keyspace::kData, StoreKeyOf(ref));
  if (!stored || !PeekMayBeDecided(*stored, records_->ActorsOf(partition))) return nullptr;
  LoadCheaply(ref, out.record);
  if (out.packed() != nullptr && out.packed()->type() == Type::kChunkedString)
    records_->Unpack(out.record);
  return out.packed() == nullptr && out.container().IsDecided() ? &out.container() : nullptr;
}

// ---- whole databases

void Replica::Flush(Database database) {
  page_work_->CancelHolds([database](const KeyRef& ref) { return ref.database == database; });
  const bool is_all = records_->EraseDatabase(database, pages_->has_any());
  pages_->ForgetDatabase(is_all ? std::nullopt : std::optional(database));
  if (is_all) hints_->Clear();
  records_->feed().Note({database, {}}, Cause::kDatabaseFlushed);
}

void Replica::FlushAll() {
  page_work_->CancelHolds([](const KeyRef&) { return true; });
  records_->EraseAll();
  pages_->ForgetDatabase(std::nullopt);
  hints_->Clear();
  records_->feed().Note({}, Cause::kAllFlushed);
}

// ---- listing

// Whether a listing shows the key. A damaged record is listed, so that a user can find and delete
// it. The record is decoded only if a quick look says that it may be deleted or expired.
bool Replica::IsListed(const DatabaseWalk& walk, int64_t now_ms) {
  if (IsBlockRecord(walk.key())) return false;
  if (!PeekMayBeHidden(walk.record())) return true;
  const ActorTable& actors = records_->ActorsOf(PartitionOf(SlotAt(walk.place())));
  loaded_.record.plain.reset();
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
    // Stop only between two positions, because a cursor cannot point between keys that share one.
    // Each call finishes at least one position, so that the listing always advances.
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
  foreign_->BeforeCommit();
  pages_->Stage();
  promises_->Stage();
  records_->StageCounts();
  const bool mark_run = incarnations_->Stage();
  vnodes().Stage();
  auto committed = engine().Commit();
  const bool was_synced = std::exchange(syncs_next_commit_, false);
  records_->Settle(committed.has_value());
  pages_->OnCommit(committed.has_value());
  hints_->Settle(committed.has_value());
  texts_.clear();
  items_.OnCommit();
  merger_->OnCommit();
  if (committed) {
    incarnations_->Committed();
    promises_->Committed();
  }
  if (committed && mark_run) {
    committed = engine().Sync();
    if (committed) incarnations_->runs().Marked();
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
  if (!incarnations_->runs().StageEnd()) return {};
  if (auto committed = engine().Commit(); !committed) return committed;
  return engine().Sync();
}

}  // namespace cartwheel::cluster
