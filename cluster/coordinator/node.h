// A member's share in its cluster: it coordinates reads and writes over the replicas of a key, is a
// replica itself, stands in for owners that are away, and hands over what they missed ("Dynamo",
// sections 4.3 to 4.6). Its parts do that work. The Node hands them messages, links, time and the
// commit.
//
// The Node knows keys, containers and peers; its caller knows the client's command and makes the
// reply. A turn is: inputs (messages, links, time, requests); BeforeCommit; the caller's commit of
// the store; Committed; then the peers' output may be sent and events are final. So no copy is
// sent, and none acknowledged, that is not stored here.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <variant>
#include <vector>

#include "cluster/coordinator/copies_waits.h"
#include "cluster/coordinator/deferred_messages.h"
#include "cluster/coordinator/disk_watch.h"
#include "cluster/coordinator/epoch_gate.h"
#include "cluster/coordinator/listings.h"
#include "cluster/coordinator/node_context.h"
#include "cluster/coordinator/read_leases.h"
#include "cluster/coordinator/reads.h"
#include "cluster/coordinator/regions.h"
#include "cluster/coordinator/repair.h"
#include "cluster/coordinator/replica_service.h"
#include "cluster/coordinator/routing.h"
#include "cluster/coordinator/verifier.h"
#include "cluster/coordinator/writes.h"
#include "cluster/decision/release_03.h"
#include "cluster/decision/teams.h"
#include "cluster/members/gossip.h"

