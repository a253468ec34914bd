#include "cluster/members/peers.h"

#include <algorithm>
#include <utility>

#include "cluster/base/time.h"
#include "cluster/members/work_notice.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {
namespace {

// A new answer counts an eighth, as in TCP's round trip times (RFC 6298).
constexpr int64_t kSmoothing = 8;

}  // namespace

Peers::Peers(NodeId self, std::span<const Member> members, const Options& options)
    : self_(self), options_(options) {
  SetMembers(members);
}

void Peers::SetMembers(std::span<const Member> members) {
  const auto own = std::ranges::find(members, self_, &Member::node);
  for (const Member& member : members) {
    if (member.node != self_)
      peers_[member.node].is_far = own != members.end() && member.region != own->region;
  }
  std::erase_if(peers_, [&](const auto& peer) {
    const bool gone = std::ranges::find(members, peer.first, &Member::node) == members.end();
    if (gone) std::erase(touched_, peer.first);
    if (gone) of_release_03_.erase(peer.first);
    return gone;
  });
  ++changes_;
}

Peers::Peer* Peers::Find(NodeId node) {
  const auto found = peers_.find(node);
  return found == peers_.end() ? nullptr : &found->second;
}

const Peers::Peer* Peers::Find(NodeId node) const {
  const auto found = peers_.find(node);
  return found == peers_.end() ? nullptr : &found->second;
}

bool Peers::LinkUp(NodeId node, int64_t now_us) {
  Peer* const peer = Find(node);
  if (peer == nullptr) return false;
  ++changes_;
  peer->linked = true;
  peer->silent = false;
  peer->accused_us = 0;
  peer->heard_us = now_us;
  peer->unheard_us = 0;
  peer->worked_at_us.reset();
  peer->backlog = 0;
  peer->large_backlog = 0;
  peer->full = false;
  peer->phase = Phase::kServes;
  peer->questions = {};
  peer->shortest_trip_us = 0;

  WaitForAgain(node);
  if (peer->is_far) Nudge(node, now_us);  // for the round trip
  return true;
}

bool Peers::LinkDown(NodeId node) {
  Peer* const peer = Find(node);
  if (peer == nullptr) return false;
  ++changes_;
  peer->linked = false;
  peer->accused_us = 0;
  peer->output.clear();
  peer->standing.clear();
  peer->mark = 0;
  // It may come back as another incarnation; its first answer will tell.
  return true;
}

bool Peers::IsLinked(NodeId node) const {
  const Peer* const peer = Find(node);
  return peer != nullptr && peer->linked;
}

bool Peers::HasRoom(const Peer& peer) const {
  return peer.linked &&
         peer.backlog + peer.output.size() <= options_.max_backlog_bytes + peer.large_backlog;
}

bool Peers::HasRoom(NodeId node) const {
  const Peer* const peer = Find(node);
  return peer != nullptr && HasRoom(*peer);
}

bool Peers::Answers(NodeId node) const {
  const Peer* const peer = Find(node);
  return peer != nullptr && peer->linked && !peer->silent;
}

void Peers::SetOfRelease03(NodeId node, bool is_of_it) {
  is_of_it ? void(of_release_03_.insert(node)) : void(of_release_03_.erase(node));
  ++changes_;
}

bool Peers::IsHealthy(NodeId node) const {
  const Peer* const peer = Find(node);
  return peer != nullptr && !peer->silent && HasRoom(*peer);
}

bool Peers::IsWell(NodeId node) const {
  const Peer* const peer = Find(node);
  return peer != nullptr && !peer->silent && !peer->full && HasRoom(*peer);
}

std::vector<NodeId> Peers::Linked() const {
  std::vector<NodeId> linked;
  for (const auto& [node, peer] : peers_) {
    if (peer.linked) linked.push_back(node);
  }
  return linked;
}

std::vector<NodeId> Peers::Healthy() const {
  std::vector<NodeId> healthy;
  for (const auto& [node, peer] : peers_) {
    if (IsHealthy(node)) healthy.push_back(node);
  }
  return healthy;
}

Peers::Phase Peers::PhaseOf(NodeId node) const {
  const Peer* const peer = Find(node);
  return peer == nullptr ? Phase::kServes : peer->phase;
}

void Peers::SetPhase(NodeId node, Phase phase) {
  if (Peer* const peer = Find(node)) peer->phase = phase;
}

bool Peers::IsFull(NodeId node) const {
  const Peer* const peer = Find(node);
  return peer == nullptr ? node == self_ && is_full_ : peer->full;
}

void Peers::SetFull(NodeId node, bool full) {
  if (Peer* const peer = Find(node)) peer->full = full;
  if (node == self_) is_full_ = full;
}

void Peers::Accuse(NodeId node, int64_t now_us) {
  Peer* const peer = Find(node);
  if (peer == nullptr || !peer->linked || peer->silent || peer->accused_us != 0) return;
  peer->accused_us = now_us;
  next_accused_us_ = std::min(next_accused_us_, now_us + options_.accused_answers_within_us);
  Nudge(node, now_us);
}

