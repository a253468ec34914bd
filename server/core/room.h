// What happens at maxstorage, and at the maxmemory of data in memory only: commands that need room
// are refused, or make it by deleting keys.
//
// In memory room shows with the turn's commit; within a turn what keys and records take stands for
// it, by the share of the memory that they took at the last one. On disk it is another matter:
// a deleted record leaves a hole in its page, which the next flush opens for new records; pages
// without records become free. So room shows late, and deleting until it shows would empty the
// store: as long as the store is full, twice as many bytes go as are written, so that it shrinks
// however badly the holes fit; but between two flushes only a sixteenth of maxstorage goes beyond
// what is written.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "cluster/replica/replica.h"
#include "server/client/session.h"
#include "server/config/config.h"
#include "server/core/pauses.h"
#include "server/core/room_target.h"
#include "server/peers/member.h"
#include "server/stats/statistics.h"

namespace cartwheel::server {

class Room {
 public:
  // All references outlive it. `seed` is for the choice of keys.
  Room(const Config& config, cluster::Replica& replica, Member& member, const Pauses& pauses,
       Statistics& statistics, uint64_t seed);

  // Makes room for the command if it needs some. Returns the error if there is none, or "".
  std::string_view WhyNone(const Session& session, const Command& command, Args args, Now now);
  // After CONFIG SET.
  void TakeOptions();

  // Ten times a second. Returns whether more keys have to go soon.
  bool Tend(Now now);
  void EndTurn(Now now);
  // On a node with peers: the bytes that are to go from here, or at most 0 if none are.
  int64_t needed() const { return room_needed_; }

 private:
  bool OutOfStorageFor(const Session& session, const Command& command, Args args, Now now);
  bool OutOfMemoryFor(const Session& session, const Command& command, Now now);
  bool evicts() const { return config_.eviction_policy != EvictionPolicy::kNoEviction; }
  // Whether the owners of its keys choose together which keys go.
  bool makes_room_together() const {
    return evicts() && member_.has_peers() && !replica_.is_alone();
  }
  cluster::Evictor::Terms victim_terms() const;
  bool PayEvictionDebt(Now now);
  std::optional<int64_t> EvictBytes(uint64_t bytes, size_t limit, Now now);
  int64_t NoteEvicted(std::span<const cluster::Evictor::Evicted> evicted);
  void TendDisk(Now now);
  void WarnOfFullStorage(Now now);
  void FlushForRoom(Now now);

  const Config& config_;
  cluster::Replica& replica_;
  Member& member_;
  const Pauses& pauses_;
  Statistics& statistics_;
  uint64_t random_state_;
  size_t evictions_left_ = 0;   // in this turn
  int64_t volume_share_ = 256;  // how many of 1024 bytes of memory keys and records take

  // For a store on disk.
  int64_t eviction_debt_ = 0;  // bytes that are to go while it is full; below 0 if they have gone
  int64_t eviction_surplus_ = 0;  // the debt since the last flush beyond the bytes written
  uint64_t flushes_seen_ = 0;
  int64_t next_full_flush_us_ = 0;
  int64_t last_full_warning_us_ = INT64_MIN;

  // For a node with peers.
  RoomTarget room_target_;
  int64_t room_needed_ = 0;
  bool log_takes_room_ = false;
};

}  // namespace cartwheel::server