namespace cartwheel::cluster {

// What the store of a member has to know of the ring.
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
    Repair::Options repair;
    Verifier::Options verifier;
    ReadLeases::Options lone_reads;
    TeamOptions teams;
    RegionStream::Options regions;
    // The most requests under way at once, for the clients of all gateways. Past it none begins.
    size_t max_requests = 65'536;
    bool has_disk = true;
  };
  // What became of a request, once for each.
  using Event = std::variant<ReadDone, WriteDone, ListDone, WaitDone, Verifier::Done>;

  // `store` outlives it; self is a member of the ring.
  Node(Replica& store, Ring ring, const Options& options);
  ~Node();

  NodeId self() const { return options_.self; }
  const Ring& ring() const { return ring_; }
  // False if this node was taken out of its cluster, or is in none yet. All requests then fail.
  bool in_cluster() const { return status_.in_cluster; }
  // This node's disk is full: the node serves only reads and deletions, and has told its peers so.
  bool is_full() const { return disk_.is_full(); }
  const NodeStatistics& statistics() const { return statistics_; }
  // How many copies there are, and whether clients can be served with those levels.
  CopiesCount CountCopies(const Levels& levels) const;

  // --- The parts

  Peers& peers() { return peers_; }
  const Peers& peers() const { return peers_; }
  Gossip& gossip() { return gossip_; }
  const Gossip& gossip() const { return gossip_; }
  Hints& hints() { return store_.hints(); }
  const Standings& standings() const { return standings_; }
  const Routing& routing() const { return routing_; }
  Reads& reads() { return reads_; }
  Writes& writes() { return writes_; }
  const Writes& writes() const { return writes_; }
  CopiesWaits& waits() { return waits_; }
  Repair& repair() { return repair_; }
  const Repair& repair() const { return repair_; }
  ReadLeases& leases() { return leases_; }
  const ReadLeases& leases() const { return leases_; }
  Teams& teams() { return teams_; }
  Quiet& quiet() { return quiet_; }
  Verifier& verifier() { return verifier_; }
  Regions& regions() { return regions_; }

  // Whether a block may have keys of several slots of one team.
  void JoinSlots(bool joins) { joins_slots_ = joins; }
  // The partitions that were on their way to this node, or handed over to it, and are here.
  std::vector<Partition> Arrived() const;

  // --- What a client wants. Each returns nullopt, or Busy, if too many requests are under way.

  // Merges what R replicas know. `session` is what the client has seen of the key, or nullptr. For
  // a large collection and `places`, see page_catch_up.h. The key must not be open. The last two
  // arguments are as in ReadQuorum::Options.
  std::optional<RequestId> BeginRead(const KeyRef& ref, const Levels& levels,
                                     const Context* session, Time now,
                                     std::vector<ItemPlace> places = {},
                                     bool needs_majority = false, bool needs_knowledge = false);
  // Begins a write: the caller then makes it in the store and calls Writes::Written, all in one
  // turn. After an error the caller must not make the write. `deletes`: the write is a deletion,
  // which full disks take too. `is_logged`: the write is a decision's, and this node holds the term
  // of its team.
  struct Busy {};
  std::expected<RequestId, std::variant<WriteOutcome, Busy>> BeginWrite(const KeyRef& ref,
                                                                        const Levels& levels,
                                                                        Time now,
                                                                        bool deletes = false,
                                                                        bool is_logged = false);
  // Lists about `count` keys of a database from one place to before another, and the keys that the
  // database has.
  std::optional<RequestId> BeginList(Database database, ScanPlace from, ScanPlace until,
                                     size_t count, const Levels& levels, Time now);
  // Waits until owners hold a client's own writes.
  std::optional<RequestId> BeginWait(const OwnWrites& writes, const CopiesWait::Terms& terms,
                                     Time now);
  // Returns nullopt if no request is done.
  std::optional<Event> NextEvent();
  size_t requests_under_way() const {
    return reads_.size() + writes_.size() + listings_.size() + waits_.size();
  }

  // --- What comes from elsewhere

  // Sets the members and the owners; self is a member. This node rebuilds a new partition from its
  // other owners, and lets a former one go once its owners have it. `ownership` is this node's
  // share, and is empty while it is in no cluster. Changes the store.
  void SetRing(Ring ring, const Ownership& ownership, Time now);
  // Returns the nodes whose messages since the last call have shown a later change of the owners.
  std::vector<NodeId> TakeAhead() { return epochs_.TakeAhead(); }
  void PeerUp(NodeId peer, Time now);
  void PeerDown(NodeId peer, Time now);
  // Ignores messages from nodes that are no members, and those for the server (message_kind.h).
  void OnMessage(NodeId from, const Message& message, Time now);
  void OnTime(Time now);
  // `node` has been busy for `by_us`, and could not answer. Every request that waits for it gets
  // that much longer. kNoNode means that this node was busy: then all requests get longer.
  void Postpone(int64_t by_us, NodeId node);
  // Monotonic time of the next OnTime that has work.
  int64_t NextDeadline() const;

  // --- The end of a turn

  void BeforeCommit(Time now);
  // What became of the turn's commit. `durable`: it is on disk, as it is whenever a write or a copy
  // of the turn wanted it (Replica::SyncNextCommit), if there is a disk.
  void Committed(bool committed, bool durable, Time now);
  // Whether the Node has work that needs a commit. If so at the end of a turn, it needs another
  // one.
  bool has_staged() const { return turn_.has_staged() || teams_.has_work(); }
  // The caller has changed the store for a request.
  void NoteUncommitted() { turn_.NoteUncommitted(); }

 private:
  bool is_busy() const { return requests_under_way() >= options_.max_requests; }
  void NoteStatus(bool in_cluster, const Ownership& ownership);
  void RestartMoved(Time now);
  template <typename M>
  bool MustWaitForQuiet(const M& message);
  void WorkInQuiet(Time now);
  void FollowTeams(Time now);
  template <typename M>
  void Route(NodeId from, const M& message, Time now);
  void On(NodeId from, const ReplicateReply& message, Time now);
  void On(NodeId from, const Stored& message, Time now);
  void On(NodeId from, const Together& message, Time now);
  void On(NodeId from, const AskPromise& message, Time now);
  void On(NodeId from, const TeamTalk& message, Time now);
  void On(NodeId from, const TellHorizons& message, Time now);
  // Release 0.3 tells of its promises. The log learns of them when it is refused.
  void On(NodeId /*from*/, const TellPromise& /*message*/, Time /*now*/) {}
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
  Quiet quiet_{store_.open_keys()};
  DeferredMessages deferred_;
  RequestNumbers numbers_;
  NodeStatistics statistics_;
  std::optional<bool> was_alone_;  // Ownership::alone at the last SetRing
  bool joins_slots_ = true;
  uint64_t taken_back_ = 0;  // writes taken back, as of the last FollowTeams
  uint64_t completed_ = 0;   // partitions that became complete, as of the last BeforeCommit
  const NodeContext context_{options_.self, store_, ring_,    peers_,     status_,
                             turn_,         quiet_, numbers_, statistics_};

  // Each part uses only those before it.
  EpochGate epochs_{statistics_};
  DiskWatch disk_{options_.self, store_, peers_};
  Repair repair_{context_, options_.repair};
  Verifier verifier_{ring_, peers_, repair_.anti_entropy().service(), options_.self,
                     options_.verifier};
  ReadLeases leases_{store_, ring_, peers_, options_.self, options_.lone_reads};
  Standings standings_{options_.self, ring_, peers_};
  CoordinatorChoice choice_{options_.self, peers_, repair_.copies(), standings_};
  Teams teams_{
      {options_.self, store_, ring_, peers_, repair_.copies(), standings_, choice_,
       repair_.collector(), repair_.anti_entropy(), repair_.delivery(), quiet_, statistics_},
      options_.teams};
  Release03 release_03_{options_.self, store_, ring_, peers_, repair_.collector(), teams_};
  Regions regions_{
      {store_, ring_, peers_, choice_, repair_.collector(), repair_.absences(), repair_.delivery()},
      options_.self,
      options_.regions};
  Routing routing_{context_,
                   {repair_.copies(), choice_, repair_.collector(), regions_, joins_slots_}};
  Reads reads_{context_, epochs_, options_.read};
  Writes writes_{context_, {routing_, epochs_, repair_, leases_, teams_, regions_}, options_.write};
  Listings listings_{context_, routing_, epochs_, options_.read};
  CopiesWaits waits_{context_, routing_, options_.wait, options_.has_disk};
  ReplicaService service_{context_, {disk_, epochs_, repair_, teams_, release_03_, regions_}};
};

}  // namespace cartwheel::cluster
