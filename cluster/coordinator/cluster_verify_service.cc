#include "cluster/coordinator/cluster_verify_service.h"

#include <algorithm>
#include <utility>

namespace cartwheel::cluster {
namespace {

// Each verification has its own range of this many ids for its questions about keys. So the id of
// an answer, divided by this number, is the id of the verification.
constexpr uint64_t kQuestionsOfOne = uint64_t{1} << 20;

}  // namespace

RequestId ClusterVerifyService::Begin(bool with_keys, Time now) {
  const RequestId id{next_id_++};
  verifications_.emplace(
      id, Verifying{.roots = MerkleRootCheck(ring_, options_.roots, now.monotonic_us),
                    .wants_keys = with_keys});
  OnTime(now);
  return id;
}

void ClusterVerifyService::OnTime(Time now) {
  for (auto& [id, verifying] : verifications_) {
    verifying.roots.OnTime(now.monotonic_us);
    if (verifying.roots.IsRoundDue(now.monotonic_us)) AskForRoots(id, verifying.roots, now);
    if (verifying.WaitsForKeys()) AskForKeys(id, verifying, now);
  }
}

void ClusterVerifyService::PeerDown(NodeId peer, Time now) {
  for (auto& [id, verifying] : verifications_) {
    verifying.roots.Lost(peer, now.monotonic_us);
    if (verifying.keys) verifying.keys->Lost(peer, now.monotonic_us);
  }
}

void ClusterVerifyService::AskForRoots(RequestId id, MerkleRootCheck& verification, Time now) {
  const int64_t now_us = now.monotonic_us;
  std::vector<NodeId> members = peers_.Healthy();
  members.insert(std::ranges::upper_bound(members, self_), self_);
  verification.BeginRound(members, now_us);
  for (const NodeId node : members) {
    if (node == self_) {
      verification.Answered(node, trees_.Roots(now_us), now_us);
    } else if (!peers_.Send(node, AskRoots{.id = id})) {
      verification.Lost(node, now_us);
    }
  }
}

// Sends the questions that find the differing keys. The outer loop is needed because a question
// that cannot be sent, or that this node answers itself at once, may lead to new questions.
void ClusterVerifyService::AskForKeys(RequestId id, Verifying& verifying, Time now) {
  const int64_t now_us = now.monotonic_us;
  if (!verifying.keys) {
    verifying.keys.emplace(ring_, verifying.roots.result().different,
                           static_cast<uint64_t>(id) * kQuestionsOfOne, options_.keys, now_us);
  }
  DifferingKeys& keys = *verifying.keys;
  keys.OnTime(now_us);
  for (auto questions = keys.TakeQuestions(); !questions.empty();
       questions = keys.TakeQuestions()) {
    for (const auto& [node, question] : questions) {
      if (node == self_) {
        std::vector<PartitionReader::NamedDigest> names;
        keys.Answered(node, DigestsFor(question, names, now), now_us);
      } else if (!peers_.Send(node, question)) {
        keys.Lost(node, now_us);
      }
    }
  }
}

int64_t ClusterVerifyService::NextDeadline() const {
  int64_t next_us = INT64_MAX;
  for (const auto& [id, verifying] : verifications_) {
    next_us = std::min(next_us, verifying.roots.NextDeadline());
    if (!verifying.WaitsForKeys()) continue;
    next_us = std::min(next_us, verifying.keys ? verifying.keys->NextDeadline() : 0);
  }
  return next_us;
}

std::optional<ClusterVerifyService::Done> ClusterVerifyService::TakeDone() {
  const auto over =
      std::ranges::find_if(verifications_, [](const auto& each) { return each.second.IsOver(); });
  if (over == verifications_.end()) return std::nullopt;
  const Verifying& verifying = over->second;
  Done done{.id = over->first, .verified = verifying.roots.result(), .keys = {}};
  if (verifying.keys) done.keys = verifying.keys->result();
  verifications_.erase(over);
  return done;
}

// The key names in the result are views into `keys`.
Digests ClusterVerifyService::DigestsFor(const AskDigests& message,
                                         std::vector<PartitionReader::NamedDigest>& keys,
                                         Time now) {
  ComparisonService::Told told = trees_.Tell(message, now.monotonic_us);
  keys = std::move(told.keys);
  Digests digests{.id = message.id, .refusal = told.refusal, .leaves = std::move(told.leaves)};
  for (const auto& [database, key, digest] : keys)
    digests.keys.push_back({{database, key}, digest});
  return digests;
}

void ClusterVerifyService::On(NodeId from, const AskDigests& message, Time now) {
  std::vector<PartitionReader::NamedDigest> names;
  peers_.Send(from, DigestsFor(message, names, now));
}

void ClusterVerifyService::On(NodeId from, const Digests& message, Time now) {
  const RequestId id{static_cast<uint64_t>(message.id) / kQuestionsOfOne};
  const auto found = verifications_.find(id);
  if (found == verifications_.end() || !found->second.keys) return;
  found->second.keys->Answered(from, message, now.monotonic_us);
  OnTime(now);
}

void ClusterVerifyService::On(NodeId from, const AskRoots& message, Time now) {
  peers_.Send(from, RootsReply{.id = message.id, .roots = trees_.Roots(now.monotonic_us)});
}

void ClusterVerifyService::On(NodeId from, const RootsReply& message, Time now) {
  const auto found = verifications_.find(message.id);
  if (found == verifications_.end()) return;
  found->second.roots.Answered(from, message.roots, now.monotonic_us);
  OnTime(now);
}

}  // namespace cartwheel::cluster