void Peers::Silence(NodeId node, Peer& peer) {
  peer.accused_us = 0;
  if (std::exchange(peer.silent, true)) return;
  silenced_.push_back(node);
  ++changes_;
}

void Peers::JudgeAccused(int64_t now_us) {
  if (now_us < next_accused_us_) return;
  next_accused_us_ = INT64_MAX;
  for (auto& [node, peer] : peers_) {
    if (peer.accused_us == 0) continue;
    const int64_t due_us =
        peer.accused_us + options_.accused_answers_within_us + peer.round_trip_us;
    if (now_us >= due_us) {
      Silence(node, peer);
    } else {
      next_accused_us_ = std::min(next_accused_us_, due_us);
    }
  }
}

void Peers::OnTime(int64_t now_us) {
  JudgeAccused(now_us);
  if (now_us < next_ping_us_) return;
  constexpr int64_t kSecondUs = 1'000'000;
  const int64_t every_us =
      std::max(options_.ping_every_us,
               static_cast<int64_t>(peers_.size()) * kSecondUs / options_.max_pings_a_second);
  next_ping_us_ = NextBeat(now_us, every_us);
  for (auto& [node, peer] : peers_) {
    if (!peer.linked) continue;
    if (now_us - peer.heard_us - peer.unheard_us >= options_.silent_intervals * every_us)
      Silence(node, peer);
    SendAnyway(node, Ping{.nonce = static_cast<uint64_t>(now_us)});
  }
}

void Peers::Heard(NodeId node, int64_t now_us) {
  Peer* const peer = Find(node);
  if (peer == nullptr) return;
  peer->heard_us = now_us;
  peer->questions.Heard();
  peer->unheard_us = 0;
  changes_ += std::exchange(peer->silent, false) ? 1 : 0;
  peer->accused_us = 0;
}

int64_t Peers::HeardAt(NodeId node) const {
  const Peer* const peer = Find(node);
  return peer == nullptr ? 0 : peer->heard_us;
}

int64_t Peers::NoteWork(NodeId node, int64_t worked_us, int64_t now_us) {
  Peer* const peer = Find(node);
  if (peer == nullptr) return 0;
  Heard(node, now_us);
  const auto before_us = std::exchange(peer->worked_at_us, now_us);
  return before_us ? std::min(worked_us, now_us - *before_us) : worked_us;
}

std::optional<int64_t> Peers::WorkedAt(NodeId node) const {
  const Peer* const peer = Find(node);
  return peer == nullptr ? std::nullopt : peer->worked_at_us;
}

int64_t Peers::OwesAnswerSince(NodeId node, int64_t asked_us) const {
  const Peer* const peer = Find(node);
  if (peer == nullptr) return asked_us;
  if (!peer->worked_at_us) return asked_us + peer->round_trip_us;
  return std::clamp(*peer->worked_at_us + peer->unheard_us, asked_us, asked_us + kLongestWorkUs) +
         peer->round_trip_us;
}

void Peers::Postpone(int64_t by_us) {
  for (auto& [node, peer] : peers_) {
    peer.unheard_us += by_us;
    if (peer.accused_us != 0) peer.accused_us += by_us;
  }
}

void Peers::Missed(NodeId node) {
  Peer* const peer = Find(node);
  if (peer != nullptr) Silence(node, *peer);
}

void Peers::MissedIfUnheard(NodeId node, int64_t asked_us, int64_t timeout_us, int64_t now_us) {
  Peer* const peer = Find(node);
  if (peer != nullptr && peer->linked && peer->heard_us < asked_us &&
      now_us >= OwesAnswerSince(node, asked_us) + timeout_us)
    Silence(node, *peer);
}

void Peers::Nudge(NodeId node, int64_t now_us) {
  Peer* const peer = Find(node);
  if (peer == nullptr || std::exchange(peer->nudged_us, now_us) == now_us) return;
  SendAnyway(node, Ping{.nonce = static_cast<uint64_t>(now_us)});
}

void Peers::NoteAnswer(NodeId node, int64_t took_us) {
  Peer* const peer = Find(node);
  if (peer == nullptr || took_us < 0) return;  // its request was postponed beyond now
  peer->answer_us =
      peer->answer_us == 0 ? took_us : peer->answer_us + (took_us - peer->answer_us) / kSmoothing;
}

bool Peers::IsFar(NodeId node) const {
  const Peer* const peer = Find(node);
  return peer != nullptr && peer->is_far;
}

// A ping that has waited for a link to heal says nothing about its length.
void Peers::NoteRoundTrip(NodeId node, int64_t took_us) {
  constexpr int64_t kLongestUs = 5'000'000;
  Peer* const peer = Find(node);
  if (peer == nullptr || !peer->is_far || took_us < 0 || took_us > kLongestUs) return;
  if (peer->shortest_trip_us == 0 || took_us < peer->shortest_trip_us)
    peer->shortest_trip_us = took_us;
  int64_t& smoothed_us = peer->round_trip_us;
  smoothed_us += (took_us - smoothed_us) / (smoothed_us == 0 ? 1 : kSmoothing / 2);
}

