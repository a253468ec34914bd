// Collects one *page* of a listing of keys, such as one reply to SCAN, at the client's gateway.
// Each asked member lists its keys from the same position on, and this class unites the lists.
//
// All members are asked, or all owners of the range, rather than R of each partition. So a page
// takes one round trip whatever the ring looks like. Each member lists only its share of the wanted
// number of keys, so that the united page has about that number.
//
// Replicas may differ. A key exists for certain if all complete owners that have answered list it,
// and these are at least R. The caller checks any other key with a read, which also repairs it.
//
// Times are in microseconds of the monotonic clock, and never go back from one call to the next.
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

// Returns how many keys each asked member has to list, so that the united page has about `count`
// keys. `members` is the number of asked members.
size_t ShareOfPage(const Ring& ring, size_t members, size_t count);

class ListQuorum {
 public:
  struct Answer {
    KeyPage page;
    bool complete = true;        // the node is not rebuilding any partition that the page covers
    uint64_t database_keys = 0;  // how many keys the node has in the whole database
    bool is_flushing = false;    // the answer may show a part of a flush, and PR does not count it
    bool has_leases = false;     // as in KeyList
  };
  struct Key {
    std::string key;
    bool agreed = false;  // the key exists for certain; if false, a read has to find out

    bool operator==(const Key&) const = default;
  };

  // `asked` are the reachable members, to which the caller sends the question. `ring` must outlive
  // this object, and `levels` must pass Validate.
  ListQuorum(const Ring& ring, std::span<const NodeId> asked, const Levels& levels, ScanPlace from,
             ScanPlace until, const ReadQuorum::Options& options, int64_t now_us);

  // Begins the listing again: it now waits for the nodes in `asked`, and forgets all earlier
  // answers. Call when the owners change, but not after the listing has an outcome.
  void Restart(std::span<const NodeId> asked);

  // Takes the answer of `node`. A second answer of a node, or one that is not awaited, is ignored.
  void Answered(NodeId node, Answer answer, int64_t now_us);
  // Ends the listing with the page of one owner, which has every acknowledged key of its range.
  void AnsweredForAll(KeyPage page);
  // Call when `node` can no longer answer, for example because its link is down.
  void Lost(NodeId node, int64_t now_us);
  void OnTime(int64_t now_us);
  // Extends the deadline by `by_us` if the listing waits for `node`. With kNoNode it is always
  // extended.
  void Postpone(int64_t by_us, NodeId node);
  // Returns when OnTime has work next, or nullopt if the listing is over.
  std::optional<int64_t> NextDeadline() const;

  // The outcome is set once, when each node has answered or is not waited for any more.
  const std::optional<ReadOutcome>& outcome() const { return outcome_; }
  bool IsOver() const { return outcome_.has_value(); }

  // Whether an answer was left out because of a flush. A listing that has failed may succeed later.
  bool has_met_flush() const { return has_met_flush_; }

  // The keys of the page, in the order of the store. The page ends before next(), where the next
  // page begins. Both are valid only if the outcome is kAnswered.
  const std::vector<Key>& keys() const { return keys_; }
  ScanPlace next() const { return next_; }
  // Returns an estimate of the number of keys in the database. It is the sum of the key counts of
  // the nodes that do not rebuild, scaled by how many partitions these nodes own. The number is
  // exact if the replicas are equal and all nodes answer.
  uint64_t EstimateKeys() const;
  // Whether that number needs no scaling, since each partition is in as many complete answers.
  bool CoversEvenly() const;
  // Whether the count of each answer has every acknowledged key.
  bool HaveAllLeases() const;

 private:
  struct Asked {
    NodeId node;
    bool waiting = true;
    std::optional<Answer> answer{};
  };

  void Advance();
  std::optional<ReadOutcome> TooFew() const;
  void Unite();
  bool AllOwnersList(Partition partition, std::span<const NodeId> listed_by) const;

  const Ring& ring_;
  Levels asked_for_;
  Levels levels_;  // asked_for_, with each level cut down to the number of owners
  ScanPlace from_;
  // Until this time the listing waits for all nodes, even if enough of them have answered.
  int64_t patient_until_us_;
  int64_t deadline_us_;
  bool hurries_ = false;  // patient_until_us_ has passed, so enough answers end the listing
  bool has_met_flush_ = false;
  std::vector<Asked> asked_;
  std::optional<ReadOutcome> outcome_;
  std::vector<Key> keys_;
  ScanPlace next_;
};

}  // namespace cartwheel::cluster
