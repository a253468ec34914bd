// How an owner becomes the decider of a partition, and how the other owners fence earlier deciders
// (docs/terms-and-leases.md: L5 to L8).
//
// An owner takes over when it is given something to decide. It first sounds the other owners, and
// then asks a majority to promise a term above all that they named. Only the promises are needed
// for safety. The sounding is for clients: a decider answers it when its decisions are over, so
// none of them becomes uncertain. Owners that sound at once take turns (Ricart and Agrawala, 1981).
//
// An owner that promises a term tells the other owners too. So when an earlier decider has a
// majority's answers about one partition, it also knows which other partitions it has lost.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "cluster/base/time.h"
#include "cluster/members/peers.h"
#include "cluster/repair/tombstone_collector.h"
#include "cluster/replica/replica.h"
#include "cluster/ring/ring.h"
#include "cluster/wire/owner_talk.h"

namespace cartwheel::cluster {

class Deciders {
 public:
  struct Options {
    int64_t patience_us = 100'000;  // with an owner that does not answer the sounding
    int64_t timeout_us = 250'000;   // of each of the two questions
    int64_t retry_us = 10'000;
  };
  struct Admitted {
    uint64_t ticket;
    Partition partition;
    Term term;  // kNoTerm: this node has not become the decider in time
  };

  // All outlive it.
  Deciders(Replica& store, const Ring& ring, TombstoneCollector& collector, Peers& peers,
           NodeId self, const Options& options)
      : store_(store),
        ring_(ring),
        collector_(collector),
        peers_(peers),
        self_(self),
        options_(options) {}

  // Whether a majority of the owners is healthy. With `has_room` it has to take values too.
  bool ReachesMajority(Partition partition, bool has_room) const;

  // Whether these nodes and this one are a majority of the owners.
  bool AreMajority(Partition partition, std::span<const NodeId> others) const;
  // Begins a decision. Returns its term, or kNoTerm if TakeAdmitted is going to tell it, at
  // `until_us` at the latest. A decision with a term ends with Leave.
  Term Enter(Partition partition, uint64_t ticket, int64_t until_us, Time now);
  std::vector<Admitted> TakeAdmitted() { return std::exchange(admitted_, {}); }
  // Begins a decision under the term that this node holds. Returns kNoTerm if it holds none.
  Term Join(Partition partition);
  void Leave(Partition partition);
  // Takes the partition over ahead of any decision, unless this node holds its term already.
  void TakeOver(Partition partition, int64_t until_us, Time now);
  // Returns the term that this node holds, if its replica has all that the owners had when they
  // promised that term, and so every acknowledged decision. Otherwise it returns kNoTerm.
  // If only a new term can tell, it takes the partition over again.
  Term CaughtUpTerm(Partition partition, Time now);
  // Whether this node still decides under the term, as far as it knows.
  bool Holds(Partition partition, Term term);

  // Returns why this replica does not serve a read or copy of a decision. Fence also promises the
  // term if it does serve.
  Refusal WhyNotServe(Partition partition, Term term);
  Refusal Fence(Partition partition, Term term);
  // Another owner has refused the term.
  void Deposed(Partition partition, Term term);

  // The question is of this node's epoch.
  void On(NodeId from, const AskPromise& message, Time now);
  void On(NodeId from, const TellPromise& message, Time now);
  void PeerUp();
  void PeerDown(NodeId peer);
  void OnTime(Time now);
  int64_t NextDeadline() const { return next_us_; }

  uint64_t take_overs() const { return take_overs_; }

 private:
  enum class Phase : uint8_t { kIdle, kSounds, kAsks };
  struct Waiting {
    std::optional<uint64_t> ticket;  // none for TakeOver
    int64_t until_us;
  };
  // This node's part in deciding one partition.
  struct Office {
    Phase phase = Phase::kIdle;
    int64_t since_us = 0;            // of the phase
    uint64_t epoch = 0;              // of the partition then
    ActorId actor{};                 // a replica that has lost data since holds no term
    Term term = kNoTerm;             // the largest that was heard of, or asked for
    std::map<NodeId, bool> answers;  // true: it counts
    // What the owners had when they promised the term, unless this replica has it too.
    std::vector<ReceivedDots> to_receive;
    // False if a link has been down since: this node may then have missed a later term.
    bool knows_all_promises = false;
    size_t deciding = 0;
    std::vector<Waiting> waiting;
    std::set<NodeId> successors;  // their sounding waits for this node
  };

  bool IsMajority(Partition partition, const auto& counts) const;
  bool IsFit(Partition partition);
  bool Votes(Partition partition);
  bool HasDoubts(Partition partition) const;
  void Advance(Partition partition, Office& office, Time now);
  void CountAnswers(Partition partition, Office& office, Time now);
  void Begin(Phase phase, Partition partition, Office& office, Time now);
  void Answer(NodeId to, Partition partition, Term asked);

  Replica& store_;
  const Ring& ring_;
  TombstoneCollector& collector_;
  Peers& peers_;
  NodeId self_;
  Options options_;
  std::vector<Office> offices_ = std::vector<Office>(kPartitions);
  std::vector<Admitted> admitted_;
  int64_t next_us_ = INT64_MAX;
  uint64_t take_overs_ = 0;
};

}  // namespace cartwheel::cluster
