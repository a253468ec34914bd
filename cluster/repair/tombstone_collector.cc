#include "cluster/repair/tombstone_collector.h"

#include <algorithm>
#include <utility>

#include "cluster/base/time.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {

TombstoneCollector::TombstoneCollector(Replica& store, const Ring& ring, Peers& peers,
                                       const Absences& absences, Horizons& horizons, NodeId self,
                                       const Options& options)
    : store_(store),
      ring_(ring),
      peers_(peers),
      absences_(absences),
      horizons_(horizons),
      self_(self),
      options_(options) {
  for (Partition i = 0; i < kPartitions; ++i) epochs_.push_back(ring.EpochOf(i));
}

TombstoneCollector::Step TombstoneCollector::OnTime(int64_t now_us) {
  Step step;
  if (now_us >= next_us_) {
    next_us_ = NextBeat(now_us, options_.step_every_us);
    step.completed = CompleteNext();
    TellNext();
  }
  if (now_us >= next_walk_us_) {
    const bool has_more = WalkNext(step);
    next_walk_us_ = has_more ? now_us + options_.walk_again_us : next_us_;
  }
  return step;
}

void TombstoneCollector::PeerUp(NodeId peer) {
  told_.erase(peer);
  untold_.insert(peer);
  unheard_.insert(peer);
  for (Partition partition = 0; partition < kPartitions; ++partition) ForgetAhead(partition, peer);
}

void TombstoneCollector::RingChanged(const PartitionSet& changed) {
  if (changed.all()) {
    told_.clear();
    for (const Member& member : ring_.members()) {
      if (peers_.health().IsLinked(member.node)) untold_.insert(member.node);
    }
  }
  for (size_t i = 0; i < kPartitions; ++i) {
    if (!changed[i]) continue;
    const auto partition = static_cast<Partition>(i);
    for (auto& [node, told] : told_) told.erase(partition);
    // Not every change gives a new epoch. An owner that has learned of such a change before this
    // node has already repeated its report, and does not send it a third time.
    const uint64_t epoch = ring_.EpochOf(partition);
    if (std::exchange(epochs_[partition], epoch) != epoch || IsPlanted(Mutation::kDropsReports))
      bases_.erase(partition);
    TakeAhead(partition);
    TellSoon(partition);
  }
}

void TombstoneCollector::ForgetAhead(Partition partition, NodeId node) {
  const auto ahead = ahead_.find(partition);
  if (ahead == ahead_.end()) return;
  ahead->second.erase(node);
  if (ahead->second.empty()) ahead_.erase(ahead);
}

void TombstoneCollector::TakeAhead(Partition partition) {
  const auto ahead = ahead_.find(partition);
  if (ahead == ahead_.end()) return;
  const uint64_t epoch = ring_.EpochOf(partition);
  for (auto& [node, said] : ahead->second) {
    const bool counts = ring_.Owns(self_, partition) && ring_.Keeps(node, partition);
    if (said.epoch != epoch || !counts) continue;
    bases_[partition].Heard(node, std::move(said.word), store_.vnodes().Of(partition).received);
  }
  std::erase_if(ahead->second, [&](const auto& entry) { return entry.second.epoch <= epoch; });
  if (ahead->second.empty()) ahead_.erase(ahead);
}

std::vector<NodeId> TombstoneCollector::OtherOwnersOf(Partition partition) const {
  std::vector<NodeId> others;
  for (const NodeId node : ring_.HoldersOf(partition)) {
    if (node != self_) others.push_back(node);
  }
  const auto far = ring_.FarHoldersOf(partition);
  others.insert(others.end(), far.begin(), far.end());
  return others;
}

