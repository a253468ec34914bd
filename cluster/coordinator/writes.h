// Runs the writes that this node coordinates, from their commit here to their outcome.
//
// An exact write is part of an entry in its team's log, and ends when that entry is released. While
// all owners are well it needs nothing else. A WriteQuorum follows it from its release on if it
// needs stand-ins, more copies than a majority, DW, or other regions.
//
// A sloppy write has only a WriteQuorum, and its copies leave after the turn's commit. If the
// owners of its partition change, a write with a quorum is sent again, and the earlier answers no
// longer count.
#pragma once

#include <boost/container/flat_set.hpp>
#include <boost/container/small_vector.hpp>
#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/base/spares.h"
#include "cluster/coordinator/background_repair.h"
#include "cluster/coordinator/epoch_gate.h"
#include "cluster/coordinator/node_context.h"
#include "cluster/coordinator/read_leases.h"
#include "cluster/coordinator/regions.h"
#include "cluster/coordinator/request_table.h"
#include "cluster/coordinator/routing.h"
#include "cluster/coordinator/write_quorum.h"
#include "cluster/decision/teams.h"

namespace cartwheel::cluster {

enum class WriteWay : uint8_t {
  kSloppy,
  kEntry,  // this node must hold the term of the key's team
  kProbe,  // the same for a command that changes nothing, and only waits for the entry's release
};

struct WriteDone {
  RequestId id{};
  WriteOutcome outcome;
  bool is_everywhere = false;  // all owners are known to have the write
};

class Writes {
 public:
  struct Parts {
    const Routing& routing;
    EpochGate& epochs;
    BackgroundRepair& repair;
    ReadLeases& lone_reads;
    Teams& teams;
    Regions& regions;
  };
  struct Block {
    // The id of the write's atomic block, or 0. The copies of one block are sent together.
    uint64_t id = 0;
    bool writes_several = false;
  };

  // The objects that `context` and `parts` refer to must outlive this object.
  Writes(const NodeContext& context, const Parts& parts, const WriteQuorum::Options& options);

  // Begins a write, or returns why it is refused. Node::BeginWrite describes the arguments.
  std::expected<RequestId, WriteOutcome> Begin(const KeyRef& ref, const Levels& levels, Time now,
                                               bool deletes, WriteWay way);
  // Call one of these after making the write in the store, in the same turn as Begin: Written for a
  // sloppy write, and Logged for the others.
  void Written(RequestId id, const Effect& effect, Block block, Time now);
  void Logged(RequestId id, Partition partition, const KeyRef& ref, const Effect& effect,
              Block block, Time now);
  // Call this in place of Written if there turns out to be nothing to write. It ends the write.
  void Abandon(RequestId id);
  std::optional<WriteDone> TakeDone();
  size_t size() const { return table_.size() + only_logged_; }
  // Whether a write that has changed the partition may still be under way to some owner.
  bool MayHaveAnyOf(Partition partition) const {
    return table_.size() > 0 || (only_logged_ > 0 && teams_.UnreleasedIn(partition));
  }
  // HaveEnded says whether all writes that began before the Mark have their outcome in this region.
  RequestId Mark() { return numbers_.Take(); }
  bool HaveEnded(RequestId mark) const {
    return !teams_.HasWriteBefore(mark) && !table_.HasWaitingBefore(mark);
  }
  // Whether writes of this turn have copies that Committed is still going to send.
  bool has_unsent_copies() const { return !written_.empty(); }

  void On(NodeId from, const ReplicateReply& message, Time now);
  void On(const LogNews::Outcome& outcome, Time now);
  void On(const LogNews::Receipt& receipt, Time now);
  // Sends the records that had to wait for a moment in which no key is open (open_key_barrier.h).
  void OnQuiet(Time now);
  void PeerDown(NodeId peer, Time now);
  void RingChanged(Time now);
  void OnTime(Time now);
  void Postpone(int64_t by_us, NodeId node);
  int64_t NextDeadline() const;
  void Committed(bool committed, bool durable, Time now);

