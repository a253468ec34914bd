// Lets in the nodes that ask to join, and records the new addresses of members.
//
// A node is let in at any time if it is empty, and only at an address where a member has reached
// it. The proposer (roster.h) gathers the requests of a moment into one change. A new member owns
// its share at once, or nothing until an operator commits the plan. But no member waits for the
// operator while there are too few copies (enough_owners.h).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cluster/members/agreed_topology.h"
#include "cluster/members/asked_addresses.h"
#include "cluster/members/own_address.h"
#include "cluster/members/roster.h"

namespace cartwheel::cluster {

class Admission {
 public:
  // All outlive it.
  Admission(MembershipContext& context, AgreedTopology& agreed, const Roster& roster,
            AskedAddresses& addresses, const OwnAddress& own_address)
      : context_(context),
        agreed_(agreed),
        roster_(roster),
        addresses_(addresses),
        own_address_(own_address) {}

  // WhyNot returns why the node may not join, and WhyNotThere why the address of its waiting
  // request will not do. Each reason is one line, or empty if there is none.
  std::string WhyNot(const JoinRequest& request) const;
  std::string WhyNotThere(const JoinRequest& request) const;
  // The request waits, as long as the node repeats it, and the node's address is checked meanwhile.
  void Admit(const JoinRequest& request, int64_t now_us);
  // A node has answered at the address. If its request waits, the proposer gets the request now.
  void PassOnFound(const NodeAddress& at);
  void DropAll() { pending_.clear(); }

  std::vector<NodeAddress> PendingAddresses() const;
  // Whether a request names the address, and its node has not been reached there.
  bool IsAwaited(const NodeAddress& address) const;
  // Returns the nodes that wait and have been reached, as a recovery would let them in.
  std::vector<TopologyMember> Newcomers() const;

  void OnTime(int64_t now_us);
  int64_t NextDeadline() const;
  void ProposeNotBefore(int64_t at_us) { propose_not_before_us_ = at_us; }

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
  const Roster& roster_;
  AskedAddresses& addresses_;
  const OwnAddress& own_address_;
  std::map<NodeId, Pending> pending_;
  int64_t propose_not_before_us_ = 0;
};

}  // namespace cartwheel::cluster
