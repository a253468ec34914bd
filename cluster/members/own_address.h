// Finds out where the other nodes reach this node.
//
// A member may come back anywhere. It sends a question to its own address in the agreed record, and
// sees whether it answers there itself. If not, it sends the proposer (roster.h) its new address
// until the record has that address.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "cluster/members/agreed_topology.h"
#include "cluster/members/asked_addresses.h"
#include "cluster/members/roster.h"

namespace cartwheel::cluster {

class OwnAddress {
 public:
  // All outlive it.
  OwnAddress(MembershipContext& context, const AgreedTopology& agreed, const Roster& roster,
             const AskedAddresses& addresses)
      : context_(context), agreed_(agreed), roster_(roster), addresses_(addresses) {}

  // This node has answered its own question at the address.
  void FoundSelf(const NodeAddress& at);
  // Another node has asked this one at the address, so others can reach it there too.
  void NoteAskedAt(const NodeAddress& at);
  // Another node has seen a question of this node come from that host.
  void NoteSeenHost(const std::string& host);

  // Returns the best address that is known. Its host may be empty.
  NodeAddress Best() const;
  // Returns this node's address if it differs from the one in the record. Returns nullopt if the
  // two are the same, or if the address is not known yet.
  std::optional<NodeAddress> New() const;
  // The node is not where the record has it, and does not know where it is.
  bool IsLost() const;
  void TellProposer(int64_t now_us);

  // Returns the request in which this node introduces itself. Outside of a cluster its cluster_id
  // is 0.
  JoinRequest RequestTo(const NodeAddress& to, uint64_t nonce) const;
  // Whether an operator has told this member to meet the address, and no member is there yet.
  bool IsInvited(const NodeAddress& address) const;

 private:
  const NodeAddress& Recorded() const;

  MembershipContext& context_;
  const AgreedTopology& agreed_;
  const Roster& roster_;
  const AskedAddresses& addresses_;
  NodeAddress self_found_;
  std::string seen_host_;
  int64_t apart_since_us_ = -1;  // since when a new address lacks a majority to agree on it, or -1
  bool said_apart_ = false;
};

}  // namespace cartwheel::cluster
