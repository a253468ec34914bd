// The work of one member in its cluster. The Node coordinates reads and writes over the replicas of
// a key, is a replica itself, stands in for absent owners, and later sends them what they missed
// ("Dynamo", sections 4.3 to 4.6). Its *parts*, such as Reads and Writes, do that work. The Node
// passes messages, changes of links, the time and the result of each commit on to them.
//
// The Node knows keys, containers and peers; its caller knows the client's command and makes the
// reply. In each turn the caller passes in the inputs (messages, links, time, requests), calls
// BeforeCommit, commits the store, and calls Committed. Only then may it send the messages for the
// peers, and only then are the turn's events final. So this node never sends or acknowledges a copy
// that it has not stored.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <optional>
#include <variant>
#include <vector>

#include "cluster/base/service_health.h"
#include "cluster/coordinator/background_repair.h"
#include "cluster/coordinator/cluster_verify_service.h"
#include "cluster/coordinator/copies_waits.h"
#include "cluster/coordinator/deferred_messages.h"
#include "cluster/coordinator/disk_watch.h"
#include "cluster/coordinator/epoch_gate.h"
#include "cluster/coordinator/listings.h"
#include "cluster/coordinator/node_context.h"
#include "cluster/coordinator/read_leases.h"
#include "cluster/coordinator/reads.h"
#include "cluster/coordinator/regions.h"
#include "cluster/coordinator/replica_service.h"
#include "cluster/coordinator/routing.h"
#include "cluster/coordinator/writes.h"
#include "cluster/decision/teams.h"
#include "cluster/members/gossip.h"

namespace cartwheel::cluster {

// Returns what the store of the member `self` needs to know of the ring: which partitions it owns,
// which of these are still moving to it, and whether it is the only member.
Ownership OwnershipOf(const Ring& ring, NodeId self);

class Node {
 public:
  struct Options {
    NodeId self = kNoNode;
    WriteQuorum::Options write;
    ReadQuorum::Options read;
    CopiesWait::Options wait;
    Peers::Options peers;
    Gossip::Options gossip;
    BackgroundRepair::Options repair;
    ClusterVerifyService::Options verifier;
    ReadLeases::Options lone_reads;
    TeamOptions teams;
    RegionStream::Options regions;
    // The most requests that this node coordinates at once, for its own clients and for those of
    // other gateways together. At this limit the Begin functions refuse new requests.
    size_t max_requests = 65'536;
    bool has_disk = true;
  };
  // The result of a request. NextEvent returns one Event for each request.
  using Event = std::variant<ReadDone, WriteDone, ListDone, WaitDone, ClusterVerifyService::Done>;

  // `store` must outlive the Node. `options.self` must be a member of `ring`.
  Node(Replica& store, Ring ring, const Options& options);
  ~Node();

  NodeId self() const { return options_.self; }
  const Ring& ring() const { return ring_; }
  // False if this node was taken out of its cluster, or is in none yet. All requests then fail.
  bool in_cluster() const { return status_.in_cluster; }
  // Whether this node's disk is full. The node then serves only reads and deletions, and has told
  // its peers that it is full.
  bool is_full() const { return disk_.is_full(); }
  const NodeStatistics& statistics() const { return statistics_; }
  // Returns what this node can do for clients with `levels`, as of the last turn.
  ServiceHealth HealthAt(const Levels& levels, int64_t now_us) const;

  // --- The parts of the Node

  Peers& peers() { return peers_; }
  const Peers& peers() const { return peers_; }
  Gossip& gossip() { return gossip_; }
  const Gossip& gossip() const { return gossip_; }
  Hints& hints() { return store_.hints(); }
  const Standings& standings() const { return standings_; }
  // The result is up to date.
  const WaysToMajority& ways(Time now);
  const WaysToMajority& ways() const { return ways_; }
  const Routing& routing() const { return routing_; }
  Reads& reads() { return reads_; }
  Writes& writes() { return writes_; }
  const Writes& writes() const { return writes_; }
  CopiesWaits& waits() { return waits_; }
  BackgroundRepair& repair() { return repair_; }
  const BackgroundRepair& repair() const { return repair_; }
  ReadLeases& leases() { return leases_; }
  const ReadLeases& leases() const { return leases_; }
  Teams& teams() { return teams_; }
  OpenKeyBarrier& quiet() { return quiet_; }
  ClusterVerifyService& verifier() { return verifier_; }
  Regions& regions() { return regions_; }

