// The reads that this node coordinates. Each asks the replicas that its ReadQuorum names, merges
// their answers, and repairs those that are behind. A read whose partition gets other owners begins
// again, with none of the answers that it had.
#pragma once

#include <boost/container/small_vector.hpp>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "cluster/base/spares.h"
#include "cluster/coordinator/epoch_gate.h"
#include "cluster/coordinator/node_context.h"
#include "cluster/coordinator/old_hints.h"
#include "cluster/coordinator/page_catch_up.h"
#include "cluster/coordinator/read_quorum.h"
#include "cluster/coordinator/request_table.h"

namespace cartwheel::cluster {

struct ReadDone {
  RequestId id{};
  ReadOutcome outcome;
  const Container* merged = nullptr;  // valid until the next event is taken
  bool uncommitted = false;           // `merged` may show changes that are not committed yet
  bool is_too_large = false;          // a collection, for this node, which is no owner
  bool have_all_answered = false;     // all members answered; set only with session_missed
  bool is_sloppy = false;             // a stand-in had to be counted
};

class Reads {
 public:
  // All references outlive it.
  Reads(const NodeContext& context, EpochGate& epochs, const ReadQuorum::Options& options);

  // As Node::BeginRead.
  RequestId Begin(const KeyRef& ref, const Levels& levels, const Context* session, Time now,
                  std::vector<ItemPlace> places, bool needs_majority, bool needs_knowledge);
  bool ReadsPages(RequestId id) { return table_.Find(id)->pages.is_paged; }
  std::optional<ReadDone> TakeDone();
  size_t size() const { return table_.size(); }

  void On(NodeId from, const ReadReply& message, Time now);
  void PeerDown(NodeId peer, Time now);
  void RingChanged(Time now);
  // The reads of these partitions that have no outcome yet get none: this replica is too old to run
  // their commands on.
  void FailIn(const PartitionSet& partitions);
  // Returns the key of the read that an answer is for, or nullopt if that read is over.
  std::optional<KeyRef> KeyOf(const ReadReply& message);
  void OnTime(Time now);
  void Postpone(int64_t by_us, NodeId node) { table_.Postpone(by_us, node); }
  int64_t NextDeadline() const { return table_.NextDeadline(); }
  void Committed(bool committed, Time now);

 private:
  using Candidates = boost::container::small_vector<Candidate, 8>;
  struct Request : RequestHead {
    Request(const Candidates& candidates, const Levels& levels, const Context& seen,
            const ReadQuorum::Options& options, int64_t now_us)
        : quorum(candidates, levels, seen, options, now_us), began_us(now_us) {}
    KeyRef ref() const { return {database, key}; }
    bool IsOver() const { return failed || quorum.IsOver(); }

    ReadQuorum quorum;
    int64_t began_us;
    Database database = 0;
    std::string key;
    Partition partition = 0;

    PageCatchUp::Wanted pages;
    std::optional<ContainerDigest> known;  // of this node's answer; peers with the same send none
    std::unique_ptr<OldHints> old_hints;   // nullptr if no stand-in has anything
    uint64_t shows_turn = 0;               // this node answered with what that turn had staged
    int64_t told_at_us = 0;                // when a kTooFew outcome is reported; 0 for at once
    bool failed = false;                   // this node's answer has not been kept
    bool has_repaired = false;
  };

  Request& Add(std::unique_ptr<Request> request, const KeyRef& ref, Partition partition);
  RequestId FailedRead(const KeyRef& ref, const Levels& levels, Time now);
  Candidates CandidatesFor(Partition partition) const;
  void SeeOwnWrites(const KeyRef& ref, Partition partition, Context& seen);
  void NoteOwnHint(Request& request, const Candidates& candidates);
  static bool NoteOldHint(Request& request, const Container& record);
  void Pump(Request& request, Time now);
  void NoteOutcome(Request& request, const ReadOutcome& outcome, Time now);
  void Ask(Request& request, NodeId node, Time now);
  const std::optional<ContainerDigest>& Known(Request& request);
  void AnswerOwn(Request& request, Time now);
  bool TakeAnswer(Request& request, NodeId from, const ReadReply& message, Time now);
  bool CatchUp(Request& request, NodeId from, const ReadReply& message, Time now);
  void WakePageReads(NodeId peer, const Request* leader, Time now);
  void RepairReplica(Request& request, NodeId node, ActorId actor, Time now);
  void ReadAgain(Request& request, Time now);
  void Restart(Request& request, Time now);
  void RemoveIfOver(Request& request);

  NodeId self_;
  Replica& store_;
  const Ring& ring_;
  Peers& peers_;
  const SelfStatus& status_;
  TurnState& turn_;
  RequestNumbers& numbers_;
  NodeStatistics& statistics_;
  EpochGate& epochs_;

  ReadQuorum::Options options_;
  RequestTable<Request> table_;
  PageCatchUp catch_up_{store_};
  std::vector<RequestId> read_of_turn_;  // answered here with what the turn has staged
  Spares<std::string> spare_keys_;
  Loaded loaded_;        // scratch, reused
  std::string encoded_;  // scratch, reused
};

}  // namespace cartwheel::cluster
