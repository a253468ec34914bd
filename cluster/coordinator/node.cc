#include "cluster/coordinator/node.h"

#include <algorithm>
#include <utility>

#include "cluster/members/partition_health.h"
#include "cluster/wire/message_codec.h"
#include "storage/check.h"

namespace cartwheel::cluster {

namespace {

// Its value is one byte: the protocol that all members spoke (ClusterVersion). It is no part of the
// members' record, which release 0.4 has to read if a member goes back to it.
constexpr std::string_view kCommonProtocolKey = "common protocol";

}  // namespace

Ownership OwnershipOf(const Ring& ring, NodeId self) {
  Ownership ownership;
  ownership.alone = ring.members().size() == 1;
  for (Partition partition = 0; partition < kPartitions; ++partition) {
    ownership.owned[partition] = ring.Owns(self, partition);
    if (ring.IsPreparedFor(self, partition)) {
      ownership.arriving[partition] = ring.EpochOf(partition);
    }
  }
  return ownership;
}

Node::Node(Replica& store, Ring ring, const Options& options)
    : store_(store),
      ring_(std::move(ring)),
      options_(options),
      peers_(options.self, ring_.members(), options.peers),
      gossip_(options.self, options.gossip, peers_) {
  gossip_.SetMembers(ring_.members());
  NoteStatus(/*in_cluster=*/true, OwnershipOf(ring_, options_.self));
  const auto stored = store_.engine().Get(storage::Keyspace::kMeta, kCommonProtocolKey);
  if (stored && stored->size() == 1) stored_protocol_ = static_cast<uint8_t>(stored->front());
  peers_.version().Assume(stored_protocol_);
}

Node::~Node() = default;

void Node::StoreProtocol() {
  store_.SetMembersExact(peers_.version().AllSpeak(kExactProtocol));
  const Protocol common = peers_.version().common();
  if (common == stored_protocol_ || ring_.members().size() == 1) return;
  stored_protocol_ = common;
  store_.engine().PutRemains(storage::Keyspace::kMeta, kCommonProtocolKey,
                             std::string(1, static_cast<char>(common)));
  turn_.NoteUncommitted();
}

// The ways depend on the standings, and this node's standing on its ways.
void Node::FollowLinks(Time now) {
  standings_.Look(store_.hints(), now.monotonic_us);
  if (ways_.Look(now.monotonic_us)) standings_.Look(store_.hints(), now.monotonic_us);
}

const WaysToMajority& Node::ways(Time now) {
  if (ways_.is_outdated()) FollowLinks(now);
  return ways_;
}

void Node::NoteStatus(bool in_cluster, const Ownership& ownership) {
  const auto own = std::ranges::find(ring_.members(), options_.self, &Member::node);
  status_.in_cluster = in_cluster;
  status_.owns_nothing = in_cluster && !ownership.alone && ownership.owned.none();
  status_.is_leaving = status_.owns_nothing && own != ring_.members().end() && own->weight == 0 &&
                       !own->has_planned_weight;
}

ServiceHealth Node::HealthAt(const Levels& levels, int64_t now_us) const {
  if (!status_.in_cluster)
    return {.unreadable = kPartitions, .unwritable = kPartitions, .undecidable = kPartitions};
  const auto reaches_majority = [&](Partition partition) {
    const Way way = ways_.To(partition, now_us);
    return way.exists && !way.lacks_room;
  };
  return HealthOf({ring_, repair_.copies(),
                   [this](NodeId node) { return routing_.IsHealthy(node); }, reaches_majority},
                  levels);
}

std::vector<Partition> Node::Arrived() const {
  std::vector<Partition> arrived = repair_.fetcher().Arrived();
  const PartitionSet handed_over = teams_.Arrived();
  if (handed_over.none()) return arrived;
  std::vector<Partition> all;
  std::ranges::set_union(arrived, ListOf(handed_over), std::back_inserter(all));
  return all;
}

// ---- requests

std::optional<RequestId> Node::BeginRead(const KeyRef& ref, const Levels& levels,
                                         const Context* session, Time now,
                                         std::vector<ItemPlace> places, bool needs_majority,
                                         bool needs_knowledge) {
  if (is_busy()) return std::nullopt;
  return reads_.Begin(ref, levels, session, now, std::move(places), needs_majority,
                      needs_knowledge);
}

std::expected<RequestId, std::variant<WriteOutcome, Node::Busy>> Node::BeginWrite(
    const KeyRef& ref, const Levels& levels, Time now, bool deletes, WriteWay way) {
  if (is_busy()) return std::unexpected(Busy{});
  const auto begun = writes_.Begin(ref, levels, now, deletes, way);
  if (!begun) return std::unexpected(begun.error());
  return *begun;
}

std::optional<RequestId> Node::BeginList(Database database, ScanPlace from, ScanPlace until,
                                         size_t count, const Levels& levels, ListedBy by,
                                         Time now) {
  if (is_busy()) return std::nullopt;
  return listings_.Begin(database, from, until, count, levels, by, now);
}

std::optional<RequestId> Node::BeginWait(const OwnWrites& writes, const CopiesWait::Terms& terms,
                                         Time now) {
  if (is_busy()) return std::nullopt;
  return waits_.Begin(writes, terms, now);
}

std::optional<Node::Event> Node::NextEvent() {
  if (const auto done = writes_.TakeDone()) return *done;
  if (const auto done = reads_.TakeDone()) return *done;
  if (const auto done = listings_.TakeDone()) return *done;
  if (const auto done = waits_.TakeDone()) return *done;
  return verifier_.TakeDone();
}

// ---- links and owners

void Node::PeerUp(NodeId peer, Time now) {
  if (!peers_.LinkUp(peer, now.monotonic_us)) return;
  standings_.PeerUp(peer, store_.hints(), now.monotonic_us);
  repair_.PeerUp(peer, now);
  gossip_.PeerUp(peer, now.monotonic_us);
}

void Node::PeerDown(NodeId peer, Time now) {
  if (!peers_.LinkDown(peer)) return;
  epochs_.PeerDown(peer);
  deferred_.PeerDown(peer);
  behind_holds_.PeerDown(peer);
  FollowLinks(now);
  teams_.PeerDown(peer, now);
  FollowTeams(now);
  repair_.PeerDown(peer, now);
  turn_.NoteUncommitted(regions_.PeerDown(peer, now));
  verifier_.PeerDown(peer, now);
  gossip_.Doubt(peer, now.monotonic_us);
  // The requests that go to other nodes instead of the lost peer are sent as one message for each
  // node, so that the keys of an atomic block stay together.
  const Outbox::Whole whole(peers_.outbox());
  writes_.PeerDown(peer, now);
  reads_.PeerDown(peer, now);
  listings_.PeerDown(peer, now);
  waits_.PeerDown(peer, now);
}

void Node::SetRing(Ring ring, const Ownership& ownership, Time now) {
  for (const Member& member : ring_.members()) {
    const bool stays =
        std::ranges::find(ring.members(), member.node, &Member::node) != ring.members().end();
    if (!stays && member.node != options_.self) PeerDown(member.node, now);
  }
  const bool keeps_kind = std::exchange(was_alone_, ownership.alone) == ownership.alone;
  const PartitionSet changed = keeps_kind ? ring.DifferentFrom(ring_) : PartitionSet().set();
  ring_ = std::move(ring);
  NoteStatus(ownership.alone || ownership.owned.any() || ring_.members().size() > 1, ownership);
  peers_.SetMembers(ring_.members());
  gossip_.SetMembers(ring_.members());
  teams_.BeforeOwnership(ownership);
  store_.incarnations().SetOwnership(ownership);
  turn_.NoteUncommitted();
  regions_.RingChanged();
  ways_.RingChanged();
  teams_.RingChanged(status_.in_cluster, now);
  FollowTeams(now);
  repair_.RingChanged(changed, now);
  RestartMoved(now);
  for (const EpochGate::Parked& parked : epochs_.TakeParked(now)) {
    const auto message = DecodeMessage(PeekFrame(parked.frame).value());
    storage::Check(message.has_value(), "what was understood once is so again");
    OnMessage(parked.from, *message, now);
  }
}

void Node::RestartMoved(Time now) {
  const Outbox::Whole whole(peers_.outbox());
  writes_.RingChanged(now);
  reads_.RingChanged(now);
  listings_.RingChanged(now);
}

// ---- time and the end of a turn

void Node::OnTime(Time now) {
  peers_.OnTime(now.monotonic_us);
  for (const NodeId silent : peers_.health().TakeSilenced())
    gossip_.Doubt(silent, now.monotonic_us);
  gossip_.OnTime(now.monotonic_us);
  FollowLinks(now);
  teams_.OnTime(now);
  FollowTeams(now);
  turn_.NoteUncommitted(regions_.OnTime(now));
  const bool has_quiet_work =
      now.monotonic_us >= repair_.NextDeadline() || regions_.stream().has_refused();
  if (quiet_.is_now() || (has_quiet_work && quiet_.Allows())) WorkInQuiet(now);
  disk_.OnTime(now);
  verifier_.OnTime(now);
  const Outbox::Whole whole(peers_.outbox());
  writes_.OnTime(now);
  reads_.OnTime(now);
  listings_.OnTime(now);
  waits_.OnTime(now);
}

// Does the work that has waited for a quiet moment, in which no key is open
// (decision/open_key_barrier.h). The deferred messages are handled first, since their senders are
// waiting for answers.
void Node::WorkInQuiet(Time now) {
  quiet_.NoteServed();
  Replay(deferred_, now);
  writes_.OnQuiet(now);
  turn_.NoteUncommitted(regions_.stream().has_refused());
  regions_.stream().SendRefusedAgain(now);
  if (now.monotonic_us >= repair_.retirement().NextDeadline())
    repair_.retirement().SetLogged(teams_.WithUnappliedWrites());
  repair_.OnTime(now);
}

void Node::OfferHeldCopies(Time now) {
  if (!behind_holds_.empty()) Replay(behind_holds_, now);
}

void Node::Replay(DeferredMessages& messages, Time now) {
  for (const auto& [from, frame] : messages.Take()) {
    const auto message = DecodeMessage(PeekFrame(frame).value());
    storage::Check(message.has_value(), "what was understood once is so again");
    OnMessage(from, *message, now);
  }
}

// Call after each input to teams_. Passes the new outcomes of logged writes on to writes_.
void Node::FollowTeams(Time now) {
  std::vector<LogNews::Outcome>& outcomes = teams_.news().outcomes;
  for (const LogNews::Outcome& outcome : outcomes) writes_.On(outcome, now);
  outcomes.clear();
  turn_.NoteUncommitted(teams_.has_work());
}

void Node::Postpone(int64_t by_us, NodeId node) {
  teams_.Postpone(by_us);
  if (node == kNoNode) ways_.Postpone(by_us);
  writes_.Postpone(by_us, node);
  reads_.Postpone(by_us, node);
  listings_.Postpone(by_us, node);
}

int64_t Node::NextDeadline() const {
  if (quiet_.is_wanted() && quiet_.is_now()) return 0;
  const int64_t quiet_work_us = regions_.stream().has_refused() ? 0 : repair_.NextDeadline();
  return std::min({peers_.NextDeadline(), gossip_.NextDeadline(), teams_.NextDeadline(),
                   regions_.NextDeadline(), quiet_.is_wanted() ? INT64_MAX : quiet_work_us,
                   disk_.NextDeadline(), verifier_.NextDeadline(), writes_.NextDeadline(),
                   reads_.NextDeadline(), listings_.NextDeadline(), waits_.NextDeadline()});
}

void Node::BeforeCommit(Time now) {
  repair_.BeforeCommit();
  StoreProtocol();
  teams_.BeforeCommit(now);
  FollowTeams(now);
  const uint64_t completed = repair_.collector().completed();
  if (std::exchange(completed_, completed) != completed) repair_.TellRebuilding(now);
  FollowLinks(now);
}

// The order matters: writes_ sends the turn's copies before teams_ sends the entries of its logs,
// because a delta in an entry may build on one of those copies.
void Node::Committed(bool committed, bool durable, Time now) {
  turn_.BeginNext();
  if (!committed) {
    peers_.outbox().Unsend();
    disk_.OnFailedCommit(now);
  }
  reads_.Committed(committed, now);
  listings_.Committed(committed, now);
  waits_.Committed();
  repair_.Committed(committed, now);
  regions_.stream().Committed(committed);
  service_.Committed(committed, durable);
  writes_.Committed(committed, durable, now);
  teams_.Committed(committed, now);
  FollowTeams(now);
  std::vector<LogNews::Receipt>& receipts = teams_.news().receipts;
  if (!receipts.empty()) {
    const Outbox::Whole whole(peers_.outbox());
    for (const LogNews::Receipt& receipt : receipts) writes_.On(receipt, now);
    receipts.clear();
  }
  peers_.outbox().Mark();
}

// ---- messages from other nodes

void Node::OnMessage(NodeId from, const Message& message, Time now) {
  if (!peers_.IsMember(from)) return;
  peers_.Heard(from, now.monotonic_us);
  std::visit([&](const auto& each) { Route(from, each, now); }, message);
}

template <typename M>
bool Node::MustWaitForQuiet(const M& message) {
  if constexpr (kIsAmong<M, Replicate, Read>) {
    return !quiet_.Allows(message.ref);
  } else if constexpr (kIsAmong<M, ReadReply>) {
    const std::optional<KeyRef> ref = reads_.KeyOf(message);
    return ref && (message.pages || (message.container && message.container->paging)) &&
           !quiet_.Allows(*ref);
  } else if constexpr (kIsAmong<M, ReplicateReply>) {
    return HintDelivery::IsDelivery(message.id) && !RegionStream::IsItsId(message.id) &&
           !quiet_.Allows();
  } else if constexpr (kIsAmong<M, Fetch, Fetched, AskWord, AskTree, TreeReply, AskKeys, KeysReply,
                                Swap, Swapped, SameRoots, OtherRoots, EvictRequest, Evict>) {
    return !quiet_.Allows();
  } else {
    return false;
  }
}

// Passes the message to the Node's own On function for its type, if there is one, and otherwise to
// the one part that has such a function. A message that must not see open keys may be deferred.
template <typename M>
void Node::Route(NodeId from, const M& message, Time now) {
  if constexpr (!KnownMessage<M>) {
    ++statistics_.unknown_messages;
  } else if constexpr (kTakerOf<M> == Taker::kNode) {
    if (!quiet_.is_now() && MustWaitForQuiet(message)) return deferred_.Add(from, message);
    if constexpr (kIsAmong<M, Replicate>) {
      if (IsHeld(message)) return behind_holds_.Add(from, message);
    }
    if constexpr (requires { On(from, message, now); }) {
      On(from, message, now);
    } else {
      HandToTaker(from, message, now, service_, reads_, listings_, waits_, leases_, verifier_,
                  peers_, repair_);
    }
  }
}

// Handles the answer to a copy. The request id tells whether the RegionStream, the delivery of
// hints or a write has sent the copy. A reply without an id says whether the peer's disk is full.
void Node::On(NodeId from, const ReplicateReply& message, Time now) {
  if (message.id == RequestId{})
    return peers_.status().SetFull(from, message.refusal == Refusal::kFull);
  if (RegionStream::IsItsId(message.id)) {
    turn_.NoteUncommitted(message.refusal != Refusal::kNone);
    if (message.refusal == Refusal::kStale) epochs_.NoteAhead(from);
    return regions_.stream().Answered(from, message, now);
  }
  HintDelivery::IsDelivery(message.id) ? repair_.On(from, message, now)
                                       : writes_.On(from, message, now);
}

void Node::On(NodeId from, const Stored& message, Time now) {
  const Outbox::Whole whole(peers_.outbox());
  for (const uint64_t id : message.ids)
    Route(from, ReplicateReply{.id = RequestId{id}, .durable = message.durable}, now);
}

// Handles several messages that were sent as one unit, such as the copies of an atomic block. The
// messages that this node sends in response also go to each peer as one unit.
void Node::On(NodeId from, const Together& message, Time now) {
  const Outbox::Whole whole(peers_.outbox());
  std::vector<Message> messages;
  for (const Frame& frame : FramesOf(message)) messages.push_back(*DecodeMessage(frame));
  // A new owner gets its actor with the new ring, so it can judge no copy of a block before that.
  const auto is_ahead = [this](const Message& each) {
    const auto* const copy = std::get_if<Replicate>(&each);
    return copy != nullptr && copy->epoch > ring_.EpochOf(PartitionOfKey(copy->ref.key));
  };
  if (std::ranges::any_of(messages, is_ahead)) return epochs_.Park(from, message, now);
  const auto must_wait = [this](const Message& each) {
    return std::visit([this](const auto& its) { return MustWaitForQuiet(its); }, each);
  };
  if (!quiet_.is_now() && std::ranges::any_of(messages, must_wait))
    return deferred_.Add(from, message);
  const auto is_held = [this](const Message& each) {
    const auto* const copy = std::get_if<Replicate>(&each);
    return copy != nullptr && IsHeld(*copy);
  };
  if (std::ranges::any_of(messages, is_held)) return behind_holds_.Add(from, message);
  const ReplicaService::Block block = service_.BeginBlock(messages);
  for (const Message& each : messages) {
    if (!service_.Refuses(from, each, block)) OnMessage(from, each, now);
  }
  service_.EndBlock(block);
}

void Node::On(NodeId from, const TeamTalk& message, Time now) {
  if (teams_.On(from, message, now) > ring_.epoch()) epochs_.NoteAhead(from);
  FollowTeams(now);
  if (quiet_.is_wanted() && quiet_.is_now()) WorkInQuiet(now);
}

// The peer's horizons may show that replicas of this node are behind, and must rebuild. The reads
// of those partitions that are under way then fail, since they may have counted this node's answer.
void Node::On(NodeId from, const TellHorizons& message, Time now) {
  turn_.NoteUncommitted();
  const PartitionSet rebuilding = repair_.horizons().On(from, message);
  if (rebuilding.none()) return;
  statistics_.partitions_left_behind += rebuilding.count();
  repair_.TellRebuilding(now);
  reads_.FailIn(rebuilding);
}

void Node::On(NodeId from, const Standing& message, Time now) {
  standings_.On(from, message, now.monotonic_us);
  teams_.LookAtAll();
}

void Node::On(NodeId from, const RebuildingReplicas& message, Time now) {
  repair_.On(from, message, now);
  teams_.AskAgain(from);
}

void Node::On(NodeId from, const AskFormer& message, Time now) {
  repair_.retirement().SetLogged(teams_.WithUnappliedWrites());
  repair_.On(from, message, now);
}

void Node::On(NodeId from, const SwimTalk& message, Time now) {
  gossip_.OnTalk(from, message.bytes, now.monotonic_us);
}

void Node::On(NodeId from, const Ping& message, Time) {
  peers_.SendAnyway(from, Pong{.nonce = message.nonce});
}

void Node::On(NodeId from, const Pong& message, Time now) {
  const uint64_t took_us = static_cast<uint64_t>(now.monotonic_us) - message.nonce;
  peers_.latency().NoteRoundTrip(from, static_cast<int64_t>(took_us));
  peers_.PingAnswered(from, static_cast<int64_t>(message.nonce));
  repair_.eviction().PingAnswered(from, static_cast<int64_t>(message.nonce));
}

}  // namespace cartwheel::cluster
