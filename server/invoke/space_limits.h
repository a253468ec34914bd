// Enforces maxstorage, and maxmemory on a node that keeps its data in memory only. At the limit, a
// command that needs room is refused, or keys are evicted for it.
//
// In memory, freed space shows only after the turn's commit. During a turn, memory use is therefore
// estimated from the size of keys and records, scaled by their share of memory at the last commit.
//
// On disk, a deleted record leaves a hole in its page that becomes usable only with the next flush.
// Evicting until free space shows would empty the store. So while the store is full, twice as many
// bytes are evicted as are written, which shrinks it however badly the holes fit. Between two
// flushes, evictions exceed writes by at most a sixteenth of maxstorage.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "cluster/replica/replica.h"
#include "server/client/session.h"
#include "server/config/config.h"
#include "server/invoke/eviction_target.h"
#include "server/invoke/pauses.h"
#include "server/invoke/turn_part.h"
#include "server/peers/member.h"
#include "server/stats/statistics.h"

namespace cartwheel::server {

inline constexpr std::string_view kOutOfMemory =
    "OOM command not allowed when used memory > 'maxmemory'.";

class SpaceLimits final : public TurnPart {
 public:
  // All references must outlive this object. `seed` is for choosing the keys to evict.
  SpaceLimits(const Config& config, cluster::Replica& replica, Member& member, const Pauses& pauses,
              Statistics& statistics, uint64_t seed);

  // Evicts keys if the command needs room. Returns the OOM error if there is no room, or "".
  std::string_view WhyNone(const Session& session, const Command& command, Args args, Now now);
  // Whether commands that need memory are refused without a try to evict.
  bool IsOutOfMemory() const;
  // If this is false, WhyNone refuses nothing.
  bool may_have_limit() const {
    return config_.maxmemory.has_value() || config_.maxstorage != 0 || is_on_full_index_;
  }
  // The indexes of search count towards maxmemory.
  void SetIndexBytes(uint64_t bytes) { index_bytes_ = bytes; }
  uint64_t index_bytes() const { return index_bytes_; }
  // Until it is called with nullptr, a command that needs memory gets OOM if `is_refused` is true
  // of one of its keys in database 0.
  void RefuseDocuments(std::function<bool(std::string_view)> is_refused) {
    is_on_full_index_ = std::move(is_refused);
  }
  // Applies the current eviction options. Call after CONFIG SET.
  void TakeOptions();
  // A peer with an LFU policy passes OBJECT FREQ on to this node. So this node then counts uses,
  // unless its own policy is LRU.
  void SetPeerHasLfu(bool has_lfu);

  // Evicts in the background, ten times a second. Returns true if it should run again sooner.
  bool Tend(Now now);
  void EndTurn(bool has_own_replies, Now now) override;
  // On a node with peers: how many bytes this node needs to have evicted; 0 or less if none.
  int64_t needed() const { return room_needed_; }

 private:
  bool OutOfStorageFor(const Session& session, const Command& command, Args args, Now now);
  bool OutOfMemoryFor(const Session& session, const Command& command, Now now);
  bool AddsToFullIndex(const Session& session, const Command& command, Args args) const;
  uint64_t AllIndexBytes() const { return replica_.pages().open().memory_bytes() + index_bytes_; }
  bool evicts() const { return config_.eviction_policy != EvictionPolicy::kNoEviction; }
  // Whether this node chooses the keys to evict together with the other owners (SharedEviction).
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
  size_t evictions_left_ = 0;   // how many more keys this turn may evict
  int64_t volume_share_ = 256;  // the share of used memory that is keys and records, in 1024ths
  uint64_t index_bytes_ = 0;
  std::function<bool(std::string_view)> is_on_full_index_;

  // For a store on disk.
  int64_t eviction_debt_ = 0;     // bytes still to evict while the store is full; negative if ahead
  int64_t eviction_surplus_ = 0;  // the debt added since the last flush on top of the bytes written
  uint64_t flushes_seen_ = 0;
  int64_t next_full_flush_us_ = 0;
  int64_t last_full_warning_us_ = INT64_MIN;

  // For a node with peers.
  EvictionTarget eviction_target_;
  int64_t room_needed_ = 0;
  bool log_takes_room_ = false;
  bool peer_has_lfu_ = false;
};

}  // namespace cartwheel::server
