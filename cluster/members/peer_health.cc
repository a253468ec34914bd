#include "cluster/members/peer_health.h"

#include <algorithm>

#include "cluster/members/work_notice.h"
#include "storage/check.h"

namespace cartwheel::cluster {

void PeerHealth::SetPeers(std::span<const NodeId> peers) {
  for (auto& [node, link] : peers_) {
    if (std::ranges::count(peers, node) == 0) EndDoubt(link);
  }
  peers_.SetPeers(peers);
  ++changes_;
}

void PeerHealth::LinkUp(NodeId peer, int64_t now_us) {
  Link* const link = peers_.Find(peer);
  storage::Check(link != nullptr, "only a peer has a link");
  EndDoubt(*link);
  *link = {.is_up = true, .heard_us = now_us, .worked_at_us = std::nullopt};
  ++changes_;
}

void PeerHealth::LinkDown(NodeId peer) {
  Link* const link = peers_.Find(peer);
  storage::Check(link != nullptr, "only a peer has a link");
  link->is_up = false;
  link->due_us = link->asked_us = 0;
  EndDoubt(*link);
  ++changes_;
}

std::vector<NodeId> PeerHealth::Linked() const {
  std::vector<NodeId> linked;
  for (const auto& [node, link] : peers_) {
    if (link.is_up) linked.push_back(node);
  }
  return linked;
}

// ---- signs of life

void PeerHealth::Heard(NodeId node, int64_t now_us) {
  Link* const link = peers_.Find(node);
  if (link == nullptr) return;
  link->heard_us = now_us;
  link->unheard_us = link->due_us = link->asked_us = 0;
  EndDoubt(*link);
  changes_ += std::exchange(link->is_silent, false) ? 1 : 0;
}

int64_t PeerHealth::HeardAt(NodeId node) const {
  const Link* const link = peers_.Find(node);
  return link == nullptr ? 0 : link->heard_us;
}

int64_t PeerHealth::NoteWork(NodeId node, int64_t worked_us, int64_t now_us) {
  Link* const link = peers_.Find(node);
  if (link == nullptr) return 0;
  Heard(node, now_us);
  if (worked_us > 0) link->kept_at_us = now_us;
  const auto before_us = std::exchange(link->worked_at_us, now_us);
  return before_us ? std::min(worked_us, now_us - *before_us) : worked_us;
}

std::optional<int64_t> PeerHealth::WorkedAt(NodeId node) const {
  const Link* const link = peers_.Find(node);
  return link == nullptr ? std::nullopt : link->worked_at_us;
}

bool PeerHealth::WasKeptFromAnswering(NodeId node, int64_t since_us) const {
  const Link* const link = peers_.Find(node);
  return link != nullptr && link->kept_at_us >= since_us;
}

int64_t PeerHealth::OwesAnswerSince(NodeId node, int64_t asked_us) const {
  const Link* const link = peers_.Find(node);
  const int64_t since_us =
      link == nullptr || !link->worked_at_us
          ? asked_us
          : std::clamp(*link->worked_at_us + link->unheard_us, asked_us, asked_us + kLongestWorkUs);
  return since_us + latency_.RoundTripTo(node);
}

void PeerHealth::Postpone(int64_t by_us) {
  for (auto& [node, link] : peers_) {
    link.unheard_us += by_us;
    if (link.due_us != 0) link.due_us += by_us;
    if (link.asked_us != 0) link.asked_us += by_us;
  }
}

// ---- silence

void PeerHealth::Silence(NodeId node, Link& link) {
  link.due_us = 0;
  EndDoubt(link);
  if (std::exchange(link.is_silent, true)) return;
  silenced_.push_back(node);
  ++changes_;
}

void PeerHealth::Missed(NodeId node) {
  if (Link* const link = peers_.Find(node)) Silence(node, *link);
}

void PeerHealth::MissedIfUnheard(NodeId node, int64_t asked_us, int64_t timeout_us,
                                 int64_t now_us) {
  Link* const link = peers_.Find(node);
  if (link != nullptr && link->is_up && link->heard_us < asked_us &&
      now_us >= OwesAnswerSince(node, asked_us) + timeout_us)
    Silence(node, *link);
}

void PeerHealth::SilenceUnheard(int64_t for_us, int64_t now_us) {
  for (auto& [node, link] : peers_) {
    if (link.is_up && now_us - link.heard_us - link.unheard_us >= for_us) Silence(node, link);
  }
}

bool PeerHealth::Accuse(NodeId node, int64_t due_us) {
  if (!Answers(node) || peers_.Find(node)->due_us != 0) return false;
  peers_.Find(node)->due_us = due_us;
  next_due_us_ = std::min(next_due_us_, due_us);
  return true;
}

void PeerHealth::JudgeAccused(int64_t now_us) {
  if (now_us < next_due_us_) return;
  next_due_us_ = INT64_MAX;
  for (auto& [node, link] : peers_) {
    if (link.due_us == 0) continue;
    const int64_t due_us = link.due_us + latency_.RoundTripTo(node);
    if (now_us >= due_us) {
      Silence(node, link);
    } else {
      next_due_us_ = std::min(next_due_us_, due_us);
    }
  }
}

// ---- questions

bool PeerHealth::Ask(NodeId node, int64_t asked_us, int64_t due_us) {
  if (!Answers(node) || AskedAt(node) != 0) return false;
  Link& link = *peers_.Find(node);
  link.asked_us = asked_us;
  link.due_us = link.due_us == 0 ? due_us : std::min(link.due_us, due_us);
  next_due_us_ = std::min(next_due_us_, due_us);
  return true;
}

int64_t PeerHealth::AskedAt(NodeId node) const {
  const Link* const link = peers_.Find(node);
  return link == nullptr ? 0 : link->asked_us;
}

void PeerHealth::Doubt(NodeId node) {
  storage::Check(Answers(node) && AskedAt(node) != 0, "only a peer that owes an answer is doubted");
  doubts_ += std::exchange(peers_.Find(node)->is_doubted, true) ? 0 : 1;
}

}  // namespace cartwheel::cluster
