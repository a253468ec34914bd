// One page of a listing over all nodes, at the node that its client is connected to: what every
// member that can be reached lists from one place on becomes one list.
//
// All members are asked, rather than R of each partition: a page is then one round trip whatever
// the ring looks like, and stand-ins need not be worked out, as they answer too. Each member lists
// only its share, so that together they list about as many keys as were asked for.
//
// Replicas may differ. A key on which the complete owners of its partition agree, R of them at
// least, is there; any other has to be looked at with a read, which repairs it as well.
//
// Time is monotonic microseconds and never goes back from call to call.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "cluster/base/levels.h"
#include "cluster/base/node_id.h"
#include "cluster/base/scan_place.h"
#include "cluster/coordinator/read_quorum.h"
#include "cluster/replica/replica.h"
#include "cluster/ring/ring.h"

namespace cartwheel::cluster {

// Of about `count` keys in the whole cluster, how many each of its members has to list.
size_t ShareOfPage(const Ring& ring, size_t count);

class ListQuorum {
 public:
  struct Answer {
    KeyPage page;
    bool complete = true;        // no partition of the page rebuilds at the node
    uint64_t database_keys = 0;  // that the replica has in the whole database
  };
  struct Key {
    std::string key;
    bool agreed = false;  // the key exists; if false, a read has to find out

    bool operator==(const Key&) const = default;
  };

  // `asked`: members that can be reached. `ring` outlives it. Levels are valid.
  ListQuorum(const Ring& ring, std::span<const NodeId> asked, const Levels& levels, ScanPlace from,
             ScanPlace until, const ReadQuorum::Options& options, int64_t now_us);

  // Call when the owners change, but not once there is an outcome. The nodes in `asked` are asked
  // instead, and earlier answers count no more.
  void Restart(std::span<const NodeId> asked);

  // Only the first answer of a node counts, and none that was not asked for.
  void Answered(NodeId node, Answer answer, int64_t now_us);
  // No answer can come any more.
  void Lost(NodeId node, int64_t now_us);
  void OnTime(int64_t now_us);
  // Gives the node more time to answer, if it is awaited. kNoNode stands for all nodes.
  void Postpone(int64_t by_us, NodeId node);
  // Returns nullopt if the listing is over.
  std::optional<int64_t> NextDeadline() const;

  // The outcome is set once, when each node has answered or is not waited for any more.
  const std::optional<ReadOutcome>& outcome() const { return outcome_; }
  bool IsOver() const { return outcome_.has_value(); }

  // If the outcome is kAnswered: the keys before next(), in store order.
  const std::vector<Key>& keys() const { return keys_; }
  ScanPlace next() const { return next_; }
  // About how many keys the database has, from the counts of the nodes whose answers are complete,
  // scaled by the partitions that they own. Exact while replicas are equal and all nodes answer.
  uint64_t database_keys() const { return database_keys_; }

 private:
  struct Asked {
    NodeId node;
    bool waiting = true;
    std::optional<Answer> answer{};
  };

  void StopWaiting();
  void Advance();
  std::optional<ReadOutcome> TooFew() const;
  void Unite();
  bool AllOwnersList(Partition partition, std::span<const NodeId> listed_by) const;
  uint64_t EstimateKeys() const;

  const Ring& ring_;
  Levels asked_for_;
  Levels levels_;  // asked_for_, fitted to the number of owners
  ScanPlace from_;
  int64_t patient_until_us_;  // until then it waits for all nodes, even if enough have answered
  int64_t deadline_us_;
  bool hurries_ = false;  // enough answers are all that it waits for
  std::vector<Asked> asked_;
  std::optional<ReadOutcome> outcome_;
  std::vector<Key> keys_;
  ScanPlace next_;
  uint64_t database_keys_ = 0;
};

}  // namespace cartwheel::cluster
