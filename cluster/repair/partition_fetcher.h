// Fetches the records that this node's replicas lack. A partition rebuilds because it moves to this
// node or has lost data. This node then asks other owners, the *sources*, for it part by part.
//
// A *pass* goes through the records of one source, and the passes follow each other. Each source
// leaves out the writes that this replica has received already. After a pass, all that the source
// had received when the pass began is here, and counts as received. A partition is complete after a
// pass over every owner that gives it away (unless that owner is gone), and over so many owners
// that no write could have been acknowledged by the others alone: N-W+1.
//
// A pass does not find records that only this node has. A replica that had records when it began to
// rebuild may hold keys that the others have removed and forgotten since. So its pass ends only
// after a comparison with the source (anti_entropy.h). The records of a source that rebuilds too,
// or is behind the horizon, may be as old.
//
// If no other owner of this region is complete, it also goes through owners in other regions.
//
// A part is asked for when the one before it is here, so the sender keeps nothing but its link's
// output. After a broken link a pass goes on where it was; after a restart the sources leave out
// what has arrived.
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
  RequestId id{};  // none: nothing is asked for now
  int64_t asked_us = 0;
  std::string after;
  std::string committed_after;  // as the last commit left it
  ReceivedDots known;
  std::optional<OwnerWord> word;
  bool last = false;      // all parts are here, ...
  bool kept = false;      // ... committed, ...
  bool compared = false;  // ... and found equal to the source's, if MustCompare asks for that
};

class PartitionFetcher {
 public:
  struct Options {
    size_t streams = 4;  // partitions at one time
    // The size of one part, about. Clients wait while a node reads or stores a part.
    uint64_t part_bytes = 128UL << 10;
    int64_t timeout_us = 1'000'000;         // without an answer another source is asked
    int64_t retry_us = 500'000;             // after a refusal
    int64_t patience_us = 2'000'000;        // before a partition that does not move is fetched
    int64_t look_every_us = 1'000'000;      // for replicas that begin to rebuild, or are complete
    int64_t trouble_after_us = 10'000'000;  // of failures, until Trouble reports them
    Levels levels;                          // the least that clients ask for
    uint64_t max_bytes_per_second = 0;      // 0: as fast as it goes
  };
  // This bit sets the ids of this class's requests apart from other ids.
  static constexpr uint64_t kIdBit = uint64_t{1} << 62;
  static bool IsFetch(RequestId id) { return (static_cast<uint64_t>(id) >> 61) == 2; }

  // All outlive it.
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

  // Returns whether it has changed the store.
  bool OnTime(int64_t now_us);
  int64_t NextDeadline() const { return next_us_; }
  void Wake(int64_t now_us) { next_us_ = now_us < next_us_ ? now_us : next_us_; }
  void RingChanged(int64_t now_us);
  void PeerDown(NodeId peer, int64_t now_us);
  // Changes the store.
  void On(NodeId from, const Fetched& message, Time now);
  // What became of the turn's commit.
  void Committed(bool committed, int64_t now_us);

  // A pass that waits only for the comparison with its source. The caller has the two compared, and
  // calls Compared when they are equal as of the last commit.
  struct ToCompare {
    Partition partition = 0;
    NodeId source = kNoNode;
    bool is_complete = false;  // the source

    auto operator<=>(const ToCompare&) const = default;
  };
  std::vector<ToCompare> ToCompareWith();
  void Compared(Partition partition, NodeId source, int64_t now_us);

  // Partitions that come to this node and are complete, as the last commit left them; ascending.
  std::vector<Partition> Arrived() const;
  // Returns why a partition that moves here cannot be fetched, as a part of one line. It is empty
  // unless the failures have lasted for `trouble_after_us`.
  std::string Trouble(int64_t now_us) const;
  struct Progress {
    size_t partitions = 0;  // that rebuild
    uint64_t bytes = 0;     // since the start, of all parts
    uint64_t records = 0;
    bool operator==(const Progress&) const = default;
  };
  Progress progress() const { return {jobs_.size(), bytes_, records_}; }

 private:
  struct Job {
    std::optional<FetchPass> pass;
    std::set<NodeId> passed;   // complete sources whose pass has ended
    std::set<NodeId> doubted;  // the same for sources that rebuild too
    ActorId actor{};           // of this replica, when those passes began
    int64_t since_us = 0;
    int64_t not_before_us = 0;
    uint64_t epoch = 0;            // of the partition
    int64_t failing_since_us = 0;  // only of a partition that moves; 0 while nothing fails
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
  std::vector<Partition> coming_;  // to this node, when it last looked; ascending
  std::map<Partition, Job> jobs_;
  std::set<Partition> begun_;  // those with a pass
  std::map<RequestId, Partition> asked_;
  int64_t look_us_ = 0;  // when to look for what rebuilds
  uint64_t next_id_ = 1;
  int64_t next_us_ = 0;
  int64_t allowed_us_ = 0;  // by the limit, when the next part may be asked for
  std::string failing_;     // the reason for the last failure of a partition that moves
  uint64_t bytes_ = 0;
  uint64_t records_ = 0;
};

}  // namespace cartwheel::cluster
