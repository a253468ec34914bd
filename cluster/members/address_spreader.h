// Spreads the addresses (*places*) at which members have been found, so that others can link there.
//
// A node that answers with a member's id counts as that member, at whatever address it answers. The
// agreed topology gets the new address only later.
#pragma once

#include <utility>
#include <vector>

#include "cluster/members/agreed_topology.h"
#include "cluster/members/member_state_table.h"
#include "cluster/ring/known_addresses.h"

namespace cartwheel::cluster {

class AddressSpreader {
 public:
  // All arguments outlive this object.
  AddressSpreader(MembershipContext& context, const AgreedTopology& agreed,
                  const MemberStateTable& roster)
      : context_(context), agreed_(agreed), roster_(roster) {}

  // Notes that this node has found the member `node` at the address `at`. If that address is new,
  // and is not the one in the topology, this node tells the other linked members.
  void FoundMember(NodeId node, const NodeAddress& at);
  // Notes that another member has found the member `node` at the address `at`.
  void HeardOf(NodeId node, const NodeAddress& at);
  // Tells the newly linked member `to` the latest place of each other member, if that place differs
  // from the member's address in the topology.
  void TellPlaces(NodeId to);
  void ForgetFormerMembers();

  // Returns the addresses at which the member may be, the likeliest one first.
  std::vector<NodeAddress> PlacesOf(NodeId node) const;
  // Returns the members for which a new place has been noted since the last call.
  std::vector<NodeId> TakeFound() { return std::exchange(found_, {}); }

 private:
  void TellPlace(NodeId to, const TopologyMember& member, const NodeAddress& at);

  MembershipContext& context_;
  const AgreedTopology& agreed_;
  const MemberStateTable& roster_;
  KnownAddresses places_;
  std::vector<NodeId> found_;
};

}  // namespace cartwheel::cluster
