#include "cluster/decision/releases.h"

#include <algorithm>

#include "storage/mutation.h"

namespace cartwheel::cluster {

Releases::Releases(const TeamContext& context, const TeamId& team, const TeamId& others,
                   const LeaseGrants& grants)
    : context_(context), team_(team), grants_(grants) {
  for (const NodeId node : others) followers_[node];
}

LogIndex Releases::Advance(const TeamLog& log, int64_t now_us) {
  by_majority_ = std::max(by_majority_, log.AppliedByMajority());
  leases_end_us_ = 0;
  next_us_ = INT64_MAX;
  const LogIndex released = log.state().log.start;
  LogIndex limit = by_majority_;
  for (auto& [node, follower] : followers_) {
    Follow(node, follower, log.AppliedBy(node), now_us);
    if (std::max(follower.applied, released) < by_majority_ &&
        HoldsBack(node, follower, log.term(), now_us))
      limit = std::min(limit, follower.applied);
  }
  return std::max(limit, released);
}

void Releases::Follow(NodeId node, Follower& follower, LogIndex applied, int64_t now_us) {
  const bool has_gone_on = std::exchange(follower.applied, applied) < applied;
  const bool is_late =
      follower.awaited != 0 && now_us >= follower.awaited_us + context_.options.late_us;
  if (applied >= (follower.awaited == 0 ? by_majority_ : follower.awaited)) {
    if (has_gone_on && !is_late) follower.is_passed_over = false;
    follower.awaited = 0;
  } else if (is_late || !context_.peers.health().Answers(node)) {
    context_.statistics.passed_over += std::exchange(follower.is_passed_over, true) ? 0 : 1;
    context_.peers.Probe(node, follower.awaited_us, now_us);
  }
  if (applied >= by_majority_ || follower.awaited != 0) return;
  follower.awaited = by_majority_;
  follower.awaited_us = now_us;
}

// Whether the entries that the follower lacks have to wait for it.
bool Releases::HoldsBack(NodeId node, Follower& follower, Term term, int64_t now_us) {
  const int64_t late_us = context_.options.late_us;
  const int64_t end_us = grants_.EndOf(node);
  const bool may_have_lease = now_us < end_us;
  if (!may_have_lease && (follower.is_passed_over || !context_.leases.is_enabled)) return false;
  leases_end_us_ = std::max(leases_end_us_, end_us);
  if (now_us < follower.awaited_us + late_us) {
    next_us_ = std::min(next_us_, follower.awaited_us + late_us);
    return true;
  }
  if (now_us >= follower.revoke_us && context_.is_exact()) {
    context_.Send(node, team_, RevokeLease{term});
    follower.revoke_us = now_us + late_us;
  }
  next_us_ = std::min({next_us_, end_us, now_us + late_us});
  return !IsPlanted(Mutation::kSkipsThirdOwner);
}

void Releases::Postpone(int64_t by_us) {
  for (auto& [node, follower] : followers_) follower.awaited_us += by_us;
}

// Without writes a follower cannot show that it keeps up again. So it gets another chance when it
// has all entries, and its last lease would be over.
bool Releases::Admit(NodeId node, const TeamLog& log, int64_t now_us) {
  Follower& follower = followers_.at(node);
  if (log.AppliedBy(node) == log.state().log.end() && now_us >= follower.awaited_us + kLeaseUs)
    follower.is_passed_over = false;
  return !follower.is_passed_over;
}

}  // namespace cartwheel::cluster
