// Fetches the records that this node's replicas lack. A partition rebuilds because it moves to this
// node or has lost data. This node then asks other owners, the *sources*, for it part by part.
//
// A *pass* fetches the records of one partition from one source. A partition has one pass at a
// time. The source leaves out the writes that this replica has received already. After a pass, all
// writes that the source had when the pass began are here, and count as received. The replica is
// complete after passes over N-W+1 owners, since one of these has each acknowledged write. A
// replica that is only behind (vnodes.h) counts as one of them. It also needs a pass over each
// owner that gives the partition away, unless that owner is declared dead.
//
// A pass does not find records that only this node has. A replica that had records when it began to
// rebuild may hold keys that the others have removed and forgotten since. So its pass ends only
// after a comparison with the source (anti_entropy.h). The same holds once it has fetched records
// from a source that rebuilds too or is behind the horizon, since those records may be as stale.
//
// If no other owner in this region is complete, this node also fetches from other regions.
//
// This node asks for a part only when the previous part is here, so the source keeps no state for a
// pass. After a broken link the pass goes on where it was. After a restart of this node a new pass
// begins, in which the source leaves out the writes that have already arrived.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/base/levels.h"
#include "cluster/base/node_id.h"
#include "cluster/base/time.h"
#include "cluster/members/peers.h"
#include "cluster/repair/horizons.h"
#include "cluster/replica/replica.h"
#include "cluster/ring/ring.h"
#include "cluster/wire/message.h"

namespace cartwheel::cluster {

// One pass over the records of a source: where the pass goes on (`after`), and which writes the
// source had received when the pass began (`word`).
struct FetchPass {
  NodeId source = kNoNode;
  RequestId id{};  // the id of the request that waits for its answer, or 0 if there is none
  int64_t asked_us = 0;
  std::string after;
  std::string committed_after;  // the value of `after` at the last successful commit
  ReceivedDots known;
  std::optional<OwnerWord> word;
  bool last = false;      // the last part has arrived
  bool kept = false;      // the last part is committed
  bool compared = false;  // a comparison has left this replica equal to the source (MustCompare)
};

class PartitionFetcher {
 public:
  struct Options {
    size_t streams = 4;  // the most partitions that are fetched at once from sources nearby
    // The approximate size of one part. It is small, as clients wait while a part is read or
    // stored.
    uint64_t part_bytes = 128UL << 10;
    int64_t timeout_us = 1'000'000;     // a request without an answer fails after this time
    int64_t retry_us = 500'000;         // the pause after a refusal or another failure
    int64_t patience_us = 2'000'000;    // the wait before fetching a partition that does not move
    int64_t look_every_us = 1'000'000;  // how often FindJobs looks for replicas that rebuild
    int64_t trouble_after_us = 10'000'000;  // how long failures last before Trouble reports them
    Levels levels;                          // the lowest quorums that clients may ask for
    uint64_t max_bytes_per_second = 0;      // limits the rate of fetching, unless it is 0
  };
  // This bit is set in the ids of this class's requests, to tell them from the ids of other
  // senders.
  static constexpr uint64_t kIdBit = uint64_t{1} << 62;
  static bool IsFetch(RequestId id) { return (static_cast<uint64_t>(id) >> 61) == 2; }

  // `store`, `ring`, `peers` and `horizons` must outlive this object.
  PartitionFetcher(Replica& store, const Ring& ring, Peers& peers, const Horizons& horizons,
                   NodeId self, const Options& options)
      : store_(store),
        ring_(ring),
        peers_(peers),
        horizons_(horizons),
        self_(self),
        options_(options) {}

  void SetLevels(const Levels& levels) { options_.levels = levels; }
  void SetMaxBytesPerSecond(uint64_t bytes) { options_.max_bytes_per_second = bytes; }

