#include "cluster/members/peers.h"

#include <utility>

#include "cluster/base/time.h"

namespace cartwheel::cluster {

Peers::Peers(NodeId self, std::span<const Member> members, const Options& options)
    : self_(self), options_(options) {
  SetMembers(members);
}

void Peers::SetMembers(std::span<const Member> members) {
  std::vector<NodeId> peers;
  for (const Member& member : members) {
    if (member.node != self_) peers.push_back(member.node);
  }
  latency_.SetPeers(peers);
  health_.SetPeers(peers);
  own_absence_.SetPeers(peers);
  status_.SetPeers(peers);
  version_.SetPeers(peers);
  outbox_.SetPeers(peers);
  nudged_us_.SetPeers(peers);
  const auto own = std::ranges::find(members, self_, &Member::node);
  for (const Member& member : members) {
    if (member.node != self_)
      latency_.SetFar(member.node, own != members.end() && member.region != own->region);
  }
}

bool Peers::LinkUp(NodeId node, int64_t now_us) {
  if (!IsMember(node)) return false;
  if (IsAlone()) own_absence_.NoteAlone(now_us);
  own_absence_.NoteReached(node, now_us);
  latency_.LinkUp(node);
  health_.LinkUp(node, now_us);
  status_.LinkUp(node);
  outbox_.LinkUp(node);
  if (latency_.IsFar(node)) Nudge(node, now_us);  // this ping measures the round trip
  return true;
}

bool Peers::LinkDown(NodeId node) {
  if (!IsMember(node)) return false;
  health_.LinkDown(node);
  outbox_.LinkDown(node);
  return true;
}

std::vector<NodeId> Peers::Healthy() const {
  std::vector<NodeId> healthy = health_.Linked();
  std::erase_if(healthy, [this](NodeId node) { return !IsHealthy(node); });
  return healthy;
}

void Peers::Nudge(NodeId node, int64_t now_us) {
  int64_t* const nudged_us = nudged_us_.Find(node);
  if (nudged_us == nullptr || std::exchange(*nudged_us, now_us) == now_us) return;
  SendAnyway(node, Ping{.nonce = static_cast<uint64_t>(now_us)});
}

void Peers::Accuse(NodeId node, int64_t now_us) {
  if (health_.Accuse(node, now_us + options_.accused_answers_within_us)) Nudge(node, now_us);
}

void Peers::Probe(NodeId node, int64_t since_us, int64_t now_us) {
  const int64_t unheard_us = now_us - std::max(since_us, health_.HeardAt(node));
  if (unheard_us >= probe_step_us() + latency_.RoundTripTo(node))
    Ask(node, now_us - probe_step_us(), /*calls_roll=*/!latency_.IsFar(node), now_us);
}

void Peers::On(NodeId /*from*/, const RollCall& message, Time now) {
  AskAllNear(now.monotonic_us);
  for (const NodeId missed : message.missed) {
    if (health_.Answers(missed)) SendAnyway(missed, RollCall{});
  }
}

void Peers::Ask(NodeId node, int64_t asked_us, bool calls_roll, int64_t now_us) {
  if (!health_.Ask(node, asked_us, asked_us + options_.probed_answers_within_us)) return;
  Nudge(node, now_us);
  std::erase_if(asked_, [node](const auto& each) { return each.first == node; });
  asked_.emplace_back(node, calls_roll);
  next_doubt_us_ = std::min(next_doubt_us_, asked_us + 2 * probe_step_us());
}

void Peers::AskAllNear(int64_t now_us) {
  for (const NodeId peer : health_.Linked()) {
    if (!latency_.IsFar(peer)) Ask(peer, now_us, /*calls_roll=*/false, now_us);
  }
}

void Peers::DoubtLate(int64_t now_us) {
  next_doubt_us_ = INT64_MAX;
  RollCall roll_call;
  std::erase_if(asked_, [&](const auto& each) {
    const NodeId node = each.first;
    if (!health_.Answers(node) || health_.AskedAt(node) == 0) return true;
    const int64_t due_us =
        health_.AskedAt(node) + 2 * (probe_step_us() + latency_.RoundTripTo(node));
    if (now_us < due_us) {
      next_doubt_us_ = std::min(next_doubt_us_, due_us);
      return false;
    }
    health_.Doubt(node);
    if (each.second) roll_call.missed.push_back(node);
    return true;
  });
  if (roll_call.missed.empty()) return;
  std::ranges::sort(roll_call.missed);
  AskAllNear(now_us);
  for (const NodeId peer : health_.Linked()) {
    if (version_.AllSpeak(kExactProtocol) && !latency_.IsFar(peer)) SendAnyway(peer, roll_call);
  }
}

// Whether the pings are so late that this node must have stood still.
bool Peers::IsOverdue(int64_t now_us) const {
  return next_ping_us_ != 0 && now_us - next_ping_us_ > options_.ping_every_us;
}

// Whether no peer of this node's region answers.
bool Peers::IsAlone() const {
  return std::ranges::none_of(health_.Linked(), [this](NodeId node) {
    return !latency_.IsFar(node) && health_.Answers(node);
  });
}

void Peers::OnTime(int64_t now_us) {
  const bool stood_still = IsOverdue(now_us);
  if (stood_still) own_absence_.NoteStandstill(now_us);
  health_.JudgeAccused(now_us);
  if (now_us >= next_doubt_us_) DoubtLate(now_us);
  if (now_us < next_ping_us_) return;
  const int64_t every_us =
      std::max(options_.ping_every_us,
               static_cast<int64_t>(health_.size()) * kSecondUs / options_.max_pings_a_second);
  next_ping_us_ = NextBeat(now_us, every_us);
  health_.SilenceUnheard(options_.silent_intervals * every_us, now_us);
  own_absence_.OnPings(every_us);
  // After a standstill all peers may seem silent, until this node has read what they have sent.
  if (!stood_still && IsAlone()) own_absence_.NoteAlone(now_us);
  for (const NodeId peer : health_.Linked())
    SendAnyway(peer, Ping{.nonce = static_cast<uint64_t>(now_us)});
}

}  // namespace cartwheel::cluster
