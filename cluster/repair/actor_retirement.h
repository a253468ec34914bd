// Closes the actors under which no node writes any more: those of replicas that lost data, of
// members that were taken out, and of former owners. Some of their writes may have reached no node
// that is left. Such a gap would stay in every owner's received dots, and the floor (floor.h) could
// never pass it. Then no tombstone whose context has a later write of that actor could ever be
// forgotten, nor could a counter entry of that actor.
//
// All writes of a *closed* actor count as received, also those that never came. In each *round*,
// the first owner of a partition looks for actors to close, and asks all members about them. It
// closes an actor once it has found in two rounds in a row that
//   1. the owners are complete and have received the same writes of the actor;
//   2. no member writes as the actor, or keeps data for other nodes that might hold its writes.
// The time between two rounds is longer than any message is under way. The other owners learn that
// the actor is closed when they join the first owner's received dots (anti_entropy.h).
//
// A member that is asked about its own actor, in a partition that it does not own, takes a new
// actor once it keeps no data for other nodes. If an actor were closed while its node still writes,
// that node would hear of a dot of its own that it never made, and take a new actor as well
// (RotateIfBehind).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "cluster/base/node_id.h"
#include "cluster/members/peers.h"
#include "cluster/repair/handoff_cleanup.h"
#include "cluster/repair/tombstone_collector.h"
#include "cluster/replica/replica.h"
#include "cluster/ring/ring.h"
#include "cluster/wire/message.h"

namespace cartwheel::cluster {

class ActorRetirement {
 public:
  struct Options {
    int64_t every_us = 30'000'000;  // the time from one round to the next
    size_t most_actors = 16;        // the most actors of one partition that a round asks about
  };

  // `store`, `ring`, `collector`, `cleanup` and `peers` must outlive this object.
  ActorRetirement(Replica& store, const Ring& ring, TombstoneCollector& collector,
                  const HandoffCleanup& cleanup, Peers& peers, NodeId self, const Options& options)
      : store_(store),
        ring_(ring),
        collector_(collector),
        cleanup_(cleanup),
        peers_(peers),
        self_(self),
        options_(options) {}

  // Each of these three functions returns whether it has changed the store.
  bool OnTime(int64_t now_us);
  bool On(NodeId from, const AskFormer& message);
  bool On(NodeId from, const FormerReply& message);

  int64_t NextDeadline() const { return next_us_; }
  void SetEvery(int64_t every_us) { options_.every_us = every_us; }
  void RingChanged(const PartitionSet& changed);
  // Sets the partitions for which a team's log has writes that the replica may still lack. Those
  // writes may yet be chosen, so this node objects to closing any actor of these partitions.
  void SetLogged(const PartitionSet& partitions) { logged_ = partitions; }
  // Abandons the current round and the result of the round before, as all members have to answer.
  void PeerDown(NodeId peer);

  uint64_t closed() const { return closed_; }  // how many actors this node has closed

 private:
  using Actors = std::vector<ActorId>;  // sorted in ascending order
  using Found = std::map<Partition, Actors>;

  Actors FindIn(Partition partition) const;
  Found FindAll() const;
  std::optional<std::vector<const OwnerWord*>> WordsOfOthers(Partition partition) const;
  bool IsKept(const AskFormer::Actor& asked) const;
  AskFormer Question() const;
  void Abandon();
  bool EndRound();
  void Close(Partition partition, const Actors& actors);

  Replica& store_;
  const Ring& ring_;
  TombstoneCollector& collector_;
  const HandoffCleanup& cleanup_;
  Peers& peers_;
  NodeId self_;
  Options options_;
  int64_t next_us_ = 0;
  // The actors that the current round asks about. A partition is removed when a member objects, for
  // example because it still writes as one of the actors.
  Found asked_;
  RequestId round_{};
  std::set<NodeId> waiting_;  // the members that have not answered in this round yet
  Found passed_;              // the actors to which no member objected in the round before
  PartitionSet logged_;
  uint64_t closed_ = 0;
};

}  // namespace cartwheel::cluster