  // Ends the finished passes, and asks for more parts. Returns whether it has changed the store.
  bool OnTime(int64_t now_us);
  int64_t NextDeadline() const { return next_us_; }
  void Wake(int64_t now_us) { next_us_ = now_us < next_us_ ? now_us : next_us_; }
  void RingChanged(int64_t now_us);
  void PeerDown(NodeId peer, int64_t now_us);
  // Merges the records of a part that a source has sent, which changes the store.
  void On(NodeId from, const Fetched& message, Time now);
  // Call after each commit. If the commit has failed, the parts of this turn are fetched again.
  void Committed(bool committed, int64_t now_us);

  // A pass that waits only for the comparison with its source. The caller of ToCompareWith starts
  // that comparison. It calls Compared once the two replicas are equal and that is committed.
  struct ToCompare {
    Partition partition = 0;
    NodeId source = kNoNode;
    bool is_complete = false;  // whether the source's replica is complete

    auto operator<=>(const ToCompare&) const = default;
  };
  std::vector<ToCompare> ToCompareWith();
  void Compared(Partition partition, NodeId source, int64_t now_us);

  // Returns, in ascending order, the partitions that are moving to this node and whose replica here
  // is complete as of the last commit.
  std::vector<Partition> Arrived() const;
  // Returns why a partition that moves here cannot be fetched, as a part of one line. It is empty
  // unless the failures have lasted for `trouble_after_us`.
  std::string Trouble(int64_t now_us) const;
  struct Progress {
    size_t partitions = 0;  // the partitions that rebuild now
    uint64_t bytes = 0;     // the bytes of all records fetched since this process started
    uint64_t records = 0;
    bool operator==(const Progress&) const = default;
  };
  Progress progress() const { return {jobs_.size(), bytes_, records_}; }

 private:
  struct Job {
    std::optional<FetchPass> pass;
    std::set<NodeId> passed;   // complete sources whose pass has ended
    std::set<NodeId> doubted;  // sources whose pass has ended, but that were rebuilding too
    ActorId actor{};           // this replica's actor when those passes began
    int64_t since_us = 0;
    int64_t not_before_us = 0;
    uint64_t epoch = 0;            // the partition's epoch when FindJobs last ran
    int64_t failing_since_us = 0;  // when the failures began; 0 without any, or without a move
  };

  bool FindJobs(int64_t now_us);
  std::vector<NodeId> SourcesOf(Partition partition) const;
  bool BeginsAgainAfterLoss(Partition partition, Job& job);
  std::vector<NodeId> FarSourcesOf(Partition partition, const Job& job) const;
  size_t LoadOf(NodeId source) const;
  bool HasEnough(Partition partition, const Job& job) const;
  bool FinishPasses();
  bool MustCompare(Partition partition, const FetchPass& pass);
  void AskNext(int64_t now_us);
  bool Begin(Partition partition, Job& job, int64_t now_us);
  size_t BeginDue(Partition partition, Job& job, int64_t now_us);
  void EndPass(Partition partition, Job& job);
  bool Ask(Partition partition, FetchPass& pass, int64_t now_us);
  Refusal Take(const Fetched& message, Time now);
  void Fail(Partition partition, std::string why, Job& job, int64_t now_us);
  int64_t WhenAllowed(int64_t now_us) const;
  void Spend(uint64_t bytes, int64_t now_us);

  Replica& store_;
  const Ring& ring_;
  Peers& peers_;
  const Horizons& horizons_;
  NodeId self_;
  Options options_;
  std::vector<Partition> coming_;  // the partitions moving here at the last FindJobs, ascending
  std::map<Partition, Job> jobs_;
  std::set<Partition> begun_;  // the partitions whose job has a pass
  std::map<RequestId, Partition> asked_;
  int64_t look_us_ = 0;  // when FindJobs is due next
  uint64_t next_id_ = 1;
  int64_t next_us_ = 0;
  int64_t allowed_us_ = 0;  // when `max_bytes_per_second` allows the next request
  std::string failing_;     // the reason for the last failure of a partition that moves
  uint64_t bytes_ = 0;
  uint64_t records_ = 0;
};

}  // namespace cartwheel::cluster
