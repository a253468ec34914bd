// The keys that spanning blocks hold at this coordinator, and the calls that wait for such a key or
// for one with an intent (docs/internals/spanning-blocks.md).
//
// A call waits for an older holder, and takes the key from a younger one ("wound-wait" of
// Rosenkrantz, Stearns and Lewis, 1978). So no blocks wait for each other in a circle, and the
// oldest one always goes on. All calls wait for an intent, whose block needs no more keys. No
// clock ends that wait. While a team of the block is cut off, IntentState says what calls do.
//
// A call also meets the holder of each pattern key (block_record.h) that covers one of its keys.
// That holder takes the pattern key in one step, which stops new calls. With a second step it meets
// the blocks that have covered keys already. In one step it would starve beside busy keys.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "cluster/base/time.h"
#include "cluster/replica/block_records.h"
#include "cluster/ring/ring.h"
#include "server/calls/coordinated_call.h"
#include "server/client/key_map.h"
#include "server/config/config.h"
#include "server/execute/block_step.h"

namespace cartwheel::server {

class Holds {
 public:
  struct Holder {
    BranchId branch;
    BlockAge age;
  };

  // All references must outlive this object.
  Holds(const cluster::Ring& ring, const cluster::BlockRecords& records, const Config& config,
        CallCounts& counts)
      : ring_(ring), records_(records), config_(config), counts_(counts) {}

  // ---- branches

  // Returns false if the branch holds the key already. CheckBeforeRun has freed it from others.
  bool Take(const cluster::KeyRef& ref, const Holder& holder);
  void Release(const cluster::KeyRef& ref, BranchId branch);
  // Takes the key from its holder, if it has one.
  void Break(const cluster::KeyRef& ref);
  // Returns the branches that have lost a key since the last call.
  std::vector<BranchId> TakeBroken() { return std::exchange(broken_, {}); }
  size_t size() const { return held_.size(); }
  const KeyMap<Holder>& held() const { return held_; }
  size_t records() const { return records_.all().size(); }

  // While `holds_all` is true, a moment (docs/internals/moments.md) holds all keys. Only the steps
  // that end blocks go on.
  void HoldAll(bool holds_all) { holds_all_ = holds_all; }
  bool holds_all() const { return holds_all_; }

  // ---- calls. Each check returns nullopt if the call may go on, and otherwise its next stage.

  bool IsFree(const cluster::KeyRef& ref) const { return is_idle() || !MeetsBlock(ref); }
  std::optional<CallStage> CheckBeforeRun(CoordinatedCall& call, cluster::Time now) {
    if ((holds_all_ || !awaiting_moment_.empty()) && AwaitsMoment(call))
      return CallStage::kAwaitsBlock;
    return is_idle() ? std::nullopt : CheckKeys(call, now);
  }
  // A read heeds only intents, since a block without them has not committed.
  std::optional<CallStage> CheckBeforeRead(CoordinatedCall& call, cluster::Time now);
  // For the intents that owners have named in their answers to the call's reads.
  std::optional<CallStage> CheckAfterRead(CoordinatedCall& call, cluster::Time now);

  // Removes and returns the calls that have to start again, the oldest of each key first.
  std::vector<CallId> TakeDue(cluster::Time now);
  // Whether a hold has ended since the last call.
  bool TakeHasReleased() { return std::exchange(told_releases_, releases_) != releases_; }
  int64_t NextDeadline() const { return polling_.empty() ? INT64_MAX : polling_.front().first; }

 private:
  bool is_idle() const { return held_.empty() && !records_.has_intents(); }
  bool AwaitsMoment(const CoordinatedCall& call);
  bool MeetsBlock(const cluster::KeyRef& ref) const;
  std::vector<StoredKey> OverlappingKeys(const CoordinatedCall& call) const;
  void AddCoveredKeys(const cluster::KeyRef& pattern_key, uint64_t block,
                      std::vector<StoredKey>& keys) const;
  void Erase(KeyMap<Holder>::iterator held);
  std::optional<CallStage> CheckKeys(CoordinatedCall& call, cluster::Time now);
  bool HasWaited(CoordinatedCall& call, int64_t deadlines, cluster::Time now) const;
  bool Passes(CoordinatedCall& call, cluster::IntentState intent);
  CallStage Await(const cluster::KeyRef& ref, BlockAge age, CallId call);

  const cluster::Ring& ring_;
  const cluster::BlockRecords& records_;
  const Config& config_;
  CallCounts& counts_;
  KeyMap<Holder> held_;
  std::set<StoredKey> pattern_keys_;  // those of `held_`
  std::vector<BranchId> broken_;
  KeyMap<std::set<std::pair<BlockAge, CallId>>> waiting_;
  // The calls that wait for an intent at another owner, each with the time of its next read.
  std::deque<std::pair<int64_t, CallId>> polling_;
  bool holds_all_ = false;
  std::vector<CallId> awaiting_moment_;
  uint64_t releases_ = 0;
  uint64_t told_releases_ = 0;
  int64_t wakes_all_us_ = 0;
  uint64_t looked_at_ = 0;  // `releases_` plus BlockRecords::changes, at the last TakeDue
};

}  // namespace cartwheel::server
