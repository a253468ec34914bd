// A member's share in its cluster: it coordinates reads and writes over the replicas of a key, is a
// replica itself, stands in for owners that are away, and hands over what they missed ("Dynamo",
// sections 4.3 to 4.6).
//
// Owners change while requests are under way (ring.h). What is asked of a replica carries the epoch
// of the partition: one that knows a later one refuses, one that does not know it yet keeps the
// message until it does. A request whose partition has other owners begins again, with none of the
// answers that it had.
//
// It knows keys, containers and peers; what a client asked for and how it is answered is its
// caller's. A turn is: inputs (messages, links, time, requests); the caller's commit of the store;
// Committed; then the peers' output may be sent and events are final. So no copy is sent, and none
// acknowledged, that is not stored here.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <expected>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "cluster/base/deadline_queue.h"
#include "cluster/base/levels.h"
#include "cluster/base/node_id.h"
#include "cluster/base/spares.h"
#include "cluster/base/time.h"
#include "cluster/coordinator/copies_wait.h"
#include "cluster/coordinator/deciders.h"
#include "cluster/coordinator/doubt_resolver.h"
#include "cluster/coordinator/list_quorum.h"
#include "cluster/coordinator/lone_reads.h"
#include "cluster/coordinator/node_statistics.h"
#include "cluster/coordinator/old_hints.h"
#include "cluster/coordinator/page_catch_up.h"
#include "cluster/coordinator/read_quorum.h"
#include "cluster/coordinator/regions.h"
#include "cluster/coordinator/stream.h"
#include "cluster/coordinator/verifier.h"
#include "cluster/coordinator/write_quorum.h"
#include "cluster/members/copies_known.h"
#include "cluster/members/gossip.h"
#include "cluster/members/peers.h"
#include "cluster/record/own_writes.h"
#include "cluster/repair/actor_retirement.h"
#include "cluster/repair/anti_entropy.h"
#include "cluster/repair/handoff_cleanup.h"
#include "cluster/repair/hint_delivery.h"
#include "cluster/repair/partition_fetcher.h"
#include "cluster/repair/shared_eviction.h"
#include "cluster/repair/tombstone_collector.h"
#include "cluster/replica/hints.h"
#include "cluster/replica/replica.h"
#include "cluster/ring/ring.h"
#include "cluster/wire/message.h"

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
    HintDelivery::Options hints;
    TombstoneCollector::Options collector;
    PartitionFetcher::Options fetcher;
    HandoffCleanup::Options cleanup;
    ActorRetirement::Options retirement;
    AntiEntropy::Options anti_entropy;
    Verifier::Options verifier;
    SharedEviction::Options eviction;
    LoneReads::Options lone_reads;
    Deciders::Options deciders;
    RegionStream::Options regions;
    // Under way at one time, for the clients of all gateways. Past it BeginRead and BeginWrite
    // refuse.
    size_t max_requests = 65'536;
    bool has_disk = true;
  };

  // What became of a request, once for each.
  struct ReadDone {
    RequestId id{};
    ReadOutcome outcome;
    const Container* merged = nullptr;  // valid until the next call
    bool uncommitted = false;           // it shows what only the turn's commit makes last
    bool is_too_large = false;          // a collection, for this node, which is no owner
    bool is_agreed = false;             // a majority had all of it; only with a term
    bool have_all_answered = false;     // every member has; only where the session was missed
    bool is_sloppy = false;             // a stand-in had to be counted
  };
  struct WriteDone {
    RequestId id{};
    WriteOutcome outcome;
    bool is_everywhere = false;  // all owners are known to have the write
  };
  struct ListDone {
    RequestId id{};
    ReadOutcome outcome;
    const ListQuorum* list = nullptr;  // valid until the next call
  };
  struct WaitDone {
    RequestId id{};
    size_t replicas = 0;
    bool has_copy = false;  // the first one, which `replicas` leaves out
  };
  using VerifyDone = Verifier::Done;
  using Event = std::variant<ReadDone, WriteDone, ListDone, WaitDone, VerifyDone>;

  // `store` outlives it; self is a member of the ring.
  Node(Replica& store, Ring ring, const Options& options);
  ~Node();

  NodeId self() const { return options_.self; }
  const Ring& ring() const { return ring_; }
  // False: it was taken out, or is in none yet. Whatever is begun then fails.
  bool in_cluster() const { return in_cluster_; }
  Peers& peers() { return peers_; }
  const Peers& peers() const { return peers_; }
  Gossip& gossip() { return gossip_; }
  const Gossip& gossip() const { return gossip_; }
  Hints& hints() { return store_.hints(); }

  // The first healthy owner of the key, this node before others; this node, too, when no owner can
  // be reached: it stands in for one. Of what `writes` one whose disk is not full, if there is one.
  // A peer that stops is never chosen, and one that starts only for want of a better one.
  NodeId CoordinatorOf(const KeyRef& ref, bool writes = false) const;
  // The coordinator of what decides on a value before it changes it: the first owner that can be
  // one. All nodes that see the same choose the same, so that two clients that want one lock are
  // answered one after the other, whichever nodes they ask.
  NodeId DeciderOf(const KeyRef& ref) const;
  // The same in the home region, unless the levels ask for this one. Returns this node if the home
  // cannot be reached.
  NodeId DeciderOf(const KeyRef& ref, const Levels& levels) const;
  // Whether the node is a good choice as a coordinator.
  bool Serves(NodeId node) const {
    return IsHealthy(node) && peers_.PhaseOf(node) == Peers::Phase::kServes;
  }
  // Whether all partitions rank their owners alike, so that one node coordinates all of them.
  bool HasOneCoordinator() const;
  bool IsOneCoordinator() const { return OneCoordinator() == options_.self; }
  void AllowOneCoordinator(bool allows) { allows_one_coordinator_ = allows; }
  // Returns the owners of the key, DeciderOf first if that is one of them.
  std::vector<NodeId> OwnersInOrder(const KeyRef& ref) const;
  // If this node is the one coordinator, it gets the terms and leases of all partitions. Then a
  // script can use any key without asking other nodes about it.
  void PrepareAllPartitions(Time now);

  // Other members, or other owners of some partitions, from now on; self is one of them. What it
  // comes to own it rebuilds from those who own it, and what it owns no more it lets go once they
  // have it. `ownership`: this node's share of it, or none while it is in no cluster. Changes the
  // store.
  void SetRing(Ring ring, const Ownership& ownership, Time now);

  // Who knows of a later change of the owners than this node, as their messages showed since the
  // last call.
  std::vector<NodeId> TakeAhead() { return std::exchange(ahead_, {}); }
  // What comes to this node and what it lets go.
  PartitionFetcher& fetcher() { return fetcher_; }
  const PartitionFetcher& fetcher() const { return fetcher_; }
  const HandoffCleanup& cleanup() const { return cleanup_; }
  const ActorRetirement& retirement() const { return retirement_; }
  ActorRetirement& retirement() { return retirement_; }
  const AntiEntropy& anti_entropy() const { return anti_entropy_; }
  AntiEntropy& anti_entropy() { return anti_entropy_; }
  LoneReads& lone_reads() { return lone_reads_; }
  const LoneReads& lone_reads() const { return lone_reads_; }
  Deciders& deciders() { return deciders_; }
  const Deciders& deciders() const { return deciders_; }
  const DoubtResolver& doubt_resolver() const { return resolver_; }
  SharedEviction& eviction() { return eviction_; }
  const SharedEviction& eviction() const { return eviction_; }
  Verifier& verifier() { return verifier_; }
  Regions& regions() { return regions_; }

  // --- What a client wants of a key

  // Merges what R replicas know. `session`: what the client has seen of the key; nullptr: nothing.
  // nullopt: too many requests are under way. Of a large collection: page_catch_up.h.
  // With a term, here and in BeginWrite, it needs a majority of owners that have promised no later
  // one. `needs_knowledge`: as in ReadQuorum::Options.
  std::optional<RequestId> BeginRead(const KeyRef& ref, const Levels& levels,
                                     const Context* session, Time now,
                                     std::vector<ItemPlace> places = {}, Term term = kNoTerm,
                                     bool needs_knowledge = false);
  bool ReadsPages(RequestId id) { return Find(id)->pages.is_paged; }
  // Whether a write can be begun: the caller then makes it in the store and says Written, all in
  // one turn. kNoReplicas, or kNotStored: nothing may be done. kBusy as above. `deletes`: full
  // disks take it too.
  struct Busy {};
  std::expected<RequestId, std::variant<WriteOutcome, Busy>> BeginWrite(
      const KeyRef& ref, const Levels& levels, Time now, bool deletes = false, Term term = kNoTerm);
  // Whether all owners are well, so that a write would go by the stream (stream.h).
  bool Streams(Partition partition, const Levels& levels) const {
    return in_cluster_ && stream_.GoalOf(partition, levels, kNoTerm).has_value();
  }
  struct Block {
    uint64_t id = 0;  // the copies of writes with the same id, unless it is 0, travel as a whole
    bool writes_several = false;
  };
  // The copies go out once they are committed. The effect has neither a copy nor dots if the write
  // only asks whether its term still holds.
  void Written(RequestId id, const Effect& effect, Block block, Time now);
  // If not, a decision that misses its majority stays like a plain write.
  void KeepDoubts(bool keeps) { keeps_doubts_ = keeps; }
  bool keeps_doubts() const { return keeps_doubts_; }
  // Whether a decision may run on this replica without a read first. If it is dropped later, that
  // takes the whole record, so no acknowledged write may be here alone.
  bool MayDecideUnread(Time now) const {
    return keeps_doubts_ && now.monotonic_us >= lone_writes_until_us_;
  }
  // It turned out that there is nothing to write.
  void Abandon(RequestId id);
  // Lists about `count` keys of a database from one place to before another, and the keys that the
  // database has. nullopt as above.
  std::optional<RequestId> BeginList(Database database, ScanPlace from, ScanPlace until,
                                     size_t count, const Levels& levels, Time now);

  // Waits until owners hold a client's own writes. nullopt as above.
  std::optional<RequestId> BeginWait(const OwnWrites& writes, const CopiesWait::Terms& terms,
                                     Time now);
  // It is over now: how many replicas are known to hold them.
  size_t EndWait(RequestId id);

  // nullopt: nothing is done.
  std::optional<Event> NextEvent();

  // --- What comes from elsewhere

  void PeerUp(NodeId peer, Time now);
  void PeerDown(NodeId peer, Time now);
  // Not for Forward, ForwardReply, Published, Clocks and what membership.h is about, which are the
  // caller's.
  void OnMessage(NodeId from, const Message& message, Time now);
  void OnTime(Time now);
  // A node has been at work for so long, and could not answer. Every request that waits for it gets
  // that much longer. With kNoNode it was this node, and all requests do.
  void Postpone(int64_t by_us, NodeId node);
  // Monotonic time of the next OnTime that has work.
  int64_t NextDeadline() const;

  // What became of the turn's commit. `durable`: it is on disk, as it is whenever a write or a copy
  // of the turn wanted it (Replica::synced), if there is a disk.
  void Committed(bool committed, bool durable, Time now);
  // The store's batch has something of it: at the end of a turn, it waits for another one.
  bool has_staged() const { return staged_; }
  // Writes of this turn have copies that Committed is going to send.
  bool has_unsent_copies() const { return !written_.empty(); }
  // The caller has changed the store for a request.
  void Stage() { staged_ = true; }
  // This node's disk takes nothing: it keeps to reads and deletions, and has told the others so.
  bool is_full() const { return look_at_disk_us_ != INT64_MAX; }

  using Statistics = NodeStatistics;
  const Statistics& statistics() const { return statistics_; }
  // Of those that it owns: it may lack what others know, and does not count to R.
  size_t RebuildingPartitions() const;
  // How many copies there are, and whether clients can be served with those levels.
  CopiesCount CountCopies(const Levels& levels) const;
  size_t requests_under_way() const { return by_id_.size() + stream_.size(); }

 private:
  struct Request {
    RequestId id{};
    uint64_t epoch = 0;    // of the partition, or of the listed ones the largest
    uint64_t attempt = 0;  // answers to earlier ones are not for this one
    RequestId wire_id() const;
    Term term = kNoTerm;
    Partition partition = 0;
    KeyRef ref() const { return {database, key}; }
    Database database = 0;
    std::string key;
    DotList dots;       // of a write
    std::string copy;   // of the write, in its form in a message
    std::string delta;  // its short form, until it has been sent
    PageRanges written_pages;
    std::optional<Dot> after;  // as in Replicate
    bool is_in_place = false;  // so `copy` is empty
    bool is_doubt = false;     // the write was a decision in doubt, and may still be one
    bool shows_doubt = false;  // a read: this replica's answer was in doubt
    bool is_sent = false;
    PageCatchUp::Wanted pages;  // of a read
    uint64_t step = 0;          // of the write: as Written says
    // Of a read: the answer of this node, which others may be the same as.
    std::optional<ContainerDigest> known;
    int64_t began_us = 0;
    int64_t scheduled_us = 0;  // when the next look at its deadlines is due; 0: none is
    std::unique_ptr<ListKeys> listing;
    std::unique_ptr<OldHints> old_hints;  // of a read; nullptr: no stand-in has anything
    bool reported = false;
    bool decided = false;     // a listing or a wait: it is among done_
    bool failed = false;      // a read: what it was answered here has not been kept
    uint64_t shows_turn = 0;  // a read: it was answered here with what that turn had staged
    bool deletes = false;     // a write: a full disk takes it
    int64_t told_at_us = 0;   // a read that found too few: when that is said; 0: at once
    bool sloppy = false;      // a write: others stand in; a read: replicas differed
    std::variant<ReadQuorum, WriteQuorum, ListQuorum, CopiesWait> quorum;

    template <typename... Arguments>
    explicit Request(Arguments&&... arguments) : quorum(std::forward<Arguments>(arguments)...) {}
  };
  // Of the turn: copies for others, whose answer waits for the commit.
  struct Answer {
    NodeId to;
    RequestId id;
    ActorId actor;
    bool follows = false;  // the one before it: their copies came as a whole
  };
  using Candidates = boost::container::small_vector<Candidate, 8>;

  std::vector<Partition> Rebuilding() const;
  void TellRebuilding(Time now);
  Candidates CandidatesForWrite(Partition partition, const Levels& levels, bool deletes) const;
  Candidates CandidatesForRead(Partition partition) const;
  bool IsHealthy(NodeId node) const { return node == options_.self || peers_.IsHealthy(node); }
  // Whether the node can coordinate.
  bool TakesCommands(NodeId node) const {
    return IsHealthy(node) && peers_.PhaseOf(node) != Peers::Phase::kStops;
  }
  // Returns the first owner of all partitions that can coordinate them all, or kNoNode.
  NodeId OneCoordinator() const;
  bool IsFull(NodeId node) const { return node == options_.self ? is_full() : peers_.IsFull(node); }
  void LookAtDisk(Time now);

  // What a replica does with a message under an epoch.
  enum class Fence : uint8_t { kServe, kStale, kNotYet };
  Fence FenceOf(uint64_t epoch, uint64_t own);
  template <typename M>
  Fence Admit(NodeId from, const M& message, uint64_t own, Time now);
  uint64_t EpochOfRange(ScanPlace from, ScanPlace until) const;
  uint64_t EpochNowOf(const Request& request) const;
  void RestartMoved(Time now);
  void GiveUp(Request& request);
  void Restart(Request& request, Time now);
  void AskForList(Request& request, Time now);
  std::vector<NodeId> Healthy() const;
  std::vector<NodeId> HealthyNear() const;
  std::expected<RequestId, std::variant<WriteOutcome, Busy>> BeginWriteInRegion(
      const KeyRef& ref, const Levels& levels, Time now, bool deletes, Term term);
  void WrittenInRegion(RequestId id, const Effect& effect, std::string_view delta, Block block,
                       Time now);
  std::optional<Event> NextEventOfRegion();
  void TakeParked(Time now);
  void DropParkedOf(NodeId peer);
  void KnowsMore(NodeId node);
  void Owe(NodeId owner, const Request& request, Time now);

  Request& Add(std::unique_ptr<Request> request, const KeyRef& ref, Partition partition, Time now) {
    return Add(RequestId{next_id_++}, std::move(request), ref, partition, now.monotonic_us);
  }
  Request& Add(RequestId id, std::unique_ptr<Request> request, const KeyRef& ref,
               Partition partition, int64_t began_us);
  Request* Find(RequestId id);
  // Of an answer; nullptr: to an attempt that is over.
  Request* FindByWire(RequestId id);
  RequestId FailedRead(const KeyRef& ref, const Levels& levels, Time now);
  void SeeOwnWrites(const KeyRef& ref, Partition partition, Context& seen);
  void Pump(Request& request, Time now);
  void PumpRead(Request& request, ReadQuorum& quorum, Time now);
  void PumpWrite(Request& request, WriteQuorum& quorum, Time now);
  void PumpList(Request& request, const ListQuorum& quorum);
  void PumpWait(Request& request, CopiesWait& wait, Time now);
  std::vector<Partition> HeldOf(std::span<const WriteRange> writes);
  std::vector<Partition> AnswerTo(const AskReceived& question);
  void TellLater(Request& request, Time now);
  void AskForRead(Request& request, ReadQuorum& quorum, NodeId node, Time now);
  const std::optional<ContainerDigest>& Known(Request& request, const ReadQuorum& quorum);
  bool CatchUp(Request& request, NodeId from, const ReadReply& message, Time now);
  void WakePageReads(NodeId peer, const Request* leader, Time now);
  bool JudgesForgotten(Partition partition) const {
    return ring_.Owns(options_.self, partition) && store_.IsComplete(partition);
  }
  void NoteOwnHint(Request& request, const Candidates& candidates);
  static bool NoteOldHint(Request& request, const Container& record);
  void AddHint(NodeId owner, const Request& request, Time now);
  void AnswerOwnRead(Request& request, ReadQuorum& quorum, Time now);
  DotList ReceivedOf(const DotList& dots, Partition partition);
  void ReadAgain(std::span<const RequestId> ids, Time now);
  void Repair(Request& request, const ReadQuorum& quorum, NodeId node, ActorId actor, Time now);
  bool SendCopy(const Request& request, const WriteQuorum::Send& send);
  bool SendRecord(const Request& request, Replicate message, NodeId node);
  Replicate HeadOf(const Request& request, const WriteQuorum::Send& send) const;
  void SendGroups();
  void Park(NodeId from, std::string frame, Time now);
  void NoteDoubt(RequestId id, const KeyRef& ref, Partition partition, Term term,
                 const Effect& effect, Block block);
  void SendStreamed(Stream::Write& write, Time now);
  void StoredStreamed(Stream::Write& write, NodeId node, Time now);
  Request& TakeFromStream(Stream::Write& write);
  void TakeAllFromStream();
  void DropRefusedDoubts(Time now);
  Refusal WhyNotBlock(std::span<const Message> messages);
  bool LacksEarlier(const Replicate& message, Partition partition);
  ListQuorum::Answer AnswerList(const ListKeys& asked, Time now);
  void Schedule(Request& request);
  void RemoveIfOver(Request& request);

  void On(NodeId from, const Replicate& message, Time now);
  void On(NodeId from, const ReplicateReply& message, Time now);
  void On(NodeId from, const Read& message, Time now);
  void On(NodeId from, const ReadReply& message, Time now);
  void On(NodeId from, const Together& message, Time now);
  void On(NodeId from, const Ping& message, Time now);
  void On(NodeId from, const TellReceived& message, Time now);
  void On(NodeId from, const ListKeys& message, Time now);
  void On(NodeId from, const KeyList& message, Time now);
  void On(NodeId from, const AskReceived& message, Time now);
  void On(NodeId from, const ReceivedReply& message, Time now);
  void On(NodeId from, const Fetch& message, Time now);
  void On(NodeId from, const Fetched& message, Time now);
  void On(NodeId from, const AskWord& message, Time now);
  template <typename M>
  void Compare(NodeId from, const M& message, Time now) {
    staged_ = true;
    anti_entropy_.On(from, message, now);
    if (store_.pages().has_any()) delivery_.Wake(now.monotonic_us);  // pages may be owed now
  }
  void On(NodeId from, const AskTree& message, Time now) { Compare(from, message, now); }
  void On(NodeId from, const TreeReply& message, Time now) { Compare(from, message, now); }
  void On(NodeId from, const AskKeys& message, Time now) { Compare(from, message, now); }
  void On(NodeId from, const KeysReply& message, Time now) { Compare(from, message, now); }
  void On(NodeId from, const Swap& message, Time now) { Compare(from, message, now); }
  void On(NodeId from, const Swapped& message, Time now) { Compare(from, message, now); }
  template <typename M>
    requires kIsAmong<M, AskRoots, RootsReply, AskDigests, Digests>
  void On(NodeId from, const M& message, Time now) {
    verifier_.On(from, message, now);
  }
  void On(NodeId from, const EvictRequest& message, Time now);
  void On(NodeId from, const Evict& message, Time now);
  void On(NodeId from, const Used& message, Time now);
  void On(NodeId from, const AskFormer& message, Time) {
    if (retirement_.On(from, message)) staged_ = true;
  }
  void On(NodeId from, const FormerReply& message, Time) {
    if (retirement_.On(from, message)) staged_ = true;
  }
  void On(NodeId from, const SameRoots& message, Time now) { Compare(from, message, now); }
  void On(NodeId from, const OtherRoots& message, Time now) { Compare(from, message, now); }
  void On(NodeId from, const UnknownMessage& message, Time now);
  void On(NodeId from, const RebuildingReplicas& message, Time) { copies_.On(from, message); }
  void On(NodeId from, const Pong& message, Time now);
  void On(NodeId from, const Stored& message, Time now);
  void On(NodeId from, const AskNews& message, Time now);
  void On(NodeId from, const TellNews& message, Time now);
  void On(NodeId from, const AskPromise& message, Time now);
  void On(NodeId from, const TellPromise& message, Time now);
  template <typename M>
    requires kIsForCaller<M>
  void On(NodeId, const M&, Time) {}
  void On(NodeId from, const SwimTalk& message, Time now);
  Refusal ApplyCopy(const Replicate& message, Partition partition, Time now);
  void AnswerCopy(NodeId from, RequestId id, Partition partition, Refusal refusal);
  void SendAnswers(bool committed, bool durable);
  void SendCopies(std::span<const RequestId> written, bool committed, bool durable, Time now);

  Replica& store_;
  Ring ring_;
  Options options_;
  Peers peers_;
  Gossip gossip_;
  DoubtGate gate_{store_.doubts(), peers_};
  HintDelivery delivery_;
  TombstoneCollector collector_;
  PartitionFetcher fetcher_;
  HandoffCleanup cleanup_;
  ActorRetirement retirement_;
  AntiEntropy anti_entropy_;
  SharedEviction eviction_;
  CopiesKnown copies_;
  bool allows_one_coordinator_ = true;
  int64_t next_preparation_us_ = 0;
  LoneReads lone_reads_{store_, ring_, peers_, options_.self, options_.lone_reads};
  Deciders deciders_{store_, ring_, collector_, peers_, options_.self, options_.deciders};
  DoubtResolver resolver_;
  Stream stream_{ring_, peers_, lone_reads_, options_.self, options_.write};
  Regions regions_{
      {store_, ring_, peers_, copies_, collector_, gate_, delivery_, allows_one_coordinator_},
      options_.self,
      options_.regions};
  bool keeps_doubts_ = true;
  int64_t lone_writes_until_us_ = 0;  // a write with W=1 may be on its way to the other owners
  // Copies of the turn that have to travel with the doubts of their group.
  std::map<NodeId, std::vector<RequestId>> with_group_;
  PageCatchUp catch_up_{store_};
  Verifier verifier_{ring_, peers_, anti_entropy_, options_.self, options_.verifier};
  // Messages under an epoch that this node does not know yet.
  struct Parked {
    NodeId from;
    int64_t since_us;
    std::string frame;
  };
  static constexpr size_t kMostParkedBytes = 16UL << 20;
  std::deque<Parked> parked_;
  size_t parked_bytes_ = 0;
  std::vector<NodeId> ahead_;
  boost::unordered_flat_map<RequestId, std::unique_ptr<Request>> by_id_;
  DeadlineQueue<RequestId> deadlines_;
  Spares<std::string> spare_keys_;
  Spares<std::string> spare_copies_;
  uint64_t next_id_ = store_.doubts().first_free_id();
  std::vector<RequestId> written_;       // of the turn
  std::vector<RequestId> read_of_turn_;  // answered here with what the turn has staged
  std::vector<Answer> answers_;          // of the turn
  // Reads of others that were answered with what the turn has staged.
  std::vector<std::pair<NodeId, RequestId>> shown_;
  int64_t look_at_disk_us_ = INT64_MAX;  // when it may have room again; never: it is not full
  std::deque<RequestId> done_;           // not reported yet
  RequestId last_reported_{};            // may go with the next call
  uint64_t turn_ = 1;
  bool staged_ = false;
  bool in_cluster_ = true;
  bool was_given_ring_ = false;
  bool is_alone_ = false;      // as the ring was given last
  bool owns_nothing_ = false;  // though it is in a cluster: it has not begun to own, or is to leave
  Loaded loaded_;              // scratch, reused
  std::string encoded_;        // scratch, reused
  Statistics statistics_;
};

}  // namespace cartwheel::cluster
