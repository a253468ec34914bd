// Deletes the records that this node keeps of partitions that it does not own, once the owners of
// these partitions have them.
//
// A former owner asks the owners which writes they have received. Records that all owners have are
// deleted, a few a turn. The others get hints, and are deleted when the hints are delivered. So
// nothing is deleted because of the ring alone: an owner answers only under the same epoch of the
// partition, when no reader can be sent here any more, and for the writes that it has itself.
//
// Hints for a node that does not own the partition any more go to the present owners.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cluster/base/node_id.h"
#include "cluster/base/time.h"
#include "cluster/members/peers.h"
#include "cluster/replica/replica.h"
#include "cluster/ring/ring.h"
#include "cluster/wire/message.h"

namespace cartwheel::cluster {

class HandoffCleanup {
 public:
  struct Options {
    int64_t step_every_us = 5'000;  // while there is something to do
    size_t walks_records = 500;     // of a step
    int64_t retry_us = 500'000;
  };
  // This bit sets the ids of this class's requests apart from other ids.
  static constexpr uint64_t kIdBit = uint64_t{1} << 61;
  static bool IsCleanup(RequestId id) { return (static_cast<uint64_t>(id) >> 61) == 1; }

  // All outlive it.
  HandoffCleanup(Replica& store, const Ring& ring, Peers& peers, NodeId self,
                 const Options& options)
      : store_(store), ring_(ring), peers_(peers), self_(self), options_(options) {}

  // While this node is in no cluster, it keeps all its records.
  void SetInCluster(bool in_cluster) { in_cluster_ = in_cluster; }
  // Returns whether it has changed the store.
  bool OnTime(Time now);
  int64_t NextDeadline() const { return in_cluster_ ? next_us_ : INT64_MAX; }
  void RingChanged(int64_t now_us);
  void On(NodeId from, const Fetched& message, int64_t now_us);

  // Whether this node is known to have no hints, and no records of partitions it does not own.
  bool IsDrained() const;
  // Whether records of the partition may be here that its owners still have to confirm.
  bool IsReleasing(Partition partition) const { return looks_ || left_.contains(partition); }
  size_t partitions_left() const { return left_.size(); }

 private:
  // A partition that this node does not own, but has records of.
  struct Left {
    std::map<NodeId, ReceivedDots> words;  // the received dots that each owner has reported
    std::string after;
    int64_t asked_us = 0;
  };

  void Look();
  bool WalkNext(Time now);
  bool Walk(Partition partition, Left& left, Time now);
  bool AskOwners(Partition partition, Left& left, int64_t now_us);
  bool Redirect(Time now);
  bool RedirectHintsOf(NodeId target, Time now);

  Replica& store_;
  const Ring& ring_;
  Peers& peers_;
  NodeId self_;
  Options options_;
  bool in_cluster_ = true;
  std::map<Partition, Left> left_;
  std::map<RequestId, Partition> asked_;
  // Targets whose hints are to be looked at, each with the last store key.
  std::map<NodeId, std::string> to_redirect_;
  bool looks_ = true;  // Look has to run: at the start, and after a change of the ring
  uint64_t next_id_ = 1;
  int64_t next_us_ = 0;
};

}  // namespace cartwheel::cluster
