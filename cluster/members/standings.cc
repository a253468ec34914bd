#include "cluster/members/standings.h"

#include <algorithm>
#include <utility>

namespace cartwheel::cluster {

void Standings::Look(const Hints& hints, int64_t now_us) {
  const bool is_exact = peers_.version().AllSpeak(kExactProtocol);
  const auto is_owed = [&hints](NodeId node) { return hints.HasAnyFor(node); };
  if (std::exchange(peer_changes_, peers_.health().changes()) == peers_.health().changes() &&
      std::ranges::all_of(own_.behind, is_owed) && is_exact == is_exact_)
    return;
  is_exact_ = is_exact;
  Standing now{.without_vote = without_vote_, .without_way = without_way_};
  for (const NodeId node : ring_.near()) {
    if (node == self_ || ring_.IsGone(node)) continue;
    if (!peers_.health().Answers(node)) {
      caught_up_.erase(node);
      now.unreached.push_back(node);
      if (std::ranges::binary_search(own_.unreached, node)) continue;
      const int64_t asked_us = peers_.health().AskedAt(node);
      latest_loss_us_ = std::max(latest_loss_us_, asked_us == 0 ? now_us : asked_us);
    } else if (!caught_up_.contains(node)) {
      is_owed(node) ? now.behind.push_back(node) : void(caught_up_.insert(node));
    }
  }
  own_ = std::move(now);
  Note(self_, own_);
  TellAll(now_us);
}

void Standings::SetWithoutVote(const PartitionSet& partitions) {
  without_vote_ = ListOf(partitions);
  peer_changes_ = UINT64_MAX;
}

void Standings::SetWithoutWay(const PartitionSet& partitions) {
  without_way_ = ListOf(partitions);
  peer_changes_ = UINT64_MAX;
}

void Standings::PeerUp(NodeId peer, const Hints& hints, int64_t now_us) {
  said_.erase(peer);
  caught_up_.erase(peer);
  told_.erase(peer);
  heard_sequence_.erase(peer);
  Look(hints, now_us);
}

void Standings::TellAll(int64_t now_us) {
  for (const NodeId peer : peers_.health().Linked()) {
    Standing standing = own_;
    standing.is_exact = is_exact_ && peers_.version().AllSpeak(kExactProtocol);
    for (const auto& [node, said] : said_) {
      if (node != self_ && Misses(node, peer)) standing.missing_receiver.push_back(node);
    }
    const auto [told, is_first] = told_.try_emplace(peer);
    if (std::exchange(told->second, standing) == standing && !is_first) continue;
    standing.sequence = ++sequence_;
    standing.lost_for_us = std::max<int64_t>(now_us - latest_loss_us_, 0);
    peers_.SendAnyway(peer, standing);
  }
}

// A link that another node has lost may be lost here too, so its other end is probed.
void Standings::On(NodeId from, Standing message, int64_t now_us) {
  uint64_t& heard = heard_sequence_[from];
  if (message.sequence <= heard) return;
  heard = std::exchange(message.sequence, 0);
  if (std::exchange(message.is_exact, false)) {
    peers_.version().Assume(kExactProtocol);
    latest_loss_us_ = std::max(latest_loss_us_, now_us - std::exchange(message.lost_for_us, 0));
  }
  for (const auto* const nodes : {&message.unreached, &message.missing_receiver}) {
    for (const NodeId node : *nodes) peers_.Probe(node, 0, now_us);
  }
  Note(from, message);
  TellAll(now_us);
}

void Standings::Note(NodeId from, const Standing& message) {
  ++changes_;
  said_.erase(from);
  if (message == Standing()) return;
  Said& said = said_[from] = {message, {}, {}};
  for (const Partition partition : message.without_vote) said.without_vote.set(partition);
  for (const Partition partition : message.without_way) said.without_way.set(partition);
}

const Standings::Said* Standings::SaidBy(NodeId node) const {
  const auto found = said_.find(node);
  return found != said_.end() && (node == self_ || peers_.health().Answers(node)) ? &found->second
                                                                                  : nullptr;
}

bool Standings::Misses(NodeId node, NodeId other) const {
  const Said* const said = SaidBy(node);
  if (said != nullptr && std::ranges::binary_search(said->standing.unreached, other)) return true;
  return other == self_ && std::ranges::any_of(said_, [&](const auto& each) {
           return std::ranges::binary_search(each.second.standing.missing_receiver, node) &&
                  SaidBy(each.first) != nullptr;
         });
}

bool Standings::IsBehind(NodeId node) const {
  return std::ranges::any_of(said_, [&](const auto& each) {
    return std::ranges::binary_search(each.second.standing.behind, node) &&
           SaidBy(each.first) != nullptr;
  });
}

bool Standings::HasVote(NodeId node, const PartitionSet& partitions) const {
  const Said* const said = SaidBy(node);
  return said == nullptr || said->standing.without_vote.empty() ||
         (said->without_vote & partitions).none();
}

bool Standings::HasWay(NodeId node, Partition partition) const {
  const Said* const said = SaidBy(node);
  return said == nullptr || !said->without_way[partition];
}

}  // namespace cartwheel::cluster
