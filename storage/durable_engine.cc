#include "storage/durable_engine.h"

#include <algorithm>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

#include "storage/check.h"
#include "storage/durable_engine_class.h"
#include "storage/durable_snapshot.h"
#include "storage/mutation.h"
#include "storage/patch.h"
#include "storage/posix_disk.h"

namespace cartwheel::storage {
namespace {

// A transaction of the base store holds a page for each of its keys at worst: 1/16 of the memory.
constexpr uint64_t kMemoryPerTransactionKey = 16ULL * 4096;
constexpr uint64_t kMinTransactionKeys = 2048;
constexpr uint64_t kMaxTransactionKeys = 16384;  // LMDB inserts each page into a sorted array

// What a read maps of the base store's file counts as memory in use, though the system can have it
// back at any time: so it is let go of when it is this share. The engine asks for its size as often
// as if each read mapped kMappedPerRead.
constexpr uint64_t kMappedPerRead = 256 << 10;
// Large values lie in large units of the page cache, so their size counts too.
constexpr uint64_t kMappedPerValueByte = 16;
constexpr uint64_t kMappedShare = 64;
constexpr uint64_t kMappedShareInTurn = 16;
constexpr uint64_t kMostMappedWhenIdle = 16 << 20;
// Less would cost more time in mapping again than the memory is worth.
constexpr uint64_t kLeastMapped = 4 << 20;

// From this share of Settings::storage_bytes on flushes pack what lies loosely.
constexpr uint64_t kPackedFromShare = 3;
constexpr uint64_t kWholeShare = 4;

constexpr int64_t kSyncIntervalMs = 1000;
// A sync that takes longer makes writes wait, as Redis does: else a slow disk would leave more than
// a second or two to a power loss.
constexpr int64_t kSlowSyncMs = 2000;
constexpr int64_t kFlushRetryMs = 1000;
constexpr int64_t kReserveRetryMs = 1000;

// What the log has is to go to the data file, and takes room there before it gives back its own; up
// to twice as much, as pages may be half full. So the log never grows to more than a quarter of
// what the disk still has, or nobody could make room any more by deleting. Shorter logs are not
// worth a flush.
constexpr uint64_t kLogShareOfRoom = 4;
constexpr uint64_t kLeastLogOnFullDisk = 256 << 10;
constexpr int64_t kLookAtDiskMs = 1000;

// When the log grows by no more in that time, what waits for a flush is flushed: it would take
// memory and a part of the next start for nothing. Deletions above all, which are all that is left
// of what they deleted.
constexpr int64_t kQuietMs = 10'000;
constexpr uint64_t kQuietLogBytes = 64 << 10;
constexpr uint64_t kLeastQuietFlush = 4 << 20;

}  // namespace

DurableEngine::DurableEngine(DurableParts parts, const DurableOptions& options,
                             std::unique_ptr<Disk> owned_disk)
    : options_(options),
      settings_(options.settings),
      owned_disk_(std::move(owned_disk)),
      disk_(*parts.disk),
      base_(std::move(parts.base)),
      reserve_(disk_, options.reserve_bytes),
      reader_(base_->NewReader(failed_read_)),
      syncer_(std::move(parts.syncer)),
      flusher_(disk_, *base_, std::move(parts.flusher), options.stopwatch_us) {
  table_.SetLimit(settings_.memory_bytes);
}

// A clean stop leaves nothing to a power loss, whatever appendfsync says.
DurableEngine::~DurableEngine() {
  flusher_.Wait();
  syncer_.Wait();
  CollectSync();
  if (log_ != nullptr && !final_) std::ignore = log_->Sync();
}

// ---- the start

Result<void> DurableEngine::Recover() {
  const int64_t began = options_.stopwatch_us != nullptr ? options_.stopwatch_us() : 0;
  const LogPosition covered = base_->covered();
  last_seal_ = covered;
  {
    const auto cursor = reader_->NewCursor(Keyspace::kData);
    cursor->Seek({});
    table_.SetHoldsAll(!cursor->Valid() && !failed_read_);  // the log has everything
  }
  reader_->EndTurn();
  LogRecovery recovery;
  const uint64_t total = options_.on_replay ? std::max(EndOfSegments(disk_), covered) - covered : 0;
  auto log = Log::Open(
      disk_, covered,
      [&](LogPosition end, std::string_view payload) {
        if (options_.on_replay) options_.on_replay(end - covered, total);
        // The next start has to find the damage too, if this one ends before it has acted on it.
        return Replay(end, payload, recovery.damaged_bytes == 0 ? end : last_seal_);
      },
      recovery);
  if (!log) return std::unexpected(log.error());
  log_ = *std::move(log);
  // A crash between a flush and the removal of what it covered leaves these.
  const std::vector<std::string> left = log_->Covered(covered);
  for (const std::string& name : left) {
    if (auto removed = disk_.Remove(name); !removed) return removed;
  }
  log_->Forget(covered);
  reserve_.Make();
  if (reserve_.refusal()) log_->SecureRoom(reserve_.log_bytes());
  state_.replayed_batches = recovery.batches;
  state_.replayed_bytes = recovery.bytes;
  state_.torn_bytes = recovery.torn_bytes;
  state_.damaged_bytes = recovery.damaged_bytes;
  state_.damage = std::move(recovery.damage);
  if (options_.stopwatch_us != nullptr) state_.replay_us = options_.stopwatch_us() - began;
  return {};
}

// A log larger than the memory is flushed piece by piece while it is read. Such a flush covers the
// log up to `covers`.
Result<void> DurableEngine::Replay(LogPosition end, std::string_view payload, LogPosition covers) {
  const bool had_failed = failed_read_.has_value();
  while (const auto operation = TakeOperation(payload)) {
    switch (operation->kind) {
      case LogOperation::Kind::kPut:
        table_.Restore(operation->keyspace, operation->key, operation->value);
        break;
      case LogOperation::Kind::kEdit: ReplayEdit(*operation); break;
      case LogOperation::Kind::kSplice: ReplaySplice(*operation); break;
      case LogOperation::Kind::kDelete: table_.Delete(operation->keyspace, operation->key); break;
      case LogOperation::Kind::kDeleteRange:
        table_.DeleteRange(operation->keyspace, operation->key, operation->value);
        break;
    }
  }
  if (!payload.empty()) return UnknownOperation(end);
  if (failed_read_ && !had_failed) return std::unexpected(*failed_read_);
  table_.Accept();
  const uint64_t limit = settings_.memory_bytes / kFlushShare;
  if (limit == 0 || table_.dirty_bytes() < limit) return {};
  auto flushed = FlushAndWait(covers);
  while (flushed && table_.Reclaim(kReclaimPerTick)) {
  }
  return flushed;
}

// A patch of another value is passed over. Either a flush that was cut short has stored a later
// value, or the log is damaged, and the start says so.
void DurableEngine::ReplayEdit(const LogOperation& edit) {
  const auto before = Get(edit.keyspace, edit.key);
  std::string after;
  if (before && ApplyPatch(*before, edit.value, after))
    table_.Restore(edit.keyspace, edit.key, after);
  reader_->EndTurn();
}

// As ReplayEdit.
void DurableEngine::ReplaySplice(const LogOperation& splice) {
  const auto before = Get(splice.keyspace, splice.key);
  if (const auto splicing = before ? DecodeLoggedSplicing(*before, splice.value) : std::nullopt) {
    if (!table_.WrittenSinceSeal(splice.keyspace, splice.key))
      table_.Restore(splice.keyspace, splice.key, *before);
    table_.Splice(splice.keyspace, splice.key, *splicing);
  }
  reader_->EndTurn();
}

// ---- a turn

std::optional<std::string_view> DurableEngine::Get(Keyspace keyspace, std::string_view key) {
  return Find(keyspace, key, nullptr).transform([](const Found& found) { return found.value; });
}

std::optional<Engine::Found> DurableEngine::Find(Keyspace keyspace, std::string_view key,
                                                 Neighbours* neighbours) {
  const MemoryTable::Found found = table_.Find(keyspace, key);
  if (found.state == MemoryTable::State::kValue) [[likely]]
    return Found{found.value, found.is_sound};
  if (found.state == MemoryTable::State::kDeleted) return std::nullopt;
  CountBaseRead();
  const auto value = neighbours == nullptr ? reader_->Get(keyspace, key)
                                           : reader_->Search(keyspace, key, *neighbours);
  if (!value) return std::nullopt;
  maybe_mapped_ += value->size() * kMappedPerValueByte;
  table_.Cache(keyspace, key, *value);
  return Found{*value};
}

std::unique_ptr<Cursor> DurableEngine::NewCursor(Keyspace keyspace) {
  CountBaseRead();
  std::unique_ptr<Cursor> cursor = reader_->NewCursor(keyspace);
  for (const Generation* generation : table_.Unflushed()) {
    cursor = generation->Over(keyspace, std::move(cursor), &generation->layer(keyspace).gaps());
  }
  const Generation& active = table_.active();
  return active.Over(keyspace, std::move(cursor), &active.layer(keyspace).gaps());
}

void DurableEngine::Put(Keyspace keyspace, std::string_view key, std::string_view value) {
  Check(!key.empty(), "a key has at least one byte");
  batch_.Put(keyspace, key, table_.Put(keyspace, key, value));
  ++writes_;
}

void DurableEngine::Insert(Keyspace keyspace, std::string_view key, std::string_view value) {
  Check(!key.empty(), "a key has at least one byte");
  batch_.Put(keyspace, key, table_.Put(keyspace, key, value, /*is_absent=*/true));
  ++writes_;
}

void DurableEngine::Edit(Keyspace keyspace, std::string_view key, std::string_view value) {
  PutAsPatch(keyspace, key, value, std::nullopt);
}

void DurableEngine::EditAround(Keyspace keyspace, std::string_view key, std::string_view value,
                               std::span<const Unchanged> unchanged) {
  PutAsPatch(keyspace, key, value, unchanged);
}

// The first splice after a seal copies and logs the whole value, as the next flush has to write it
// anyway. So a flush reads no entry that changes, and a replay finds the value in the log.
void DurableEngine::Splice(Keyspace keyspace, std::string_view key, const Splicing& splicing) {
  auto before = table_.WrittenSinceSeal(keyspace, key);
  if (!before) {
    before = Get(keyspace, key);
    Check(before || failed_read_, "only a value that is there is spliced");
    if (!before) return;
    Put(keyspace, key, *before);
    before = table_.WrittenSinceSeal(keyspace, key);
  }
  batch_.CopyIfReferredTo(*before);
  patch_.clear();
  AppendLoggedSplicing(*before, splicing, patch_);
  batch_.Splice(keyspace, key, patch_);
  table_.Splice(keyspace, key, splicing);
  ++writes_;
  if (patch_.capacity() > LogBatch::kLargeValueBytes) std::string().swap(patch_);
}

// Only a value that the log has since the last seal is patched, so a replay rarely reads the base.
void DurableEngine::PutAsPatch(Keyspace keyspace, std::string_view key, std::string_view value,
                               std::optional<std::span<const Unchanged>> unchanged) {
  Check(!key.empty(), "a key has at least one byte");
  const std::string_view stored = table_.Put(keyspace, key, value);
  ++writes_;
  const auto before = table_.ReplacedSinceSeal();
  if (before && (unchanged ? MakePatch(*before, stored, *unchanged, patch_)
                           : MakePatch(*before, stored, patch_))) {
    batch_.Edit(keyspace, key, patch_);
    edited_bytes_ += stored.size();
  } else {
    batch_.Put(keyspace, key, stored);
  }
  if (patch_.capacity() > LogBatch::kLargeValueBytes) std::string().swap(patch_);
}

void DurableEngine::PutRemains(Keyspace keyspace, std::string_view key, std::string_view value) {
  Check(!key.empty(), "a key has at least one byte");
  batch_.Put(keyspace, key, table_.Put(keyspace, key, value), /*remains=*/true);
  ++writes_;
}

void DurableEngine::Delete(Keyspace keyspace, std::string_view key) {
  if (key.empty()) return;
  table_.Delete(keyspace, key);
  batch_.Delete(keyspace, key);
  ++writes_;
}

void DurableEngine::DeleteRange(Keyspace keyspace, std::string_view begin, std::string_view end) {
  if (IsEmptyRange(begin, end)) return;
  table_.DeleteRange(keyspace, begin, end);
  batch_.DeleteRange(keyspace, begin, end);
  ++writes_;
  // What a whole keyspace held is given back by a flush; do not wait for one to become due.
  if (begin.empty() && end.empty()) flush_wanted_ = true;
}

Result<void> DurableEngine::Commit() {
  reader_->EndTurn();
  Result<void> committed;
  if (!batch_.empty() || failed_read_) {
    committed = CommitBatch();
    if (committed) {
      table_.Accept();
    } else {
      table_.Undo();
      table_.ForgetGaps();  // a read that failed has perhaps found keys missing
    }
    batch_.Clear();
    syncs_next_commit_ = false;
    failed_read_.reset();
  } else if (std::exchange(syncs_next_commit_, false)) {
    committed = Sync();  // of what somebody wants to be sure of, there may be nothing new
  }
  Advance(kReclaimPerTurn + kReclaimPerWrite * std::exchange(writes_, 0));
  return committed;
}

Result<void> DurableEngine::Sync() {
  if (final_) return std::unexpected(*final_);
  return SyncNow();
}

Result<void> DurableEngine::CommitBatch() {
  if (failed_read_) {
    failed_read_->of_read = true;
    return std::unexpected(*failed_read_);
  }
  if (final_) return std::unexpected(*final_);
  if (IsTooDirty(batch_.only_frees())) return std::unexpected(*flush_error_);
  if (!log_->FitsBeforeRoom(batch_)) WaitForSync();
  auto appended = AppendBatch();
  const bool syncs = (settings_.durability == Durability::kAlways || syncs_next_commit_) &&
                     !IsPlanted(Mutation::kAnswersBeforeSync);
  if (appended && syncs) appended = SyncNow();
  if (!appended && appended.error().kind != Error::Kind::kNoSpace) final_ = appended.error();
  return appended;
}

// After a flush that failed. Writes that wait for one that cannot go on would wait for ever; and
// the log must not take what little room there is: the next one needs it, or nobody could make any.
bool DurableEngine::IsTooDirty(bool only_frees) const {
  if (!flush_error_) return false;
  if (!only_frees && disk_.FreeBytes() / 2 < log_->bytes()) return true;
  const uint64_t memory = settings_.memory_bytes;
  const uint64_t most = only_frees ? memory - memory / kDeletionsShare : memory / kWaitShare;
  return memory != 0 && table_.dirty_bytes() > most;
}

// A flush gives back the room of the log, and that of what was deleted. So a write that finds no
// room asks for one, unless one is under way: the reserve is made again between two flushes.
Result<void> DurableEngine::AppendBatch() {
  const bool only_frees = batch_.only_frees();
  if (only_frees && full_) ReleaseReserve(*full_);
  if (!only_frees && reserve_.refusal()) {
    flush_wanted_ |= !flusher_.running();
    const bool may_borrow = FitsIntoFreePages() && disk_.FreeBytes() >= reserve_.lent_bytes();
    if (!may_borrow) return std::unexpected(*reserve_.refusal());
  }
  auto appended = log_->Append(batch_);
  if (!only_frees) full_.reset();
  if (appended || appended.error().kind != Error::Kind::kNoSpace) return appended;
  full_ = appended.error();
  flush_wanted_ |= !flusher_.running();
  if ((only_frees || FitsIntoFreePages()) && ReleaseReserve(*full_)) return log_->Append(batch_);
  if (reserve_.refusal()) log_->SecureRoom(reserve_.log_bytes());
  return appended;
}

// The data file never shrinks. After deletions the disk is still full, and writes can reach the
// free pages only through the log.
bool DurableEngine::FitsIntoFreePages() const {
  return !flush_error_ && table_.dirty_bytes() <= reserve_.lent_bytes() &&
         base_->free_bytes() >= Reserve::kBytes;
}

bool DurableEngine::ReleaseReserve(const Error& error) {
  if (!reserve_.Release(error)) return false;
  log_->SecureRoom(reserve_.log_bytes());
  flush_wanted_ = true;
  return true;
}

void DurableEngine::WaitForSync() {
  syncer_.Wait();
  CollectSync();
}

Result<void> DurableEngine::SyncNow() {
  if (!making_room_) WaitForSync();
  if (final_) return std::unexpected(*final_);
  auto synced = log_->Sync();
  ++state_.syncs;
  if (synced) return {};
  ++state_.sync_errors;
  // Its bytes may have reached the disk; nobody can tell, so the engine is done with writing.
  final_ = synced.error();
  return synced;
}

std::unique_ptr<Reader> DurableEngine::NewSnapshot() {
  table_.Seal(log_->end());
  return std::make_unique<DurableSnapshot>(table_, *base_, failed_read_, live_snapshots_);
}

// ---- settings and figures

void DurableEngine::Configure(const Settings& settings) {
  settings_ = settings;
  table_.SetLimit(settings.memory_bytes);
}

bool DurableEngine::IsFull() const {
  if (settings_.storage_bytes == 0) return false;
  return usage().bytes_in_use >= settings_.storage_bytes;
}

bool DurableEngine::HasRoom() {
  if (final_ || reserve_.refusal() || IsTooDirty(false)) return false;
  return !disk_.IsFull(log_->bytes(), Reserve::kBytes);
}

uint64_t DurableEngine::BytesLeftOnDisk() {
  return disk_.FreeBytes() + base_->free_bytes();
}

Usage DurableEngine::usage() const {
  return {.bytes_in_memory = table_.bytes() + batch_.bytes(),
          .bytes_on_disk = base_->bytes_on_disk() + log_->bytes(),
          .bytes_in_use = base_->bytes_on_disk() -
                          std::min(base_->free_bytes(), base_->bytes_on_disk()) + log_->bytes()};
}

Persistence DurableEngine::persistence() const {
  Persistence now = state_;
  now.has_log = true;
  now.log_bytes = log_->bytes();
  now.unsynced_bytes = log_->end() - log_->durable();
  now.dirty_bytes = table_.dirty_bytes();
  now.dirty_keys = table_.dirty_keys();
  now.changes_since_flush = table_.changes();
  now.data_changes_since_flush = table_.data_changes();
  now.flush_running = flusher_.running();
  if (now.flush_running) flusher_.TellProgress(now);
  now.sync_running = syncer_.running();
  return now;
}

// ---- between turns: syncs, flushes and memory

void DurableEngine::Tick(int64_t unix_ms, int64_t monotonic_ms) {
  unix_ms_ = unix_ms;
  now_ms_ = monotonic_ms;
  if (state_.last_flush_unix_ms == 0) state_.last_flush_unix_ms = unix_ms;
  // The layers of a flush took 16 bytes for each key.
  if (table_.TakeHasRetired() && options_.return_freed_memory != nullptr)
    options_.return_freed_memory();
  if (!table_.turn_open()) {
    reader_->EndTurn();
    Advance(kReclaimPerTick);
    table_.Tick(monotonic_ms);
  }
}

void DurableEngine::Advance(size_t effort) {
  if (syncer_.running()) CollectSync();
  if (flusher_.running()) CollectFlush();
  ForgetCovered();
  StartDueSync();
  if (log_->end() - quiet_from_ > kQuietLogBytes) {
    quiet_from_ = log_->end();
    quiet_since_ms_ = now_ms_;
  }
  LookAtDisk();
  if (FlushIsDue()) BeginFlush(log_->end());
  TendReserve();
  DecideWhetherWritesWait();
  ReleasePages(kMappedShare);
  table_.Reclaim(effort);
}

// In the midst of a turn only when a lot was read, since pages needed again are faults again. What
// was read stays readable.
void DurableEngine::CountBaseRead() {
  maybe_mapped_ += kMappedPerRead;
  ReleasePages(kMappedShareInTurn);
}

void DurableEngine::ReleasePages(uint64_t share) {
  const uint64_t limit = settings_.memory_bytes;
  uint64_t most = limit == 0 ? kMostMappedWhenIdle
                             : std::clamp(limit / share, kLeastMapped, kMostMappedWhenIdle);
  // Letting go is dear, above all when the same pages are read again: what nothing else needs may
  // stay mapped.
  most = std::max(most, (limit - std::min(limit, table_.bytes())) / 2);
  if (maybe_mapped_ < most) return;
  maybe_mapped_ = 0;
  if (base_->BytesMapped() >= most) base_->ReleasePages();
}

void DurableEngine::StartDueSync() {
  if (syncer_.running() || final_) return;
  if (settings_.durability == Durability::kAlways && log_->WantsRoom() && !reserve_.refusal()) {
    auto room = log_->BeginRoom();
    if (!room) return;
    making_room_ = true;
    return syncer_.Start(*std::move(room));
  }
  if (settings_.durability != Durability::kEverySecond || log_->durable() == log_->end()) return;
  if (IsPlanted(Mutation::kNeverSyncs)) return;
  if (now_ms_ - sync_began_ms_ < kSyncIntervalMs) return;
  sync_began_ms_ = now_ms_;
  syncer_.Start(log_->BeginSync());
}

void DurableEngine::CollectSync() {
  const auto outcome = syncer_.Collect();
  if (!outcome) return;
  log_->Synced(outcome->sync, outcome->result.has_value());
  if (!std::exchange(making_room_, false)) ++state_.syncs;
  if (outcome->result) return;
  const bool room_is_short =
      outcome->sync.makes_room() && outcome->result.error().kind == Error::Kind::kNoSpace;
  if (room_is_short) return;
  ++state_.sync_errors;
  if (!final_) final_ = outcome->result.error();
}

// Once a second, and when the log has grown by a good part of what it may.
void DurableEngine::LookAtDisk() {
  const uint64_t grown = log_->end() - looked_at_;
  if (now_ms_ - looked_ms_ < kLookAtDiskMs && grown < most_log_ / 4) return;
  looked_ms_ = now_ms_;
  looked_at_ = log_->end();
  most_log_ = std::max(disk_.FreeBytes() / kLogShareOfRoom, kLeastLogOnFullDisk);
}

bool DurableEngine::FlushIsDue() const {
  if (flusher_.running() || final_ || now_ms_ < flush_not_before_ms_) return false;
  if (table_.dirty_keys() == 0 && table_.changes() == 0) return false;
  const uint64_t limit = settings_.memory_bytes / kFlushShare;
  uint64_t log_bytes = settings_.checkpoint_log_bytes;
  if (settings_.log_grows_with_data)
    log_bytes = std::clamp<uint64_t>(table_.bytes() / 2, log_bytes, 4 * log_bytes);
  return flush_wanted_ || flush_error_ || edited_bytes_ / kEditedPerLogByte >= log_bytes ||
         log_->end() - last_seal_ >= std::min(log_bytes, most_log_) ||
         (limit != 0 && table_.dirty_bytes() >= limit) ||
         (settings_.checkpoint_interval_ms != 0 && IsTimeToFlush());
}

bool DurableEngine::IsTimeToFlush() const {
  const bool is_old =
      dirty_since_ms_ >= 0 && now_ms_ - dirty_since_ms_ >= settings_.checkpoint_interval_ms;
  const bool is_quiet = now_ms_ - quiet_since_ms_ >= kQuietMs;
  return is_old || (is_quiet && table_.dirty_bytes() >= kLeastQuietFlush);
}

// Everything up to the log position `end`.
void DurableEngine::BeginFlush(LogPosition end) {
  flush_wanted_ = false;
  table_.Seal(end);
  last_seal_ = end;
  edited_bytes_ = 0;
  dirty_since_ms_ = -1;
  Flusher::Job job;
  job.generations = table_.Unflushed();
  if (job.generations.empty()) return;
  job.how.transaction_keys = settings_.memory_bytes == 0
                                 ? kMaxTransactionKeys
                                 : std::clamp(settings_.memory_bytes / kMemoryPerTransactionKey,
                                              kMinTransactionKeys, kMaxTransactionKeys);
  if (log_ != nullptr) {
    job.how.packs = IsShortOfSpace();
    // Without a new segment the present one cannot go yet; the next flush will see to it.
    if (reserve_.refusal()) log_->DropRoom();
    std::ignore = log_->Roll();
    if (reserve_.refusal()) log_->SecureRoom(reserve_.log_bytes());
    job.segments = log_->Covered(job.generations.back()->end);
    job.log_sync = log_->SyncForFlush(forget_until_);
  }
  flusher_.Start(std::move(job));
}

void DurableEngine::CollectFlush() {
  auto outcome = flusher_.Collect();
  if (!outcome) return;
  if (!outcome->flushed) return FlushFailed(outcome->flushed.error());
  flush_error_.reset();
  reserve_not_before_ms_ = 0;
  table_.Flushed(outcome->job.generations);
  if (outcome->removed) {
    if (log_ != nullptr) forget_until_ = outcome->job.generations.back()->end;
    state_.last_flush_error.clear();
  } else {
    state_.last_flush_error = outcome->removed.error().message;
  }
  ++state_.flushes;
  state_.failed_flushes = 0;
  state_.last_flush_unix_ms = unix_ms_;
  state_.last_flush_entries = outcome->entries;
  state_.last_flush_us = outcome->took_us;
}

// So that packing is worth what it writes.
bool DurableEngine::IsShortOfSpace() const {
  return settings_.storage_bytes != 0 &&
         usage().bytes_in_use >= settings_.storage_bytes / kWholeShare * kPackedFromShare;
}

// A sync may be at work on the files that this closes.
void DurableEngine::ForgetCovered() {
  if (forget_until_ == 0 || syncer_.running()) return;
  log_->Forget(std::exchange(forget_until_, 0));
}

// Not before the flush of the deletions, which may need the space that this would take.
void DurableEngine::TendReserve() {
  if (!reserve_.refusal() || flusher_.running() || flush_error_ || final_) return;
  if (now_ms_ < reserve_not_before_ms_) return;
  reserve_not_before_ms_ = now_ms_ + kReserveRetryMs;
  log_->DropRoom();
  reserve_.Make();
  if (reserve_.refusal()) return log_->SecureRoom(reserve_.log_bytes());
  full_.reset();
}

void DurableEngine::FlushFailed(const Error& error) {
  state_.last_flush_error = error.message;
  flush_error_ = error;
  if (error.kind != Error::Kind::kNoSpace) {
    ++state_.failed_flushes;
    if (!final_) final_ = error;
    return;
  }
  reader_->EndTurn();
  if (live_snapshots_ == 0 && base_->GrowAfterFailure()) {
    flush_error_.reset();
    flush_wanted_ = true;
    return;
  }
  ++state_.failed_flushes;
  flush_not_before_ms_ = now_ms_ + kFlushRetryMs;
}

void DurableEngine::DecideWhetherWritesWait() {
  if (dirty_since_ms_ < 0 && !table_.active().empty()) dirty_since_ms_ = now_ms_;
  const uint64_t limit = settings_.memory_bytes / kWaitShare;
  const bool too_dirty = limit != 0 && table_.dirty_bytes() > limit && !flush_error_;
  const bool slow_sync = settings_.durability == Durability::kEverySecond && syncer_.running() &&
                         !making_room_ && now_ms_ - sync_began_ms_ >= kSlowSyncMs;
  // On a disk that is nearly full the log would take the room that the flush needs.
  const bool outruns_flush =
      flusher_.running() && !flush_error_ && log_->end() - last_seal_ >= most_log_;
  const bool wait = (too_dirty || slow_sync || outruns_flush) && !final_;
  if (wait && !writes_wait_) ++state_.delayed_writes;
  writes_wait_ = wait;
}

Result<void> DurableEngine::Flush() {
  reader_->EndTurn();
  flusher_.Wait();
  WaitForSync();
  CollectFlush();
  if (final_) return std::unexpected(*final_);
  return FlushAndWait(log_->end());
}

// More than once when the base store had to be enlarged.
Result<void> DurableEngine::FlushAndWait(LogPosition end) {
  do {
    BeginFlush(end);
    flusher_.Wait();
    CollectFlush();
    if (flush_error_) return std::unexpected(*flush_error_);
  } while (!table_.Unflushed().empty());
  return {};
}

namespace {

Result<std::unique_ptr<Engine>> Assemble(DurableParts parts, const DurableOptions& options,
                                         std::unique_ptr<Disk> owned_disk) {
  auto engine = std::make_unique<DurableEngine>(std::move(parts), options, std::move(owned_disk));
  if (auto recovered = engine->Recover(); !recovered) return std::unexpected(recovered.error());
  return engine;
}

}  // namespace

Result<std::unique_ptr<Engine>> OpenDurableEngine(const std::string& directory,
                                                  const DurableOptions& options) {
  auto base = OpenLmdbBaseStore(directory, options.lmdb);
  if (!base) return std::unexpected(base.error());
  auto disk = NewPosixDisk(directory);
  DurableParts parts{.disk = disk.get(),
                     .base = *std::move(base),
                     .syncer = NewThreadWorker("log sync"),
                     .flusher = NewThreadWorker("flush")};
  return Assemble(std::move(parts), options, std::move(disk));
}

Result<std::unique_ptr<Engine>> NewDurableEngine(DurableParts parts,
                                                 const DurableOptions& options) {
  return Assemble(std::move(parts), options, nullptr);
}

}  // namespace cartwheel::storage
