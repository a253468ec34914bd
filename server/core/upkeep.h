// Background work between the commands of clients: ticking the storage engine, removing expired
// keys, and slices of work on large collections. Also remembers how the last commits went.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "cluster/replica/replica.h"
#include "server/calls/calls.h"
#include "server/client/clients.h"
#include "server/invoke/pauses.h"
#include "server/invoke/space_limits.h"
#include "server/peers/member.h"
#include "server/stats/freed_memory.h"
#include "server/stats/persistence_watch.h"

namespace cartwheel::server {

class Upkeep {
 public:
  // All references must outlive this object.
  Upkeep(const Config& config, cluster::Replica& replica, Member& member, Clients& clients,
         Calls& calls, SpaceLimits& space, const Pauses& pauses, Telemetry& telemetry, Now now)
      : config_(config),
        replica_(replica),
        member_(member),
        clients_(clients),
        calls_(calls),
        space_(space),
        pauses_(pauses),
        telemetry_(telemetry),
        last_commit_at_(now) {}

  // Each of these three does its work only if it is due. Call TickEngine first in a turn, because
  // it may free memory that the turn's reads would otherwise still point into.
  void TickEngine(Now now);
  void WorkOnPages(bool has_paused_script, Now now);
  void ReclaimExpired(Now now);
  int64_t NextDeadline() const;
  // Wakes the clients whose writes wait for the disk, once the disk has caught up.
  void WatchWritesWait(Now now);

  // Call NoteInput for each input of a client or a peer, and NoteWorkDone before each commit.
  void NoteInput(Now now) { turn_began_us_ = std::min(turn_began_us_, now.monotonic_us); }
  void NoteWorkDone(int64_t now_us) {
    freed_memory_.NoteTurn(now_us - std::min(std::exchange(turn_began_us_, INT64_MAX), now_us),
                           now_us);
  }
  // Call NoteCommit after a commit that stored changes, and NoteFailedCommit after any failed one.
  void NoteCommit(int64_t took_us, Now now);
  void NoteFailedCommit(const storage::Error& error, Now now);
  Now last_commit_at() const { return last_commit_at_; }
  // Returns why the last commit failed, or "".
  const std::string& commit_error() const { return commit_error_; }
  const PersistenceWatch& persistence_watch() const { return persistence_watch_; }

 private:
  int64_t NextSlice() const;
  int64_t NextReclaim() const;
  void ShareMemory(Now now);

  const Config& config_;
  cluster::Replica& replica_;
  Member& member_;
  Clients& clients_;
  Calls& calls_;
  SpaceLimits& space_;
  const Pauses& pauses_;
  Telemetry& telemetry_;
  PersistenceWatch persistence_watch_;
  FreedMemory freed_memory_;
  int64_t turn_began_us_ = INT64_MAX;
  bool shares_memory_ = false;  // with the indexes of search
  bool writes_waited_ = false;  // WritesMustWait() at the last check
  int64_t next_engine_tick_us_ = 0;
  int64_t next_reclaim_us_ = 0;
  bool is_reclaim_put_off_ = false;  // by CLIENT PAUSE
  int64_t slices_from_us_ = 0;       // after a failed commit, no slice runs before this time
  Now last_commit_at_;
  std::string commit_error_;
  int64_t last_commit_warning_us_ = INT64_MIN;
};

}  // namespace cartwheel::server
