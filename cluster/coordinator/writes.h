// Runs the writes that this node coordinates. While all owners are well, a write is in the Stream.
// Otherwise, or when an owner is late, the write gets a WriteQuorum, which finds stand-ins and
// leaves hints. If the owners of its partition change, a write is sent again, and the earlier
// answers no longer count.
//
// A copy leaves only after the turn's commit has stored the write here. The write of a decision is
// *logged*: the log of its team takes it to the other owners. Once its entry is chosen, it goes on
// like any write: it waits for its levels, and is sent to the owners that the log has not reached
// and to other regions.
#pragma once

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
#include "cluster/coordinator/epoch_gate.h"
#include "cluster/coordinator/node_context.h"
#include "cluster/coordinator/read_leases.h"
#include "cluster/coordinator/regions.h"
#include "cluster/coordinator/repair.h"
#include "cluster/coordinator/request_table.h"
#include "cluster/coordinator/routing.h"
#include "cluster/coordinator/stream.h"
#include "cluster/coordinator/write_quorum.h"
#include "cluster/decision/teams.h"

namespace cartwheel::cluster {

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
    Repair& repair;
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
                                               bool deletes, bool is_logged);
  // Call this after making the write in the store, in the same turn as Begin. For a probe, `effect`
  // has neither a copy nor dots: the reply of a probe only has to wait for the earlier writes.
  void Written(RequestId id, const Effect& effect, Block block, Time now);
  // Call this in place of Written if there turns out to be nothing to write. It ends the write.
  void Abandon(RequestId id);
  std::optional<WriteDone> TakeDone();
  size_t size() const { return table_.size() + stream_.size(); }

  // Whether a plain write to the partition with these levels would be in the stream. That needs all
  // owners to be well, this node to be one of them, no DW, and no move of the partition.
  bool Streams(Partition partition, const Levels& levels) const {
    return status_.in_cluster && stream_.GoalOf(partition, levels, /*is_logged=*/false).has_value();
  }
  // Whether a write that has changed the partition may still be under way to some owner.
  bool MayHaveAnyOf(Partition partition) const {
    return table_.size() > 0 || stream_.HasAnyOf(partition);
  }
  // HaveEnded says whether all writes that began before the Mark have their outcome in this region.
  RequestId Mark() { return numbers_.Take(); }
  bool HaveEnded(RequestId mark) const {
    return !stream_.HasWaitingBefore(mark) && !table_.HasWaitingBefore(mark);
  }
  // Whether writes of this turn have copies that Committed is still going to send.
  bool has_unsent_copies() const { return !written_.empty(); }

  void On(NodeId from, const ReplicateReply& message, Time now);
  void On(const LogNews::Outcome& outcome, Time now);
  void On(const LogNews::Receipt& receipt, Time now);
  // Sends the records that had to wait for a moment in which no key is open (quiet.h).
  void OnQuiet(Time now);
  // Notes that `from` has stored the copy of the write `id`. Returns the time at which that copy
  // was sent. Returns nullopt, and does nothing, if the write is not in the stream.
  std::optional<int64_t> OnStoredInStream(NodeId from, RequestId id, Time now);
  // Moves every write from the stream to a WriteQuorum. Call this before the owners or the links to
  // them change, since the stream assumes that both stay the same.
  void LeaveStream();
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
    bool is_sent = false;
    bool deletes = false;  // the write is a deletion, which nodes with a full disk take too
    bool sloppy = false;   // some owner's copy has gone to a stand-in, or has got a hint
  };

  std::expected<RequestId, WriteOutcome> BeginInRegion(const KeyRef& ref, const Levels& levels,
                                                       Time now, bool deletes, bool is_logged);
  Request& Add(RequestId id, std::unique_ptr<Request> request, const KeyRef& ref,
               Partition partition);
  Candidates CandidatesFor(Partition partition, const Levels& levels, bool deletes) const;
  void WrittenInRegion(RequestId id, const Effect& effect, std::string_view delta, Block block,
                       Time now);
  void SendToRegions(RequestId id, Time now);
  std::optional<WriteDone> TakeDoneInRegion();
  void SendCopies(std::span<const RequestId> written, bool committed, bool durable, Time now);
  void SendStreamed(Stream::Write& write, Time now);
  void StoredStreamed(Stream::Write& write, NodeId node, Time now);
  Request& TakeFromStream(Stream::Write& write);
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
  Quiet& quiet_;
  RequestNumbers& numbers_;
  NodeStatistics& statistics_;
  const Routing& routing_;
  EpochGate& epochs_;
  Repair& repair_;
  ReadLeases& leases_;
  Teams& teams_;
  Regions& regions_;
  WriteQuorum::Options options_;
  Stream stream_;
  RequestTable<Request> table_;
  std::vector<RequestId> written_;  // the writes whose copies are sent after this turn's commit
  // The sends that wait for OnQuiet, each with the wire_id() of its request.
  std::vector<std::pair<RequestId, WriteQuorum::Send>> deferred_;
  Spares<std::string> spare_keys_;
  Spares<std::string> spare_copies_;
  Loaded loaded_;  // scratch, reused
};

}  // namespace cartwheel::cluster
