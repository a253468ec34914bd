#include "cluster/members/standings.h"

#include <algorithm>
#include <utility>

namespace cartwheel::cluster {

void Standings::Look(const Hints& hints) {
  const auto is_owed = [&hints](NodeId node) { return hints.HasAnyFor(node); };
  if (std::exchange(peer_changes_, peers_.health().changes()) == peers_.health().changes() &&
      std::ranges::all_of(own_.behind, is_owed))
    return;
  Standing now{.without_vote = without_vote_};
  for (const NodeId node : ring_.near()) {
    if (node == self_ || ring_.IsGone(node)) continue;
    if (!peers_.health().Answers(node)) {
      caught_up_.erase(node);
      now.unreached.push_back(node);
    } else if (!caught_up_.contains(node)) {
      is_owed(node) ? now.behind.push_back(node) : void(caught_up_.insert(node));
    }
  }
  own_ = std::move(now);
  Note(self_, own_);
  TellAll();
}

void Standings::SetWithoutVote(const PartitionSet& partitions) {
  without_vote_ = ListOf(partitions);
  peer_changes_ = UINT64_MAX;
}

void Standings::PeerUp(NodeId peer, const Hints& hints) {
  said_.erase(peer);
  caught_up_.erase(peer);
  told_.erase(peer);
  heard_sequence_.erase(peer);
  Look(hints);
}

void Standings::TellAll() {
  for (const NodeId peer : peers_.health().Linked()) {
    Standing standing = own_;
    for (const auto& [node, said] : said_) {
      if (node != self_ && Misses(node, peer)) standing.missing_receiver.push_back(node);
    }
    const auto [told, is_first] = told_.try_emplace(peer);
    if (std::exchange(told->second, standing) == standing && !is_first) continue;
    standing.sequence = ++sequence_;
    peers_.SendAnyway(peer, standing);
  }
}

void Standings::On(NodeId from, Standing message) {
  uint64_t& heard = heard_sequence_[from];
  if (message.sequence <= heard) return;
  heard = std::exchange(message.sequence, 0);
  Note(from, message);
  TellAll();
}

void Standings::Note(NodeId from, const Standing& message) {
  said_.erase(from);
  if (message == Standing()) return;
  Said& said = said_[from] = {message, {}};
  for (const Partition partition : message.without_vote) said.without_vote.set(partition);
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

}  // namespace cartwheel::cluster