  // Sets whether an atomic block may have keys in several slots, if these belong to one team. If
  // not, all keys of a block must be in one slot.
  void JoinSlots(bool joins) { joins_slots_ = joins; }
  // Copies from other regions wait while `is_held` is true for their key, or they would end the
  // block that holds it. Call OfferHeldCopies when a hold has ended.
  void SetHeldKeys(std::function<bool(const KeyRef&)> is_held) { is_held_ = std::move(is_held); }
  void OfferHeldCopies(Time now);
  // Returns the partitions whose transfer to this node is finished, in ascending order. The node
  // has fetched all their records for a move, or has all decisions of their former team.
  std::vector<Partition> Arrived() const;

  // --- Requests of clients. A Begin function returns nullopt, or Busy, if too many are under way.

  // Begins a read, which merges the copies of R replicas. The key must not be open. `session` is
  // what the client has seen of the key, or nullptr. If the key is a large collection, `places`
  // names the places that the command needs (page_catch_up.h). ReadQuorum::Options describes the
  // last two arguments.
  std::optional<RequestId> BeginRead(const KeyRef& ref, const Levels& levels,
                                     const Context* session, Time now,
                                     std::vector<ItemPlace> places = {},
                                     bool needs_majority = false, bool needs_knowledge = false);
  struct Busy {};  // Options::max_requests are under way
  // BeginWrite begins a write. In the same turn the caller then makes the write in the store and
  // calls Writes::Written or Writes::Logged. If BeginWrite returns an error, the caller must not
  // make the write. `deletes` says that the write is a deletion, which nodes with a full disk take
  // too.
  std::expected<RequestId, std::variant<WriteOutcome, Busy>> BeginWrite(
      const KeyRef& ref, const Levels& levels, Time now, bool deletes = false,
      WriteWay way = WriteWay::kSloppy);
  // Begins to list about `count` keys of a database, from the position `from` up to, but not
  // including, `until`. With kAllMembers, the result also estimates the size of the database.
  std::optional<RequestId> BeginList(Database database, ScanPlace from, ScanPlace until,
                                     size_t count, const Levels& levels, ListedBy by, Time now);
  // Begins a WAIT or WAITAOF, which ends when enough owners hold `writes`, or its time is over.
  std::optional<RequestId> BeginWait(const OwnWrites& writes, const CopiesWait::Terms& terms,
                                     Time now);
  // Returns the result of the next request that is done, or nullopt if there is none.
  std::optional<Event> NextEvent();
  size_t requests_under_way() const {
    return reads_.size() + writes_.size() + listings_.size() + waits_.size();
  }

  // --- Other inputs: the ring, links, messages and time

  // Sets the members and the owners. This node must be a member of `ring`. It fetches each
  // partition that it gains from the other owners, and deletes one that it loses once the new
  // owners have the data. `ownership` names the partitions that this node owns: none while it is in
  // no cluster. The call changes the store, so the turn needs a commit.
  void SetRing(Ring ring, const Ownership& ownership, Time now);
  // Returns the nodes that know a newer ring than this node, as their messages since the last call
  // have shown.
  std::vector<NodeId> TakeAhead() { return epochs_.TakeAhead(); }
  void PeerUp(NodeId peer, Time now);
  void PeerDown(NodeId peer, Time now);
  // Handles a message from another node. Ignores it if the sender is not a member, or if its kind
  // is one that the server handles and not the Node (message_kind.h).
  void OnMessage(NodeId from, const Message& message, Time now);
  void OnTime(Time now);
  // Call when `node` has been too busy to answer for `by_us`. The timeouts of the requests that
  // wait for it are extended by that time. kNoNode means that this node itself was busy: then the
  // timeouts of all reads, writes and listings are extended.
  void Postpone(int64_t by_us, NodeId node);
  // Returns the monotonic time at which OnTime has work next.
  int64_t NextDeadline() const;

  // --- The end of a turn