void TombstoneCollector::TellNext() {
  Messages messages;
  for (const NodeId node : std::exchange(untold_, {})) {
    for (Partition partition = 0; partition < kPartitions; ++partition) {
      Tell(partition, node, messages);
    }
  }
  for (size_t i = 0; i < options_.tells_soon && !soon_.empty(); ++i) {
    const Partition partition = soon_.extract(soon_.begin()).value();
    for (const NodeId node : OtherOwnersOf(partition)) Tell(partition, node, messages);
  }
  for (Partition i = 0; i < options_.tells_partitions; ++i) {
    for (const NodeId node : OtherOwnersOf(next_told_)) Tell(next_told_, node, messages);
    TendHorizon(next_told_);
    next_told_ = static_cast<Partition>((next_told_ + 1) % kPartitions);
  }
  for (const auto& [node, message] : messages) peers_.Send(node, message);
}

// Raises the partition's horizon while this node goes on without an owner, and drops a horizon that
// is no longer needed. FloorOf does the raising. It is called here even if no key was deleted,
// because an owner whose hints are dropped misses writes in any case.
void TombstoneCollector::TendHorizon(Partition partition) {
  if (!ring_.Owns(self_, partition)) return horizons_.Drop(partition);
  if (absences_.goes_on_without_any()) FloorOf(partition);
  if (!horizons_.Has(partition) || !store_.IsComplete(partition)) return;
  horizons_.DropIfWithin(partition, bases_[partition].FloorOf(OtherOwnersOf(partition),
                                                              store_.vnodes().Of(partition)));
}

// Adds this node's report on the partition to the message for `node`. Does nothing if `node` has
// been sent the same report, has no link, or if one of the two nodes is no owner of the partition.
void TombstoneCollector::Tell(Partition partition, NodeId node, Messages& messages) {
  const bool both = ring_.Owns(self_, partition) && ring_.Keeps(node, partition);
  if (!both || !peers_.health().IsLinked(node)) return;
  OwnerWord word = store_.incarnations().WordOn(partition);
  OwnerWord& told = told_[node][partition];
  if (told == word) return;
  told = word;
  messages[node].partitions.push_back({partition, ring_.EpochOf(partition), std::move(word)});
}

bool TombstoneCollector::Heard(NodeId from, const TellReceived& message) {
  unheard_.erase(from);
  bool changed = false;
  for (const auto& [partition, epoch, told] : message.partitions) {
    const bool both_own = ring_.Owns(self_, partition) && ring_.Keeps(from, partition);
    const uint64_t own = ring_.EpochOf(partition);
    if (epoch > own) {
      Ahead& kept = ahead_[partition][from];
      if (epoch >= kept.epoch) kept = {.epoch = epoch, .word = told};
      continue;
    }
    // A report of an earlier epoch does not count: its sender may lack writes acknowledged since.
    if (epoch < own || !both_own) continue;
    if (ring_.has_regions()) peers_.status().LearnActor(from, partition, told.actor);
    changed = store_.incarnations().RotateIfBehind(partition, told.received) || changed;
    bases_[partition].Heard(from, told, store_.vnodes().Of(partition).received);
  }
  return changed;
}

const OwnerWord* TombstoneCollector::LastWordOf(Partition partition, NodeId owner) const {
  const auto heard = bases_.find(partition);
  return heard == bases_.end() ? nullptr : heard->second.LastOf(owner);
}

Floor TombstoneCollector::FloorOf(Partition partition) {
  const bool may_go_on = absences_.goes_on_without_any() && ring_.Owns(self_, partition) &&
                         store_.IsComplete(partition);
  if (!may_go_on && !bases_.contains(partition)) return {};
  std::vector<NodeId> others = OtherOwnersOf(partition);
  if (IsPlanted(Mutation::kForgetsBeforeRegions))
    std::erase_if(others, [this](NodeId node) { return peers_.latency().IsFar(node); });
  const auto is_left_out = [&](NodeId node) {
    return may_go_on && node != self_ && !absences_.IsAwaited(node, partition);
  };
  const bool leaves_out_any = std::erase_if(others, is_left_out) > 0;
  Floor floor = bases_[partition].FloorOf(others, store_.vnodes().Of(partition));
  if (!leaves_out_any) return floor;
  const auto holders = ring_.HoldersOf(partition);
  const auto left_out = static_cast<size_t>(std::ranges::count_if(holders, is_left_out));
  const bool gives_up_holder =
      std::ranges::any_of(holders, [this](NodeId node) { return absences_.IsGivenUp(node); });
  horizons_.Raise(partition, floor,
                  gives_up_holder && holders.size() - left_out >= MajorityOf(holders.size()));
  return floor;
}

