#include "cluster/repair/anti_entropy.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "cluster/base/time.h"

namespace cartwheel::cluster {

bool AntiEntropy::OnTime(Time now) {
  const int64_t now_us = now.monotonic_us;
  schedule_.LookForDoubted(now_us);
  if (now_us < context_.next_us()) return false;
  context_.ClearDeadline();
  if (!schedule_.knows_ring()) RingChanged(PartitionSet().set(), now_us);
  const bool changed = comparisons_.JoinReceived();
  schedule_.LookForGaps(now_us);
  comparisons_.OnTime(now_us);
  roots_.OnTime(now_us);
  service_.OnTime(now_us);
  trees_.OnTime(now_us);
  comparisons_.BeginWithSources(roots_.size(), now_us);
  if (now_us >= schedule_.look_us()) BeginDue(now_us);
  context_.Wake(
      std::min({comparisons_.NextDeadline(), roots_.NextDeadline(), service_.NextDeadline(),
                trees_.NextDeadline(now_us), schedule_.look_us()}));
  return changed;
}

// Begins the comparisons that are due, from the pair after `last_begun_` on. Most pairs only need
// their root hashes checked, which takes one question for each peer. Such a question also includes
// that peer's pairs that will be due soon.
void AntiEntropy::BeginDue(int64_t now_us) {
  if (now_us < context_.allowed_us()) return schedule_.SetLook(context_.allowed_us());
  const Options& options = context_.options;
  schedule_.SetLook(now_us + kSecondUs);
  std::map<NodeId, std::vector<RootsReply::OfPartition>> gathered;
  const auto& due = schedule_.due_us();
  auto at = due.upper_bound(last_begun_);
  for (size_t left = due.size(); left > 0 && comparisons_.HasRoom(roots_.size()); --left) {
    if (at == due.end()) at = due.begin();
    const auto& [pair, due_us] = *at++;
    const auto& [partition, peer] = pair;
    const int64_t ahead_us = gathered.contains(peer) ? options.every_us / options.ahead_part : 0;
    if (due_us > now_us + ahead_us || !schedule_.MayBegin(pair) ||
        !comparisons_.IsFree(partition) || roots_.IsAsked(pair))
      continue;
    schedule_.SetLook(now_us + options.step_every_us);
    const MerkleTree* const tree = trees_.TreeOrBuild(partition, now_us + options.build_every_us);
    if (tree == nullptr) {
      if (trees_.to_build() >= options.builds_partitions) break;
    } else if (schedule_.NeedsOwnComparison(pair)) {
      if (due_us > now_us) continue;
      last_begun_ = pair;
      comparisons_.Begin(pair, now_us);
    } else if (gathered[peer].size() < options.roots_at_once) {
      last_begun_ = pair;
      gathered[peer].push_back({partition, context_.ring.EpochOf(partition), tree->Root()});
    }
  }
  for (auto& [peer, roots] : gathered) roots_.Ask(peer, std::move(roots), now_us);
}

void AntiEntropy::RingChanged(const PartitionSet& changed, int64_t now_us) {
  for (Partition partition = 0; partition < kPartitions; ++partition) {
    if (changed[partition] && !context_.ring.Owns(context_.self, partition)) trees_.Drop(partition);
  }
  schedule_.RingChanged(changed, now_us);
  comparisons_.RingChanged(now_us);
  service_.RingChanged();
}

void AntiEntropy::PeerDown(NodeId peer, int64_t now_us) {
  comparisons_.PeerDown(peer, now_us);
  service_.PeerDown(peer);
  roots_.PeerDown(peer);
}

void AntiEntropy::Committed(bool committed, int64_t now_us) {
  comparisons_.Committed(committed, now_us);
  if (committed) return;
  service_.CloseAll();
  roots_.DropAll();
}

}  // namespace cartwheel::cluster
