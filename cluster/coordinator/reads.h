// The reads that this node coordinates. Each read asks the replicas that its ReadQuorum names,
// merges their answers, and repairs the owners that lack writes. If the owners of its partition
// change, a read without an outcome discards its answers and begins again.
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
#include "cluster/coordinator/page_catch_up.h"
#include "cluster/coordinator/read_quorum.h"
#include "cluster/coordinator/request_table.h"
#include "cluster/coordinator/routing.h"
#include "cluster/coordinator/stand_in_record_filter.h"
#include "cluster/repair/horizons.h"

namespace cartwheel::cluster {

struct ReadDone {
  RequestId id{};
  ReadOutcome outcome;
  const Container* merged = nullptr;  // the merged answers; valid until the next Node::NextEvent
  bool uncommitted = false;           // `merged` may show changes that are not committed yet
  bool is_too_large = false;          // the collection is too large to fetch to this non-owner
  // All members have answered. This is set only if `outcome.session_missed` is true.
  bool have_all_answered = false;
  bool is_sloppy = false;                   // fewer than R owners have answered
  IntentState intent = IntentState::kNone;  // the most that an owner has said
};

class Reads {
 public:
  // Everything that the arguments refer to must outlive this object.
  Reads(const NodeContext& context, const Routing& routing, const Horizons& horizons,
        EpochGate& epochs, const ReadQuorum::Options& options);

  // Begins a read. Node::BeginRead describes the arguments.
  RequestId Begin(const KeyRef& ref, const Levels& levels, const Context* session, Time now,
                  std::vector<ItemPlace> places, bool needs_majority, bool needs_knowledge);
  bool ReadsPages(RequestId id) { return table_.Find(id)->pages.is_paged; }
  std::optional<ReadDone> TakeDone();
  size_t size() const { return table_.size(); }

  void On(NodeId from, const ReadReply& message, Time now);
  void PeerDown(NodeId peer, Time now);
  void RingChanged(Time now);
  // Fails the reads of these partitions that have no outcome yet: they are reported with
  // kNothingRead. Call when this node's replicas of the partitions are too outdated to run commands
  // on.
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
    // The digest of this node's own answer. A peer with the same digest sends no container.
    std::optional<ContainerDigest> known;
    std::unique_ptr<StandInRecordFilter>
        old_hints;  // the records that may be old; nullptr if there are none
    // The number of the last turn whose uncommitted changes this node's answer may show, or 0.
    uint64_t shows_turn = 0;
    int64_t told_at_us = 0;  // when to report a delayed kTooFew outcome; 0 if none
    // The read is reported with kNothingRead: this node is in no cluster, its replica is outdated,
    // or its own answer showed changes whose commit failed.
    bool failed = false;
    bool has_old_copy = false;  // this replica is behind the horizon, and has a record of the key
    bool has_complete_answer = false;  // another owner that is complete has answered this attempt
    bool has_repaired = false;
    IntentState intent = IntentState::kNone;
  };

  Request& Add(std::unique_ptr<Request> request, const KeyRef& ref, Partition partition);
  RequestId FailedRead(const KeyRef& ref, const Levels& levels, Time now);
  Candidates CandidatesFor(Partition partition) const;
  void SeeOwnWrites(const KeyRef& ref, Partition partition, Context& seen);
  void NoteOwnHint(Request& request, const Candidates& candidates);
  void NoteOldCopy(Request& request);
  bool MustRefuseOldCopy(const Request& request) const;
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
  const Routing& routing_;
  const Horizons& horizons_;
  EpochGate& epochs_;

  ReadQuorum::Options options_;
  RequestTable<Request> table_;
  PageCatchUp catch_up_{store_};
  // The reads whose answer from this node may show changes that this turn has not committed yet.
  std::vector<RequestId> read_of_turn_;
  Spares<std::string> spare_keys_;
  Loaded loaded_;        // a temporary buffer, kept so that its memory is reused
  std::string encoded_;  // a temporary buffer, kept so that its memory is reused
};

}  // namespace cartwheel::cluster