int64_t Peers::RoundTripTo(NodeId node) const {
  const Peer* const peer = Find(node);
  return peer == nullptr ? 0 : peer->round_trip_us;
}

int64_t Peers::ShortestRoundTripTo(NodeId node) const {
  const Peer* const peer = Find(node);
  return peer == nullptr ? 0 : peer->shortest_trip_us;
}

int64_t Peers::LongestRoundTrip() const {
  int64_t longest_us = 0;
  for (const auto& [node, peer] : peers_) longest_us = std::max(longest_us, peer.round_trip_us);
  return longest_us;
}

int64_t Peers::TypicalAnswer(NodeId node) const {
  const Peer* const peer = Find(node);
  return peer == nullptr ? 0 : peer->answer_us;
}

ActorId Peers::ActorAt(NodeId node, Partition partition) const {
  const Peer* const peer = Find(node);
  return peer == nullptr ? ActorId{} : peer->actors[partition];
}

void Peers::LearnActor(NodeId node, Partition partition, ActorId actor) {
  Peer* const peer = Find(node);
  if (peer == nullptr || actor == ActorId{}) return;
  peer->actors[partition] = actor;
}

void Peers::Mark() {
  for (auto& [node, peer] : peers_) {
    peer.mark = peer.output.size();
    peer.standing.clear();
  }
}

void Peers::Unsend() {
  for (auto& [node, peer] : peers_) {
    size_t end = peer.mark;
    for (const auto& [from, to] : std::exchange(peer.standing, {})) {
      std::copy(peer.output.data() + from, peer.output.data() + to, peer.output.data() + end);
      end += to - from;
    }
    peer.output.resize(end);
  }
}

bool Peers::BeginWhole() {
  if (std::exchange(in_whole_, true)) return false;
  for (auto& [node, peer] : peers_) peer.whole_from = peer.output.size();
  return true;
}

void Peers::EndWhole() {
  in_whole_ = false;
  if (IsPlanted(Mutation::kSplitsSteps)) return;
  for (auto& [node, peer] : peers_) {
    if (peer.output.size() > peer.whole_from) PutTogether(peer);
  }
}

// Either all of it stands whatever becomes of the commit, or nothing: else it cannot be one.
void Peers::PutTogether(Peer& peer) {
  const std::string frames = peer.output.substr(peer.whole_from);
  const auto first = PeekFrame(frames);
  const bool is_one = first && kFrameHead + first->payload.size() == frames.size();
  if (is_one || frames.size() + 2 * kFrameHead > kMaxFrameBytes) return;
  const auto stands = std::ranges::lower_bound(peer.standing, peer.whole_from, {},
                                               &std::pair<size_t, size_t>::first);
  size_t standing = 0;
  for (auto at = stands; at != peer.standing.end(); ++at) standing += at->second - at->first;
  if (standing != 0 && standing != frames.size()) return;
  peer.output.resize(peer.whole_from);
  AppendFrame(Together{.frames = frames}, peer.output);
  peer.standing.erase(stands, peer.standing.end());
  if (standing != 0) peer.standing.emplace_back(peer.whole_from, peer.output.size());
}

std::string Peers::TakeOutput(NodeId node) {
  Peer* const peer = Find(node);
  if (peer == nullptr) return {};
  if (std::exchange(peer->touched, false)) std::erase(touched_, node);
  peer->mark = 0;
  peer->standing.clear();
  constexpr size_t kMostReserved = 64UL << 10;
  peer->last_output = std::min(peer->output.size(), kMostReserved);
  peer->questions.Sent();
  return std::exchange(peer->output, {});
}

void Peers::NoteQuestion(NodeId node) {
  if (Peer* const peer = Find(node)) peer->questions.Add();
}

void Peers::HoldOutput(NodeId node) {
  Peer* const peer = Find(node);
  if (peer == nullptr) return;
  peer->mark = peer->output.size();
  peer->standing.clear();
}

bool Peers::MayHoldOutput(NodeId node) const {
  const Peer* const peer = Find(node);
  return peer != nullptr && peer->questions.MayHold(peer->output.size());
}

void Peers::SetBacklog(NodeId node, size_t bytes) {
  Peer* const peer = Find(node);
  if (peer == nullptr) return;
  peer->backlog = bytes;
  peer->large_backlog = std::min(peer->large_backlog, bytes + peer->output.size());
}

size_t Peers::LargeBacklog(NodeId node) const {
  const Peer* const peer = Find(node);
  return peer == nullptr ? 0 : peer->large_backlog;
}

size_t Peers::Backlog(NodeId node) const {
  const Peer* const peer = Find(node);
  return peer == nullptr ? 0 : peer->backlog;
}

void Peers::Touch(NodeId node, Peer& peer) {
  if (std::exchange(peer.touched, true)) return;
  touched_.push_back(node);
}

}  // namespace cartwheel::cluster
