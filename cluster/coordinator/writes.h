// The writes that this node coordinates. While all owners are well a write goes by the Stream.
// Otherwise, and as soon as it is late there, a WriteQuorum finds it stand-ins and leaves hints. A
// write whose partition gets other owners begins again, with none of the answers that it had.
//
// A copy leaves only after the turn's commit has stored the write here. The write of a decision is
// *logged*: the log of its team takes it to the other owners. Once it is chosen it goes on like any
// write, for its levels, for the owners that the log has not reached, and for other regions.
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
    uint64_t id = 0;  // the copies of writes with the same id, unless it is 0, travel as a whole
    bool writes_several = false;
  };

  // All references outlive it.
  Writes(const NodeContext& context, const Parts& parts, const WriteQuorum::Options& options);

  // As Node::BeginWrite.
  std::expected<RequestId, WriteOutcome> Begin(const KeyRef& ref, const Levels& levels, Time now,
                                               bool deletes, bool is_logged);
  // The caller has made the write in the store. The effect has neither a copy nor dots if the write
  // is a probe: its reply only has to wait for the earlier writes.
  void Written(RequestId id, const Effect& effect, Block block, Time now);
  // Ends a write that has begun, if there turns out to be nothing to write.
  void Abandon(RequestId id);
  std::optional<WriteDone> TakeDone();
  size_t size() const { return table_.size() + stream_.size(); }

  // Whether all owners are well, so that a write would go by the stream.
  bool Streams(Partition partition, const Levels& levels) const {
    return status_.in_cluster && stream_.GoalOf(partition, levels, /*is_logged=*/false).has_value();
  }
  // Writes of this turn have copies that Committed is going to send.
  bool has_unsent_copies() const { return !written_.empty(); }

  void On(NodeId from, const ReplicateReply& message, Time now);
  void On(const LogNews::Outcome& outcome, Time now);
  void On(const LogNews::Receipt& receipt, Time now);
  // Sends the records that had to wait for a quiet moment.
  void OnQuiet(Time now);
  // `from` has stored a copy. Returns when it was sent, or nullopt if the write is not in the
  // stream.
  std::optional<int64_t> OnStoredInStream(NodeId from, RequestId id, Time now);
  // Call before the owners or their links change, since the stream counts on both.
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
    std::string copy;   // in its form in a message
    std::string delta;  // the short form of the copy, until it has been sent
    PageRanges written_pages;
    bool is_in_place = false;  // so `copy` is empty
    bool is_logged = false;
    bool is_sent = false;
    bool deletes = false;  // so a full disk takes it
    bool sloppy = false;   // other nodes stand in for owners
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
  std::vector<RequestId> written_;                                 // of the turn
  std::vector<std::pair<RequestId, WriteQuorum::Send>> deferred_;  // by their ids on the wire
  Spares<std::string> spare_keys_;
  Spares<std::string> spare_copies_;
  Loaded loaded_;  // scratch, reused
};

}  // namespace cartwheel::cluster
