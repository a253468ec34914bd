// Finds out where the other nodes reach this node.
//
// A member may have another address after a restart. So it sends a question (join.h) to the address
// that the agreed topology has for it, and checks whether the answer comes from itself. If not, it
// keeps sending its new address to the proposer (member_state_table.h) until the topology has that
// address.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "cluster/members/agreed_topology.h"
#include "cluster/members/asked_addresses.h"
#include "cluster/members/member_state_table.h"

namespace cartwheel::cluster {

class OwnAddress {
 public:
  // All arguments outlive this object.
  OwnAddress(MembershipContext& context, const AgreedTopology& agreed,
             const MemberStateTable& roster, const AskedAddresses& addresses)
      : context_(context), agreed_(agreed), roster_(roster), addresses_(addresses) {}

  // Notes that a question which this node sent to the address has arrived at this node itself. The
  // call is ignored unless an operator has named that address (AskedAddresses::WasGiven).
  void FoundSelf(const NodeAddress& at);
  // Notes that another node has reached this node at the address, so others can reach it there too.
  // The call is ignored if this node has already found an address of its own.
  void NoteAskedAt(const NodeAddress& at);
  // Notes the host from which, as another node reports, a question of this node has come.
  void NoteSeenHost(const std::string& host);

  // Returns the best guess at this node's address. The host is empty if it is not known yet.
  NodeAddress Best() const;
  // Returns this node's address if it differs from the one in the topology. Returns nullopt if the
  // two are the same, or if the address is not known yet.
  std::optional<NodeAddress> New() const;
  // Whether this member was not reached at its address in the topology, and knows no other host for
  // itself.
  bool IsLost() const;
  void TellProposer(int64_t now_us);

  // Returns the request in which this node introduces itself to the node at `to`. The request's
  // cluster_id is 0 if this node is in no cluster.
  JoinRequest RequestTo(const NodeAddress& to, uint64_t nonce) const;
  // Whether this node is a member of a cluster of several nodes, an operator has named the address
  // in CLUSTER MEET, and no member has answered at that address yet.
  bool IsInvited(const NodeAddress& address) const;

 private:
  const NodeAddress& Recorded() const;

  MembershipContext& context_;
  const AgreedTopology& agreed_;
  const MemberStateTable& roster_;
  const AskedAddresses& addresses_;
  NodeAddress self_found_;
  std::string seen_host_;
  // Since when this node has had a new address but no link to a majority of the voters, which must
  // agree on that address. It is -1 while that is not so.
  int64_t apart_since_us_ = -1;
  bool said_apart_ = false;
};

}  // namespace cartwheel::cluster