bool TombstoneCollector::IsBehindHorizon(Partition partition, NodeId owner) const {
  const OwnerWord* const word = LastWordOf(partition, owner);
  return horizons_.IsBehind(partition, word != nullptr ? word->received : ReceivedDots());
}

// Forgets tombstones in the next few partitions, and counts them in `step`. Returns whether more
// are probably left, so that the next call should come soon.
bool TombstoneCollector::WalkNext(Step& step) {
  Tombstones& tombstones = store_.records().tombstones();
  const bool has_new = tombstones.notes() != notes_seen_;
  constexpr size_t kIdleShare = 3;
  const size_t most_noted = options_.walks_records / (has_new ? 1 : kIdleShare);
  TombstoneSweeper::Walked noted;
  TombstoneSweeper::Walked walked;
  for (Partition i = 0; i < options_.walks_partitions; ++i) {
    const size_t looked_at = noted.looked_at + walked.looked_at;
    if (looked_at >= options_.walks_records || noted.looked_at > most_noted) break;
    const Partition partition = next_walked_;
    const bool is_walking = !walked_after_.empty();
    if (!bases_.contains(partition) || !store_.IsComplete(partition)) {
      if (is_walking) tombstones.Distrust(partition);
    } else if (is_walking || tombstones.NeedsWalk(partition)) {
      if (!is_walking) tombstones.Take(partition);
      walked += store_.sweeper().Forget(partition, FloorOf(partition),
                                        options_.walks_records - looked_at, walked_after_);
      if (!walked_after_.empty()) break;
    } else if (tombstones.HasNoted(partition)) {
      noted += store_.sweeper().ForgetNoted(partition, FloorOf(partition));
    }
    walked_after_.clear();
    next_walked_ = static_cast<Partition>((next_walked_ + 1) % kPartitions);
  }
  step.forgotten = noted.forgotten + walked.forgotten;
  notes_seen_ = tombstones.notes();
  const bool is_behind =
      has_new && noted.looked_at >= options_.walks_records && noted.forgotten > 0;
  return walked.forgotten > 0 || is_behind;
}

size_t TombstoneCollector::CompleteNext() {
  size_t completed = 0;
  for (Partition i = 0; i < options_.completes_partitions; ++i) {
    const Partition partition = next_completed_;
    next_completed_ = static_cast<Partition>((next_completed_ + 1) % kPartitions);
    completed += CompleteIfAllIsHere(partition) ? 1 : 0;
  }
  return completed;
}

bool TombstoneCollector::CompleteIfAllIsHere(Partition partition) {
  // A partition that moves here is complete only when it has been fetched (partition_fetcher.h).
  if (store_.IsComplete(partition) || ring_.IsMoving(partition)) return false;
  const auto heard = bases_.find(partition);
  // After a loss in this partition the owners' reports prove nothing: they may be older than the
  // writes that were lost here.
  if (heard == bases_.end() || store_.records().losses().HasAny(partition)) return false;
  const std::vector<NodeId> others = OtherOwnersOf(partition);
  const ReceivedDots& received = store_.vnodes().Of(partition).received;
  if (!heard->second.IsAllHere(others, received) || horizons_.IsBehind(partition, received))
    return false;
  for (const NodeId node : others)
    store_.promises().Promise(partition, heard->second.LastOf(node)->promised);
  store_.vnodes().MarkComplete(partition);
  ++completed_;
  return true;
}

}  // namespace cartwheel::cluster
