#include "cluster/decision/hand_over.h"

#include "storage/mutation.h"

namespace cartwheel::cluster {

std::span<const NodeId> HeirsOf(const Ring& ring, Partition partition) {
  if (ring.IsSwitched(partition)) return ring.OwnersOf(partition);
  if (ring.former_home() == &ring.own_region()) return ring.home_region().holders[partition];
  return {};
}

NodeId ThirdFor(const TeamContext& context, NodeId heir, const HandOver& message) {
  const Ring& ring = context.ring;
  const Partition partition = message.words.partitions.at(0).partition;
  const TeamId team = ring.TeamIn(partition, kOfOwners);
  for (const std::span<const NodeId> nodes :
       {std::span<const NodeId>(team), HeirsOf(ring, partition), ring.near()}) {
    for (const NodeId node : nodes) {
      if (node != heir && context.peers.health().Answers(node)) return node;
    }
  }
  return kNoNode;
}

// Each repeated HandOver also names newer plain writes, which may still be on their way here. If
// each one set a new goal, this replica might never reach it. So the dots of the first HandOver
// stay the goal for TeamOptions::deadline_us.
void HandOverReceiver::On(NodeId from, const HandOver& message, int64_t now_us) {
  for (const auto& [partition, epoch, word] : message.words.partitions) {
    if (epoch < context_.ring.EpochOf(partition)) continue;
    const auto [at, is_new] = awaited_.try_emplace(partition);
    Awaited& awaited = at->second;
    const NodeId source = is_new || context_.ring.Keeps(from, partition) ? from : awaited.from;
    if (is_new || awaited.word.promised != word.promised || awaited.epoch != epoch ||
        now_us >= awaited.since_us + context_.options.deadline_us)
      awaited = {.epoch = epoch, .word = word, .since_us = now_us};
    awaited.from = source;
  }
  next_us_ = now_us;
}

void HandOverReceiver::RingChanged() {
  const Ring& ring = context_.ring;
  std::erase_if(awaited_,
                [&](const auto& each) { return each.second.epoch < ring.EpochOf(each.first); });
  std::erase_if(arrived_,
                [&](const auto& each) { return each.second.first != ring.EpochOf(each.first); });
  next_us_ = 0;
}

bool HandOverReceiver::OnTime(int64_t now_us) {
  if (now_us < NextDeadline()) return false;
  next_us_ = now_us + context_.options.retry_us;
  Replica& store = context_.store;
  return std::erase_if(awaited_, [&](const auto& each) {
           const auto& [partition, awaited] = each;
           if (awaited.epoch != context_.ring.EpochOf(partition)) return false;
           if (!store.Owns(partition)) return true;
           if (!store.IsComplete(partition)) return false;
           if (!store.vnodes().Of(partition).received.Includes(awaited.word.received) &&
               !IsPlanted(Mutation::kMovesHomeAtOnce)) {
             if (now_us >= awaited.since_us + context_.options.retry_us)
               context_.anti_entropy.schedule().CatchUp(partition, awaited.from, awaited.word,
                                                        now_us);
             return false;
           }
           store.promises().Promise(partition, awaited.word.promised);
           arrived_[partition] = {awaited.epoch, store.vnodes().ActorOf(partition)};
           return true;
         }) > 0;
}

// A partition no longer counts if its vnode has lost data since the arrival. Such a vnode rebuilds,
// or has another actor than at the arrival.
PartitionSet HandOverReceiver::Arrived() const {
  PartitionSet arrived;
  for (const auto& [partition, at] : arrived_) {
    const Vnode& vnode = context_.store.vnodes().Of(partition);
    arrived[partition] = !vnode.rebuilding && vnode.actor == at.second;
  }
  return arrived;
}

}  // namespace cartwheel::cluster
