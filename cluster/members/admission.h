// Lets in the nodes that ask to join, and records the new addresses of members.
//
// A node may join at any time if it holds no keys, but only at an address where a member has
// reached it. The proposer (member_state_table.h) makes one change of all requests that come within
// a short time. A new member either owns its share at once, or owns nothing until an operator runs
// CLUSTER COMMIT. But no member waits for the operator while keys have too few copies
// (enough_owners.h).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cluster/members/agreed_topology.h"
#include "cluster/members/asked_addresses.h"
#include "cluster/members/member_state_table.h"
#include "cluster/members/own_address.h"

namespace cartwheel::cluster {

class Admission {
 public:
  // All arguments must outlive this object.
  Admission(MembershipContext& context, AgreedTopology& agreed, const MemberStateTable& roster,
            AskedAddresses& addresses, const OwnAddress& own_address)
      : context_(context),
        agreed_(agreed),
        roster_(roster),
        addresses_(addresses),
        own_address_(own_address) {}

  // WhyNot returns why the node may not join. WhyNotThere returns what is wrong with the address in
  // the node's waiting request: no node answers there, or another node does. Each reason is one
  // line, or empty if no reason is known.
  std::string WhyNot(const JoinRequest& request) const;
  std::string WhyNotThere(const JoinRequest& request) const;
  // Adds the request to the waiting ones, and has its address checked. The request is dropped if
  // the node does not repeat it within three seconds.
  void Admit(const JoinRequest& request, int64_t now_us);
  // Call this when a node has answered at `at`. If that node has a waiting request with this
  // address, the request is passed on now, provided that another node is known as the proposer.
  void PassOnFound(const NodeAddress& at);
  void DropAll() { pending_.clear(); }

  std::vector<NodeAddress> PendingAddresses() const;
  // Whether a waiting request names the address, and the asking node has not been reached there
  // yet.
  bool IsAwaited(const NodeAddress& address) const;
  // Returns the new nodes that wait to join and have been reached at their addresses. Each has the
  // weights with which a recovery would make it a member.
  std::vector<TopologyMember> Newcomers() const;

  void OnTime(int64_t now_us);
  int64_t NextDeadline() const;
  void ProposeNotBefore(int64_t at_us) { propose_not_before_us_ = at_us; }
  // Sets the tag rules that begin when a new member gets its share without CLUSTER COMMIT.
  void SetLearnt(std::vector<TagRule> rules) { learnt_ = std::move(rules); }

 private:
  struct Pending {
    TopologyMember member;
    JoinRequest request;
    int64_t first_us = 0;  // when the node first asked with this address
    int64_t last_us = 0;
  };

  std::optional<bool> IsThere(const Pending& pending) const;
  const TopologyMember* WhoseAddressItHas(const TopologyMember& asks) const;
  bool MayOwnAtOnce(const TopologyMember& asks) const;
  TopologyMember LetIn(const TopologyMember& asks, bool empty) const;
  void ForgetPending(int64_t now_us);
  bool MayBeFoundEmpty(int64_t now_us) const;
  void ProposeDue(int64_t now_us);
  void ProposeEnoughOwners(int64_t now_us);

  MembershipContext& context_;
  AgreedTopology& agreed_;
  const MemberStateTable& roster_;
  AskedAddresses& addresses_;
  const OwnAddress& own_address_;
  std::map<NodeId, Pending> pending_;
  int64_t propose_not_before_us_ = 0;
  std::vector<TagRule> learnt_;
};

}  // namespace cartwheel::cluster
