// Spreads the addresses (*places*) at which members have been found, so that others can link there.
//
// The node that answers with a member's id is that member, wherever it is. The agreed topology gets
// the new address later.
#pragma once

#include <utility>
#include <vector>

#include "cluster/members/agreed_topology.h"
#include "cluster/members/roster.h"
#include "cluster/ring/known_places.h"

namespace cartwheel::cluster {

class MemberPlaces {
 public:
  // All outlive it.
  MemberPlaces(MembershipContext& context, const AgreedTopology& agreed, const Roster& roster)
      : context_(context), agreed_(agreed), roster_(roster) {}

  // This node has found the member there, and tells the others.
  void FoundMember(NodeId node, const NodeAddress& at);
  // Another member has found it there.
  void HeardOf(NodeId node, const NodeAddress& at);
  // Tells a newly linked member of all places that differ from the record.
  void TellPlaces(NodeId to);
  void ForgetFormerMembers();

  // Returns where the member may be, the likeliest place first.
  std::vector<NodeAddress> PlacesOf(NodeId node) const;
  // Returns the members that have been found at another place since the last call.
  std::vector<NodeId> TakeFound() { return std::exchange(found_, {}); }

 private:
  void TellPlace(NodeId to, const TopologyMember& member, const NodeAddress& at);

  MembershipContext& context_;
  const AgreedTopology& agreed_;
  const Roster& roster_;
  KnownPlaces places_;
  std::vector<NodeId> found_;
};

}  // namespace cartwheel::cluster
