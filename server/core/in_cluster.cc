// A node that has peers: clients' operations wait for other nodes, and their replies take their
// places among those of the session when they are known.
#include <algorithm>
#include <utility>

#include "server/core/repeated_keys.h"
#include "server/core/server.h"
#include "server/core/shared_functions.h"
#include "server/ops/parsers.h"
#include "server/peers/cluster_errors.h"
#include "server/peers/gateway.h"
#include "server/peers/membership_driver.h"
#include "server/table/handlers.h"

namespace cartwheel::server {
namespace {

// Requests of one session under way at one time; its next one waits.
constexpr size_t kMostLateReplies = 1024;

// Without the database, since MOVE and COPY change a key in another one than the session's.
uint64_t HashOfUpdated(std::string_view key) {
  return std::hash<std::string_view>()(key);
}

// Reads that this node coordinates note their partitions themselves.
void NoteReadsElsewhere(Args args, std::span<const size_t> keys, const cluster::LocalStore& store,
                        cluster::SessionContext& session) {
  for (const size_t index : keys) {
    const cluster::Partition partition = cluster::PartitionOfKey(args[index]);
    if (store.Owns(partition) && store.IsComplete(partition)) continue;
    auto& asking = session.asking();
    if (!asking) asking = cluster::SessionContext::Asking{};
    asking->partitions.set(partition);
  }
}

// The reply is one that a watched EXEC waits for.
void TakeReplyOfWatchedExec(Session& session, Session::LateReply& reply) {
  using Stage = Session::WatchedExec::Stage;
  Session::WatchedExec& exec = *session.watched_exec;
  if (exec.stage == Stage::kChecking) {
    if (reply.bytes != "*0\r\n") exec.refusal = reply.bytes;
  } else if (reply.bytes == ErrorReply(kTooLargeToBorrow, session.protocol)) {
    exec.stage = Stage::kUnchecked;
    reply.silent = true;
  } else {
    session.watched_exec.reset();
  }
}

bool IsNullOrError(std::string_view reply) {
  return reply.starts_with('-') || reply.starts_with('_') || reply.starts_with("*-1");
}

// `port` 0: nobody does.
bool CameInAt(int port, const Session& session) {
  if (port == 0 || session.peer.unix_socket) return false;
  return session.peer.local_address.ends_with(':' + std::to_string(port));
}

}  // namespace

// ---- a request

ReplyPlace Server::TakeLatePlace(Session& session) {
  const uint64_t slot = session.next_slot++;
  session.late.push_back({.slot = slot,
                          .silent = session.in_exec ? session.exec_silent : session.silent(),
                          .head = session.in_exec ? session.exec_head : 0,
                          .bytes = {}});
  ++session.awaited;
  return {session.id, slot};
}

// Its next request runs when all replies are known.
void Server::WaitForLate(Session& session) {
  session.waits_for_late = true;
  if (!session.in_exec) ReplyLater(session, INT64_MAX, "");
}

void Server::CallInCluster(Session& session, const Command& command, Args args, Now now) {
  Coordination::Terms terms{.database = session.database,
                            .protocol = session.protocol,
                            .levels = session.command_levels.value_or(session.levels),
                            .session = &session.seen,
                            .writes = &session.seen.writes()};
  if (IsStep(command) && !session.user->MayDoAll()) terms.user = session.user->name();
  auto& asking = session.seen.asking();
  if (session.awaited == 0) asking.reset();
  const bool only_reads = (command.flags & kReadOnly) != 0;
  if (only_reads && gateway_->ReadAlone(command, args, terms, now, session.writer())) return;
  const Gateway::Place place = TakeLatePlace(session);
  session.late.back().command = &command;
  if ((command.flags & kBlocking) != 0 && !session.in_exec) {
    session.blocked_slot = place.slot;
    gateway_->BeginKeyWait(place, command, args, terms, now);
    return WaitForLate(session);
  }
  std::vector<std::string_view> each_key_once;
  if (command.gather == Gather::kElements) {
    session.late.back().places = WithoutRepeatedKeys(args, each_key_once);
    if (!each_key_once.empty()) args = each_key_once;
  }
  const bool update = gateway_->Begin(place, command, args, terms, now);
  if (only_reads) {
    KeyIndexesOf(command, args, key_indexes_);
    NoteReadsElsewhere(args, key_indexes_, store_, session.seen);
  }
  if (update) NoteUpdate(session, command, args);
  const bool ordered = command.keys.by_patterns ||
                       (update && (session.in_exec || session.late.back().updates.empty()));
  // A pipeline that never runs empty would go on asking other owners for ever.
  const bool drains = asking && asking->keeps_from_reading_alone;
  if (ordered || drains || session.awaited >= kMostLateReplies) WaitForLate(session);
}

// What changes a key after reading it waits for other nodes in between. Requests about other keys
// go on meanwhile; those about the same have to see what it does.
void Server::NoteUpdate(Session& session, const Command& command, Args args) {
  KeyIndexesOf(command, args, key_indexes_);
  for (const size_t index : key_indexes_) {
    const uint64_t hash = HashOfUpdated(args[index]);
    session.late.back().updates.push_back(hash);
    session.updating.insert(hash);
  }
}

bool Server::IsUpdatingAny(const Session& session, const Command& command, Args args) {
  KeyIndexesOf(command, args, key_indexes_);
  return std::ranges::any_of(key_indexes_, [&](size_t index) {
    return session.updating.contains(HashOfUpdated(args[index]));
  });
}

// Where nobody could end it, in a transaction or after the client's last byte, it does not wait.
void Server::WaitForCopies(Session& session, size_t replicas, int64_t until_us, Now now) {
  const Gateway::Place place = TakeLatePlace(session);
  const cluster::CopiesWait::Terms terms{
      .replicas = replicas, .until_us = until_us, .once = session.in_exec || session.input_ended};
  gateway_->BeginWait(place, session.seen, session.protocol, terms, now);
  WaitForLate(session);
  if (!session.in_exec && replicas > 0) session.blocked_slot = place.slot;
}

void Server::ReplyVerified(Session& session, bool with_keys, Now now) {
  gateway_->BeginVerify(TakeLatePlace(session), session.protocol, with_keys, now);
  WaitForLate(session);
}

bool Server::EndWaitForCopies(const Session& session, std::string_view error) {
  return gateway_ != nullptr && gateway_->EndWait(session.id, error);
}

// A walk and the patterns of SORT have to see what the requests before them do, wherever these are
// done, and WAIT is about those requests. A subscriber reads what was written before a message was
// published. While keys are being updated, requests and transactions on other keys do not wait.
bool Server::MustFollowLate(const Session& session, const Command& command, Args args) {
  if (session.awaited == 0) return false;
  if (command.HasTrait(kAfterEarlierCalls)) return true;
  if (command.HasTrait(kRunsQueue)) {
    const auto must_follow = [&](const Session::QueuedCommand& queued) {
      const std::vector<std::string_view> its_args(queued.args.begin(), queued.args.end());
      // A script may use keys that it has not declared.
      return (IsStep(*queued.command) && !session.updating.empty()) ||
             MustFollowLate(session, *queued.command, its_args);
    };
    return (!session.watched.empty() && !session.updating.empty()) ||
           std::ranges::any_of(session.queue, must_follow);
  }
  // A read that waits for other nodes must not find what a later request writes.
  if ((command.flags & kWrite) != 0 || IsStep(command)) {
    KeyIndexesOf(command, args, key_indexes_);
    const auto is_being_read = [&](size_t index) {
      return session.seen.IsAsking(cluster::PartitionOfKey(args[index]));
    };
    if (std::ranges::any_of(key_indexes_, is_being_read)) return true;
  }
  if (session.updating.empty()) return false;
  if (command.parse != nullptr || IsStep(command)) return IsUpdatingAny(session, command, args);
  const bool on_data = (command.flags & (kWrite | kReadOnly)) != 0;
  return on_data || command.HasTrait(kWatchesKeys);
}

// The reply counts this node's subscribers alone, as Redis's cluster does.
size_t Server::PublishEverywhere(PubSub::Kind kind, std::string_view channel,
                                 std::string_view message) {
  if (gateway_ != nullptr) {
    gateway_->node().peers().SendToAll(cluster::Published{
        .shard = kind == PubSub::Kind::kShard, .channel = channel, .message = message});
  }
  return PublishHere(kind, channel, message);
}

size_t Server::PublishHere(PubSub::Kind kind, std::string_view channel, std::string_view message) {
  const auto delivered = [this](Session& session) { Touch(session); };
  return kind == PubSub::Kind::kShard ? pub_sub_.PublishShard(channel, message, delivered)
                                      : pub_sub_.Publish(channel, message, delivered);
}

// The reply that has been written to the output from `begin` on belongs behind those that are
// waited for, or is an element of a transaction's.
void Server::PlaceBehindLate(Session& session, size_t begin, bool on_data) {
  std::string bytes = session.output.substr(begin);
  session.output.resize(begin);
  const bool silent = session.in_exec ? session.exec_silent : session.silent();
  if (!session.in_exec && (silent || bytes.empty())) return;
  const uint64_t head = session.in_exec ? session.exec_head : 0;
  session.late.push_back({.slot = session.next_slot++,
                          .known = true,
                          .silent = silent,
                          .on_data = on_data,
                          .uncommitted = HasUncommitted(),
                          .turn = turn_,
                          .head = head,
                          .bytes = std::move(bytes)});
  KnowElement(session, head);
}

// Nothing of a transaction's reply is sent before all of it can be: so nothing gets between.
void Server::KnowElement(Session& session, uint64_t head) {
  if (head == 0) return;
  Session::LateReply& transaction = session.late[head - session.late.front().slot];
  if (--transaction.missing == 0) transaction.known = true;
}

// Those that are known, up to the first that is not.
void Server::MoveKnownReplies(Session& session) {
  while (!session.late.empty() && session.late.front().known) {
    Session::LateReply& reply = session.late.front();
    if (!reply.silent) {
      const size_t begin = session.output.size();
      session.output += reply.bytes;
      if (reply.on_data && reply.turn == turn_) {
        session.data_replies.push_back({begin, session.output.size(), reply.uncommitted});
      }
    }
    for (const uint64_t hash : reply.updates) session.updating.extract(hash);
    session.late.pop_front();
    Touch(session);
  }
  if (session.late.empty() && session.close_behind_late) Close(session, "", true);
}

void Server::SendKnownReplies(Session& session) {
  MoveKnownReplies(session);
  const bool has_ended = session.input_ended && !session.held_back();
  if (session.late.empty() && has_ended) Close(session, "", true);
}

void Server::TakeLateReplies(Now now) {
  if (gateway_ == nullptr) return;
  do {
    auto replies = gateway_->TakeReplies(now);
    if (!replies.empty()) stopwatch_read_us_ = options_.stopwatch_us();
    for (Gateway::Reply& reply : replies) {
      const auto session = sessions_.find(reply.place.session);
      if (session == sessions_.end()) continue;
      GiveLateReply(*session->second, reply.place.slot, std::move(reply.bytes), reply.uncommitted,
                    now);
    }
  } while (RunSteps(now));
}

void Server::GiveLateReply(Session& session, uint64_t slot, std::string bytes, bool uncommitted,
                           Now now) {
  if (session.late.empty() || slot < session.late.front().slot) return;
  const size_t index = slot - session.late.front().slot;
  if (index >= session.late.size()) return;
  Session::LateReply& reply = session.late[index];
  if (reply.known) return;
  if (!reply.places.empty()) bytes = WithRepeatedValues(bytes, reply.places, session.protocol);
  if (reply.head != 0) session.exec_reply.Add(bytes, 0);
  if (bytes.starts_with('-')) {
    statistics_.CountError(std::string_view(bytes).substr(1, bytes.find('\r') - 1));
  }
  CountLateReply(session, reply, bytes.starts_with('-'), now);
  if (reply.command != nullptr && reply.command->HasTrait(kWatchesKeys)) {
    bytes = TakeWatched(session, bytes);
  }
  if (slot == session.blocked_slot) {
    session.blocked_slot = 0;
    // Only a command that has found an item was not blocked. WAIT has no `command`.
    const bool found_item = reply.command != nullptr && !IsNullOrError(bytes);
    if (session.input_ended && !found_item)
      Close(session, "disconnected while its request waited", true);
  }
  reply.known = true;
  reply.uncommitted = uncommitted;
  reply.turn = turn_;
  reply.bytes = std::move(bytes);
  if (session.watched_exec != nullptr && slot >= session.watched_exec->first_slot)
    TakeReplyOfWatchedExec(session, reply);
  --session.awaited;
  KnowElement(session, reply.head);
  SendKnownReplies(session);
  if (!session.waits_for_late || session.awaited > 0) return;
  session.waits_for_late = false;
  session.waiting_until_us = now.monotonic_us;
  next_wake_us_ = now.monotonic_us;
}

// The turn's commit failed: what depended on it and waits behind other replies fails too.
void Server::FailLateReplies(const std::string& text, bool of_read) {
  if (gateway_ == nullptr) return;
  for (const auto& [id, session] : sessions_) {
    for (Session::LateReply& reply : session->late) {
      const bool depends = reply.on_data && (reply.uncommitted || of_read);
      if (!reply.known || reply.turn != turn_ || !depends) continue;
      reply.bytes.clear();
      resp::ReplyWriter(reply.bytes, session->protocol).Error(text);
    }
  }
}

// ---- peers, and the end of a turn

void Server::FinishTurnInCluster(bool committed, Now now) {
  ++turn_;
  if (gateway_ == nullptr) return;
  const bool waited =
      options_.config.appendfsync == storage::Durability::kAlways || store_.synced();
  const bool durable = !options_.config.memory_only() && waited;
  gateway_->Committed(committed, durable, now);
  const bool was_in = is_formed();
  const bool adopted = members_ != nullptr && members_->Committed(committed, now);
  if (adopted && !was_in) AwaitPeers(now);
  TakeLateReplies(now);
}

void Server::LearnClientAddress(cluster::NodeId peer, ClientAddress address) {
  client_addresses_[peer] = std::move(address);
}

ClusterMap Server::MapOfCluster(const Session& session) const {
  ClusterMap map;
  for (const cluster::Member& member : gateway_->node().ring().members()) {
    map.nodes.push_back(MapNode(member.node, session));
  }
  if (is_formed()) AssignSlots(gateway_->node().ring(), map);
  return map;
}

bool Server::AddsUp(const Session& session) const {
  return CameInAt(options_.config.cluster_client_port, session);
}

// Clients for whom the nodes have another host have a port of their own, since nothing else tells
// them apart: what forwards connections to a container changes where they come from and go to.
bool Server::IsOutside(const Session& session) const {
  return CameInAt(options_.config.cluster_outside_port, session);
}

// Without its slots.
ClusterMap::Node Server::MapNode(cluster::NodeId id, const Session& session) const {
  const ClusterOptions& options = gateway_->options();
  const bool is_self = id == options.self;
  ClusterMap::Node node{.id = id,
                        .address = {},
                        .is_self = is_self,
                        .healthy = is_self || gateway_->node().peers().IsHealthy(id),
                        .slots = {}};
  const auto told = client_addresses_.find(id);
  if (is_self) node.address = options.client_address;
  if (!is_self && told != client_addresses_.end()) node.address = told->second;
  if (const auto listed = options.listed.find(id); listed != options.listed.end()) {
    node.cluster_port = listed->second.port;
    if (node.address.host.empty()) node.address.host = listed->second.host;
  }
  if (session.peer.tls && node.address.tls_port != 0) node.address.port = node.address.tls_port;
  if (IsOutside(session)) node.address.host = options_.config.cluster_outside_ip;
  return node;
}

void Server::PeerUp(cluster::NodeId peer, Now now, uint64_t capabilities) {
  if (gateway_ == nullptr) return;
  links_[peer] = now.unix_ms();
  twin_.SetLinked(true, now.monotonic_us);
  gateway_->PeerUp(peer, now, capabilities);
  if (members_ != nullptr) members_->PeerUp(peer);
  functions_->PeerUp(peer);
  access_.PeerUp(peer);
  if (peers_awaited_until_us_ != 0 && AllAreLinked()) EndAwaitingPeers(now);
}

void Server::PeerDown(cluster::NodeId peer, Now now) {
  if (gateway_ == nullptr) return;
  links_.erase(peer);
  if (access_.AwaitsUsers()) next_wake_us_ = now.monotonic_us;
  access_.PeerDown(peer);
  twin_.SetLinked(!links_.empty(), now.monotonic_us);
  gateway_->PeerDown(peer, now);
  if (members_ != nullptr) members_->PeerDown(peer);
}

size_t Server::PrefetchForPeers(std::string_view frames) {
  constexpr size_t kFramesAhead = 16;
  const size_t looked_at = cluster::LookAhead(frames, kFramesAhead, keys_ahead_);
  if (keys_ahead_.size() > 1) store_.Prefetch(keys_ahead_);  // of one there is nothing to gain
  return std::max<size_t>(looked_at, 1);
}

// What follows for clients is taken at the end of the turn, for all messages at once.
void Server::ReceiveFromPeer(cluster::NodeId peer, const cluster::Message& message, Now now) {
  if (gateway_ == nullptr) return;
  gateway_->OnMessage(peer, message, now);
  if (members_ != nullptr && gateway_->node().peers().IsMember(peer)) {
    members_->OnMessage(peer, message, now);
  }
  if (!gateway_->node().peers().IsMember(peer)) return;
  HearOfScripts(peer, message, now);
  if (const auto* const users = std::get_if<cluster::TellUsers>(&message)) {
    if (access_.AwaitsUsers()) next_wake_us_ = now.monotonic_us;
    access_.On(peer, *users);
  }
  const auto* published = std::get_if<cluster::Published>(&message);
  if (published == nullptr) return;
  PublishHere(published->shard ? PubSub::Kind::kShard : PubSub::Kind::kChannel, published->channel,
              published->message);
}

void Server::PeerBacklog(cluster::NodeId peer, size_t unsent_bytes) {
  if (gateway_ != nullptr) gateway_->node().peers().SetBacklog(peer, unsent_bytes);
}

std::span<const cluster::NodeId> Server::touched_peers() const {
  return gateway_ == nullptr ? std::span<const cluster::NodeId>()
                             : gateway_->node().peers().touched();
}

void Server::ReceiveDatagram(std::string_view bytes, Now now) {
  if (gateway_ != nullptr) gateway_->node().gossip().OnDatagram(bytes, now.monotonic_us);
}

std::vector<cluster::Gossip::Datagram> Server::TakeDatagrams() {
  if (gateway_ == nullptr) return {};
  return gateway_->node().gossip().TakeDatagrams();
}

std::string Server::TakePeerOutput(cluster::NodeId peer) {
  return gateway_ == nullptr ? std::string() : gateway_->node().peers().TakeOutput(peer);
}

}  // namespace cartwheel::server
