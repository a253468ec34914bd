// How a cluster goes on when most of its voters are lost, so that the register cannot agree on
// anything. One member then makes the next record alone: a *recovery*.
//
// No node can tell a lost member from one that is cut off. So the voters may still run, and choose
// records of their own. Three rules make one cluster of the two histories:
// 1. A recovery raises the epoch by 2^32 and a random number below that. The voters would need
//    billions of changes to get there, and two recoveries do not end at the same epoch.
// 2. A node of any release adopts the record with the larger epoch, from whichever node of its
//    cluster it hears of it. If the record gives the node up, the node is linked with no member
//    any more, and is taken out. It keeps its keys, unless it is of a cache and joins again.
// 3. The members that stay go on asking at the addresses of the members that were given up
//    (former_members.h). A member that misses another one asks too. So the histories meet as soon
//    as the network allows it.
// Until then no data pass between the histories: a recovery gives every partition its own epoch.
//
// An operator's recovery gives up every member that does not answer. A cache recovers by itself,
// and gives up only members that have a *successor*: a new node that answers at the member's
// address. A node with data in memory only never moves, and never starts again under its id. So
// such a member has ended. The voters that answer and the successors must be a majority of the
// voters. Therefore a cut alone never causes a recovery, and two sides that recover at once share a
// node, which passes the larger epoch on.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "cluster/base/levels.h"
#include "cluster/base/node_id.h"
#include "cluster/members/register.h"
#include "cluster/ring/topology.h"

namespace cartwheel::cluster {

// Whether the later record of a cluster comes from a recovery that the earlier one does not know.
bool IsRecovery(uint64_t earlier_epoch, uint64_t later_epoch);

class Recovery {
 public:
  enum class GivesUp : uint8_t { kSucceeded, kAllThatDoNotAnswer };

  // `topology` is that of the `record`, and both outlive the recovery. `answering`: members, this
  // node among them. `newcomers`: nodes that ask to be let in and were reached, as they would be
  // members.
  Recovery(const Record& record, const Topology& topology, std::set<NodeId> answering,
           std::vector<TopologyMember> newcomers);

  // Whether the voters that answer and the successors of the others are a majority.
  bool HasEnoughSuccessors() const;
  // Returns the topology after the recovery; RecordOf sets its epochs. Moves replace lost copies.
  Topology Next(GivesUp gives_up) const;
  // Returns the record of that topology. `random`: any number.
  Record RecordOf(Topology next, uint64_t random) const;
  // Returns the members and the data that `next` gives up, as lines for an operator.
  std::vector<std::string> Losses(const Topology& next, const Levels& levels) const;

 private:
  // Returns the newcomer at the address of the member, or kNoNode.
  NodeId SuccessorOf(NodeId node) const;
  // Returns the voters that answer, then the successors of voters.
  std::vector<NodeId> VotersAtHand() const;

  const Record& record_;
  const Topology& topology_;
  std::set<NodeId> answering_;
  std::vector<TopologyMember> newcomers_;
};

}  // namespace cartwheel::cluster
