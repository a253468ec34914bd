// How a cluster goes on when most of its voters are lost, so that the register (paxos_register.h)
// cannot agree on anything. One member then makes the register's next record alone: a *recovery*.
//
// No node can tell a lost member from one that is cut off. So the voters may still run, and choose
// records of their own: a second history. Three rules join the two histories into one cluster:
// 1. A recovery raises the epoch by 2^32 plus a random number below 2^32. The voters would need
//    billions of changes to get there, and two recoveries do not end at the same epoch.
// 2. A node of any release adopts the record with the larger epoch, from whichever node of its
//    cluster it hears of it. If the record gives the node up, the node is linked with no member
//    any more, and is taken out. It keeps its keys, but a node of a cache drops them to join again.
// 3. The members that stay go on asking at the addresses of the members that were given up
//    (former_members.h). A member that misses another one asks too. So the histories meet as soon
//    as the network allows it.
// Until then no data pass between the histories, since a recovery gives every partition its new
// epoch, and a replica refuses requests of another epoch.
//
// An operator's recovery gives up every member that does not answer. A cache recovers by itself,
// and gives up only members that have a *successor*: a new node that answers at the member's
// address. A node of a cache never changes its address, and gets a new id at each start. So a
// member with a successor has ended. The voters that answer and the successors must be a majority
// of the voters. Therefore a network partition alone never makes a cache recover. And two sides
// that recover at once have a node in common, which passes the larger epoch on.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "cluster/base/levels.h"
#include "cluster/base/node_id.h"
#include "cluster/members/paxos_register.h"
#include "cluster/ring/topology.h"

namespace cartwheel::cluster {

// Whether the epochs of two records of one cluster are so far apart that the later record must come
// from a recovery which the earlier record does not include.
bool IsRecovery(uint64_t earlier_epoch, uint64_t later_epoch);

class Recovery {
 public:
  enum class GivesUp : uint8_t { kSucceeded, kAllThatDoNotAnswer };

  // `topology` is the topology in `record`, and both outlive this object. `answering` are the
  // members that answer, this node included. `newcomers` are the nodes that ask to join and were
  // reached at their addresses, each with the entry that it would get in the topology.
  Recovery(const Record& record, const Topology& topology, std::set<NodeId> answering,
           std::vector<TopologyMember> newcomers);

  // Whether the voters that answer and the successors of the other voters are together a majority
  // of the voters.
  bool HasEnoughSuccessors() const;
  // Returns the topology after the recovery, in which later moves replace the lost copies. The
  // epochs of its partitions are not final: RecordOf sets them.
  Topology Next(GivesUp gives_up) const;
  // Returns the register's record for `next`, a result of Next. `random` is any random number. It
  // becomes a part of the new epoch.
  Record RecordOf(Topology next, uint64_t random) const;
  // Returns the members and the data that `next` gives up, as lines for an operator.
  std::vector<std::string> Losses(const Topology& next, const Levels& levels) const;

 private:
  // Returns the newcomer that has the address of the member `node`, or kNoNode if there is none.
  NodeId SuccessorOf(NodeId node) const;
  // Returns the voters that answer, then the successors of voters.
  std::vector<NodeId> VotersAtHand() const;

  const Record& record_;
  const Topology& topology_;
  std::set<NodeId> answering_;
  std::vector<TopologyMember> newcomers_;
};

}  // namespace cartwheel::cluster
