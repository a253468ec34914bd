// Deletes the records that this node keeps of partitions that it does not own, once the owners of
// these partitions have them.
//
// A former owner asks the owners which writes they have received. It deletes the records that all
// owners have, in short steps. The other records get hints, and are deleted when the hints are
// delivered. So a change of the ring alone deletes nothing. An owner answers only if it knows the
// same epoch of the partition, in which no read is sent to this node any more. Its answer names
// only writes that it has itself.
//
// If a hint's target no longer owns the partition, this class readdresses it to the present owners.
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
    int64_t step_every_us = 5'000;  // the time between two steps, while work is left
    size_t walks_records = 500;     // the most records that one step looks at
    int64_t retry_us = 500'000;
  };
  // This bit is set in the ids of this class's requests, to tell them from the ids of other
  // senders.
  static constexpr uint64_t kIdBit = uint64_t{1} << 61;
  static bool IsCleanup(RequestId id) { return (static_cast<uint64_t>(id) >> 61) == 1; }

  // `store`, `ring` and `peers` must outlive this object.
  HandoffCleanup(Replica& store, const Ring& ring, Peers& peers, NodeId self,
                 const Options& options)
      : store_(store), ring_(ring), peers_(peers), self_(self), options_(options) {}

  // While this node is in no cluster, it keeps all its records.
  void SetInCluster(bool in_cluster) { in_cluster_ = in_cluster; }
  // Makes one step of the cleanup, if one is due. Returns whether it has changed the store.
  bool OnTime(Time now);
  int64_t NextDeadline() const { return in_cluster_ ? next_us_ : INT64_MAX; }
  void RingChanged(int64_t now_us);
  void On(NodeId from, const Fetched& message, int64_t now_us);

  // Whether this node is known to have no hints, and no records of partitions it does not own.
  bool IsDrained() const;
  // Whether this node may still have records of the partition that the cleanup has not looked at.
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
  // The nodes whose hints may have to be readdressed to the present owners. For each node, the
  // value is the store key of the last hint that was checked.
  std::map<NodeId, std::string> to_redirect_;
  bool looks_ = true;  // Look has to run: at the start, and after a change of the ring
  uint64_t next_id_ = 1;
  int64_t next_us_ = 0;
};

}  // namespace cartwheel::cluster
