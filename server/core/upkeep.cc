#include "server/core/upkeep.h"

#include <algorithm>

#include "cluster/base/time.h"
#include "server/peers/node_driver.h"
#include "server/text/log.h"
#include "server/text/process.h"

namespace cartwheel::server {
namespace {

constexpr int64_t kTickUs = 100'000;
// Tick faster while writes wait for a flush, so that the engine soon notices the flush's end.
constexpr int64_t kTickUsWhileWritesWait = 10'000;
constexpr int64_t kTickUsWhileKeysGo = 1'000;
// At most 1,000 expired keys are removed in a turn, and at most 100 such turns run in a second.
// That takes a few percent of one core.
constexpr size_t kReclaimBatch = 1000;
constexpr size_t kHashesInBatch = 100;  // or pages, each with some tens of expired fields
constexpr int64_t kReclaimPauseUs = 10'000;
constexpr int64_t kCommitWarningPeriodUs = 1'000'000;

}  // namespace

int64_t Upkeep::NextDeadline() const {
  return std::min({next_engine_tick_us_, NextReclaim(), NextSlice()});
}

// ---- the engine

void Upkeep::TickEngine(Now now) {
  if (now.monotonic_us < next_engine_tick_us_) return;
  storage::Engine& engine = replica_.engine();
  if (replica_.pages().has_any() || space_.index_bytes() != 0 || shares_memory_) ShareMemory(now);
  engine.Tick(now.unix_ms(), now.monotonic_us / 1000);
  WatchWritesWait(now);
  next_engine_tick_us_ = engine.WritesMustWait() ? now.monotonic_us + kTickUsWhileWritesWait
                                                 : cluster::NextBeat(now.monotonic_us, kTickUs);
  for (const auto& line :
       persistence_watch_.Observe(engine.persistence(), engine.WritesMustWait(), now)) {
    (line.warning ? LogWarning : line.is_routine ? LogProgress : LogNotice)(line.text);
  }
  member_.WatchSilence(now);
  if (freed_memory_.Observe(engine.usage().bytes_in_memory, now.monotonic_us)) ReturnFreedMemory();
  if (space_.Tend(now)) next_engine_tick_us_ = now.monotonic_us + kTickUsWhileKeysGo;
}

void Upkeep::WatchWritesWait(Now now) {
  const bool wait = replica_.engine().WritesMustWait();
  if (writes_waited_ && !wait) clients_.WakeAt(now.monotonic_us);
  if (wait && !writes_waited_) {
    next_engine_tick_us_ =
        std::min(next_engine_tick_us_, now.monotonic_us + kTickUsWhileWritesWait);
  }
  writes_waited_ = wait;
}

// Shrinks the engine's cache by the memory that large collections use for directories of pages and
// order indexes, and by that of search. The former may take half of the cache, or more while they
// are in use.
void Upkeep::ShareMemory(Now now) {
  storage::Settings settings = StorageSettings(config_);
  cluster::LargeCollectionCache& open = replica_.pages().open();
  const uint64_t all = settings.memory_bytes;
  open.Trim(all == 0 ? SIZE_MAX : all / 2, now.monotonic_us / 1000);
  shares_memory_ = space_.index_bytes() != 0;
  settings.memory_bytes -= std::min(open.memory_bytes() + space_.index_bytes(), all - all / 4);
  replica_.engine().Configure(settings);
}

// ---- large collections

// Returns when the next slice of work on large collections is due, or INT64_MAX. A slice writes, so
// it waits while the disk is behind, and for a moment after a failed commit.
int64_t Upkeep::NextSlice() const {
  if (!replica_.pages().has_any() || (!calls_.has_slices() && !replica_.page_work().has_work()))
    return INT64_MAX;
  return replica_.engine().WritesMustWait() ? INT64_MAX : slices_from_us_;
}

void Upkeep::WorkOnPages(bool has_paused_script, Now now) {
  if (now.monotonic_us < NextSlice()) return;
  replica_.page_work().Work();
  if (calls_.has_slices() && !has_paused_script) calls_.WriteSlice(now);
  if (!replica_.page_work().TakeProgress()) return;
  clients_.WakeAt(now.monotonic_us);
  calls_.OnPagesReady();
}

// ---- expired keys

int64_t Upkeep::NextReclaim() const {
  return is_reclaim_put_off_ && !pauses_.is_paused() ? 0 : next_reclaim_us_;
}

void Upkeep::ReclaimExpired(Now now) {
  if (now.monotonic_us < NextReclaim()) return;
  is_reclaim_put_off_ = pauses_.is_paused();
  next_reclaim_us_ = cluster::NextBeat(now.monotonic_us, kTickUs);
  // Removing a key is a write, so skip it while writes must wait. Expired keys stay hidden anyway.
  if (replica_.engine().WritesMustWait() || pauses_.is_paused()) return;
  const int64_t began_us = telemetry_.stopwatch()();
  const auto reaped = replica_.reaper().Reap(member_.ClusterTime(now).unix_ms(), kReclaimBatch);
  telemetry_.statistics().expired_keys += reaped.size();
  const auto collections = replica_.reaper().TakeExpiredCollections();
  for (const auto& expired : collections) calls_.DeleteExpired(expired, now);
  const auto hashes =
      replica_.reaper().is_active()
          ? replica_.field_reaper().Find(member_.ClusterTime(now).unix_ms(), kHashesInBatch)
          : std::vector<cluster::FieldReaper::Expired>();
  for (const auto& expired : hashes) calls_.DeleteExpiredFields(expired, now);
  if (reaped.size() + collections.size() == kReclaimBatch || hashes.size() == kHashesInBatch)
    next_reclaim_us_ = now.monotonic_us + kReclaimPauseUs;
  telemetry_.NoteDuration("expire-cycle", telemetry_.stopwatch()() - began_us, now);
}

// ---- commits

void Upkeep::NoteCommit(int64_t took_us, Now now) {
  // Keep the last error while the disk is full: commits then succeed only because the node refuses
  // writes.
  if (!member_.has_peers() || !member_.node().is_full()) commit_error_.clear();
  last_commit_at_ = now;
  ++telemetry_.statistics().commits;
  telemetry_.statistics().commit_microseconds += took_us;
  telemetry_.NoteDuration("commit", took_us, now);
}

void Upkeep::NoteFailedCommit(const storage::Error& error, Now now) {
  ++telemetry_.statistics().commit_failures;
  slices_from_us_ = now.monotonic_us + kTickUs;
  commit_error_ = error.message;
  if (now.monotonic_us - kCommitWarningPeriodUs < last_commit_warning_us_) return;
  last_commit_warning_us_ = now.monotonic_us;
  LogWarning("the data directory failed, clients get MISCONF: " + commit_error_);
}

}  // namespace cartwheel::server