  void BeforeCommit(Time now);
  // Call after the turn's commit. `committed` says that the commit succeeded, and `durable` that it
  // was also synced to disk. On a node with a disk, a commit is synced whenever a write or a copy
  // of the turn has asked for that (Replica::SyncNextCommit).
  void Committed(bool committed, bool durable, Time now);
  // Whether the Node has work that needs a commit. If this is still true at the end of a turn, the
  // caller must run another turn at once.
  bool has_staged() const { return turn_.has_staged() || teams_.has_work(); }
  // Call after changing the store for a request, so that the Node knows that a commit is needed.
  void NoteUncommitted() { turn_.NoteUncommitted(); }

 private:
  bool is_busy() const { return requests_under_way() >= options_.max_requests; }
  void NoteStatus(bool in_cluster, const Ownership& ownership);
  void RestartMoved(Time now);
  template <typename M>
  bool MustWaitForQuiet(const M& message);
  void WorkInQuiet(Time now);
  void FollowTeams(Time now);
  void FollowLinks(Time now);
  void StoreProtocol();
  template <typename M>
  void Route(NodeId from, const M& message, Time now);
  void On(NodeId from, const ReplicateReply& message, Time now);
  void On(NodeId from, const Stored& message, Time now);
  void On(NodeId from, const Together& message, Time now);
  bool IsHeld(const Replicate& copy) const {
    return copy.passes_on && is_held_ && is_held_(copy.ref);
  }
  void Replay(DeferredMessages& messages, Time now);
  void On(NodeId from, const TeamTalk& message, Time now);
  void On(NodeId from, const TellHorizons& message, Time now);
  void On(NodeId from, const Standing& message, Time now);
  void On(NodeId from, const RebuildingReplicas& message, Time now);
  void On(NodeId from, const AskFormer& message, Time now);
  void On(NodeId from, const SwimTalk& message, Time now);
  void On(NodeId from, const Ping& message, Time now);
  void On(NodeId from, const Pong& message, Time now);

  Replica& store_;
  Ring ring_;
  Options options_;
  Peers peers_;
  Gossip gossip_;
  SelfStatus status_;
  TurnState turn_;
  OpenKeyBarrier quiet_{store_.open_keys()};
  DeferredMessages deferred_;
  DeferredMessages behind_holds_;
  std::function<bool(const KeyRef&)> is_held_;
  RequestNumbers numbers_;
  NodeStatistics statistics_;
  std::optional<bool> was_alone_;  // the value of Ownership::alone at the last SetRing
  bool joins_slots_ = true;
  Protocol stored_protocol_ = kOldestProtocol;
  uint64_t completed_ = 0;  // how many partitions had become complete by the last BeforeCommit
  const NodeContext context_{options_.self, store_, ring_,    peers_,     status_,
                             turn_,         quiet_, numbers_, statistics_};

  // The parts of the Node. Each part uses only the parts that are declared before it.
  EpochGate epochs_{statistics_};
  DiskWatch disk_{options_.self, store_, peers_};
  BackgroundRepair repair_{context_, options_.repair};
  ClusterVerifyService verifier_{ring_, peers_, repair_.anti_entropy().service(), options_.self,
                                 options_.verifier};
  Standings standings_{options_.self, ring_, peers_};
  CoordinatorChoice choice_{options_.self, ring_, peers_, repair_.copies(), standings_};
  WaysToMajority ways_{options_.self,
                       {ring_, peers_, repair_.copies(), choice_, standings_},
                       options_.teams.timeout_us};
  Teams teams_{
      {options_.self, store_, ring_, peers_, repair_.copies(), standings_, choice_, ways_,
       repair_.collector(), repair_.anti_entropy(), repair_.delivery(), quiet_, statistics_},
      options_.teams};
  ReadLeases leases_{store_, ring_, peers_, teams_, options_.self, options_.lone_reads};
  Regions regions_{
      {store_, ring_, peers_, choice_, repair_.collector(), repair_.absences(), repair_.delivery()},
      options_.self,
      options_.regions};
  Routing routing_{context_,
                   {repair_.copies(), choice_, ways_, repair_.collector(), regions_, joins_slots_}};
  Reads reads_{context_, routing_, repair_.horizons(), epochs_, options_.read};
  Writes writes_{context_, {routing_, epochs_, repair_, leases_, teams_, regions_}, options_.write};
  Listings listings_{context_, routing_, epochs_, leases_, options_.read};
  CopiesWaits waits_{context_, routing_, options_.wait, options_.has_disk};
  ReplicaService service_{context_, {disk_, epochs_, repair_, teams_, regions_}};
};

}  // namespace cartwheel::cluster
