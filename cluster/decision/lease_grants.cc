#include "cluster/decision/lease_grants.h"

#include <algorithm>

#include "storage/mutation.h"

namespace cartwheel::cluster {

void LeaseGrants::Grant(NodeId node, uint64_t round, int64_t now_us) {
  Lease& lease = leases_[node];
  lease.granted_until_us =
      now_us + (IsPlanted(Mutation::kGrantsWithoutMargin) ? kLeaseUs * 9 / 10 : kGrantUs);
  lease.round = std::max(lease.round, round);
}

void LeaseGrants::On(NodeId from, const LeaseEnded& message, Term promised) {
  Lease& lease = leases_[from];
  lease.is_known = true;
  if (message.round >= lease.round) lease.granted_until_us = 0;
  if (message.term >= promised) lease.inherited_until_us = 0;
}

void LeaseGrants::NoteFollows(NodeId node) {
  Lease& lease = leases_[node];
  lease.is_known = true;
  lease.inherited_until_us = 0;
}

void LeaseGrants::PeerDown(NodeId node) {
  leases_[node].round = 0;
}

LeaseGrants::Named LeaseGrants::Name(const TeamId& others, int64_t now_us) const {
  if (!context_.is_exact()) return std::nullopt;
  Named named(std::in_place);
  for (const NodeId node : others) {
    if (const int64_t left_us = EndOfGrant(node) - now_us; left_us > 0)
      named->emplace_back(node, std::min(left_us, kGrantUs));
  }
  return named;
}

void LeaseGrants::Inherit(const Named& named, const TeamId& others, int64_t now_us) {
  if (IsPlanted(Mutation::kIgnoresEarlierLeases)) return;
  const auto inherit = [&](NodeId node, int64_t left_us) {
    if (!std::ranges::binary_search(others, node)) return;
    int64_t& until_us = leases_[node].inherited_until_us;
    until_us = std::max(until_us, now_us + left_us);
  };
  if (named) {
    for (const auto& [node, left_us] : *named) inherit(node, left_us);
  } else if (context_.is_exact()) {
    for (const NodeId node : others) inherit(node, kGrantUs);
  }
}

int64_t LeaseGrants::EndOfGrant(NodeId node) const {
  const auto found = leases_.find(node);
  const Lease lease = found == leases_.end() ? Lease() : found->second;
  if (lease.is_known || !context_.is_exact() || IsPlanted(Mutation::kForgetsLeasesAtStart))
    return lease.granted_until_us;
  return std::max(lease.granted_until_us, context_.leases.started_us + kGrantUs);
}

int64_t LeaseGrants::EndOf(NodeId node) const {
  const auto found = leases_.find(node);
  return std::max(EndOfGrant(node), found == leases_.end() ? 0 : found->second.inherited_until_us);
}

}  // namespace cartwheel::cluster