 private:
  using Candidates = boost::container::small_vector<Candidate, 8>;
  struct Request : RequestHead {
    Request(NodeId self, const Candidates& candidates, const Levels& levels,
            const WriteQuorum::Options& options, int64_t now_us)
        : quorum(self, candidates, levels, options, now_us), began_us(now_us) {}
    KeyRef ref() const { return {database, key}; }
    bool IsOver() const { return quorum.IsOver(); }

    WriteQuorum quorum;
    int64_t began_us;
    Database database = 0;
    std::string key;
    Partition partition = 0;

    uint64_t block = 0;  // Block::id, as given to Written
    DotList dots;
    std::string copy;   // the write's copy, encoded as in a message
    std::string delta;  // the short form of the copy, if any; cleared once it has been sent
    PageRanges written_pages;
    bool is_in_place = false;  // the delta is to be made in place (delta.h); `copy` is empty then
    bool is_logged = false;
    bool has_receipts = false;  // the log is going to say which followers have it
    bool is_sent = false;
    bool deletes = false;  // the write is a deletion, which nodes with a full disk take too
    bool sloppy = false;   // some owner's copy has gone to a stand-in, or has got a hint
  };

  bool NeedsOnlyLog(Partition partition, const Levels& levels);
  std::expected<RequestId, WriteOutcome> BeginInRegion(const KeyRef& ref, const Levels& levels,
                                                       Time now, bool deletes, WriteWay way);
  Request& Add(RequestId id, std::unique_ptr<Request> request, const KeyRef& ref,
               Partition partition);
  Candidates CandidatesFor(Partition partition, const Levels& levels, bool deletes,
                           bool is_logged) const;
  void KeepEffect(Request& request, const Effect& effect, std::string_view delta, Block block,
                  Time now);
  void SendToRegions(const Request& request, Time now);
  std::optional<WriteDone> TakeDoneInRegion();
  void SendCopies(std::span<const RequestId> written, bool committed, bool durable, Time now);
  void Pump(Request& request, Time now);
  void PerformOutputs(Request& request, Time now);
  Replicate HeadOf(const Request& request, const WriteQuorum::Send& send) const;
  bool SendCopy(const Request& request, const WriteQuorum::Send& send);
  bool SendRecord(const Request& request, const WriteQuorum::Send& send);

  void Owe(NodeId owner, const Request& request, Time now);
  void AddHint(NodeId owner, const Request& request, Time now);
  void Restart(Request& request, Time now);
  void GiveUp(Request& request);
  void RemoveIfOver(Request& request);

  NodeId self_;
  Replica& store_;
  const Ring& ring_;
  Peers& peers_;
  const SelfStatus& status_;
  TurnState& turn_;
  OpenKeyBarrier& quiet_;
  RequestNumbers& numbers_;
  NodeStatistics& statistics_;
  const Routing& routing_;
  EpochGate& epochs_;
  BackgroundRepair& repair_;
  ReadLeases& leases_;
  Teams& teams_;
  Regions& regions_;
  WriteQuorum::Options options_;
  size_t only_logged_ = 0;  // the writes under way that have no Request
  // The outcomes of such writes. Those from `reported_` on are not taken yet, and those from
  // `committed_` on are final only after this turn's commit.
  std::vector<WriteDone> outcomes_;
  size_t reported_ = 0;
  size_t committed_ = 0;
  // The owners for which sloppy writes do not wait, until they answer one in time.
  boost::container::flat_set<NodeId> late_owners_;
  RequestTable<Request> table_;
  std::vector<RequestId> written_;  // the writes whose copies are sent after this turn's commit
  // The sends that wait for OnQuiet, each with the wire_id() of its request.
  std::vector<std::pair<RequestId, WriteQuorum::Send>> deferred_;
  Spares<std::string> spare_keys_;
  Spares<std::string> spare_copies_;
  Loaded loaded_;  // scratch, reused
};

}  // namespace cartwheel::cluster
