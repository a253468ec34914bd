#include "server/calls/cluster_calls.h"

#include <algorithm>
#include <functional>
#include <string>
#include <utility>

#include "cluster/base/rendezvous.h"
#include "server/calls/local_walk.h"
#include "server/calls/repeated_keys.h"
#include "server/execute/block.h"
#include "server/peers/gateway.h"

namespace cartwheel::server {
namespace {

// With this many calls of one client under way, the client's next request waits.
constexpr size_t kMostCallsOfClient = 1024;
// The same for its forwarded writes of one key. Without a lease each takes a round trip of its own,
// and the last one still has to meet its deadline.
constexpr ptrdiff_t kMostWritesOfKey = 16;

// Hashes a key for Session::updating. The hash ignores the database, because MOVE and COPY can
// change a key outside the session's database.
uint64_t HashOfUpdated(std::string_view key) {
  return std::hash<std::string_view>()(key);
}

// Stands among the hashes of updated keys while a script is under way, which may use any key.
constexpr uint64_t kKeysOfScript = 0;

Coordination::Terms TermsOf(Session& session) {
  return {.database = session.database,
          .protocol = session.protocol,
          .levels = session.present_levels(),
          .writes = &session.seen.writes()};
}

ReplyPlace Reserve(Session& session, const Command* counted_as) {
  const ReplyPlace place = session.ReserveReply();
  session.replies.CallOf(place.reply)->command = counted_as;
  return place;
}

// WATCH is sent as DYN.VERSION, whose reply has a state (a hash) for each newly watched key. Stores
// these states in the transaction, and replaces the reply with OK.
void TakeStates(Transaction& transaction, Reply& reply) {
  if (reply.summary.is_error()) {
    // Without the states EXEC could not detect a change, so it must fail. WATCH returns the error.
    transaction.watched_key_changed = true;
    return;
  }
  constexpr std::string_view kHead = "$32\r\n";
  constexpr size_t kDigits = 32;
  std::string_view states = reply.bytes;
  for (WatchedKey& key : transaction.watched) {
    if (!key.state.empty()) continue;
    const size_t at = states.find(kHead);
    if (at == std::string_view::npos) break;
    key.state = states.substr(at + kHead.size(), kDigits);
    states.remove_prefix(std::min(at + kHead.size() + kDigits, states.size()));
  }
  reply = OkReply();
}

// Handles a reply that an EXEC with watched keys waits for. If the reply is only an intermediate
// result, notes it in `exec` and empties it, so that the client does not get it.
void TakeReplyOfWatchedExec(RunningExec& exec, Reply& reply) {
  WatchedExec& watched = *exec.watched;
  if (watched.stage == WatchedExec::Stage::kChecking) {
    if (reply.summary.status != Status::kDone) watched.refusal = reply.bytes;
  } else if (reply.summary.status == Status::kTooLarge) {
    watched.stage = WatchedExec::Stage::kUnchecked;
  } else {
    return exec.watched.reset();
  }
  reply.bytes.clear();
}

}  // namespace

// ---- the order of one client's calls

bool ClusterCalls::HoldIfNeeded(Session& session, const Command& command, Args args) {
  if (session.replies.awaited() == 0) return false;
  // Pushes queue up behind a barrier, so no reply that may take long must get between them.
  const bool is_barred = session.replies.has_barrier() && !command.HasTrait(kWhileSubscribed);
  if (!is_barred && (!MustFollowEarlier(session, command, args) ||
                     MayFollowAtCoordinator(session, command, args)))
    return false;
  AwaitAll(session);
  return true;
}

// Returns whether the command must wait for the client's earlier calls. An update under way delays
// commands and transactions on its own keys, but not those on other keys.
bool ClusterCalls::MustFollowEarlier(const Session& session, const Command& command, Args args) {
  if (command.HasTrait(kAfterEarlierCalls)) return true;
  const bool updates_any = !session.updating.empty();
  if (command.HasTrait(kRunsQueue)) {
    const auto must_follow = [&](const QueuedCommand& queued) {
      // A script may use keys that it has not declared, so it waits for every update.
      return (IsBlock(*queued.command) && updates_any) ||
             MustFollowEarlier(session, *queued.command, queued.views());
    };
    return (!session.transaction.watched.empty() && updates_any) ||
           std::ranges::any_of(session.transaction.queue, must_follow);
  }
  const auto names_any = [&](const auto& is_in_the_way) {
    KeyIndexesOf(command, args, key_indexes_);
    return std::ranges::any_of(key_indexes_,
                               [&](size_t index) { return is_in_the_way(args[index]); });
  };
  // A write waits for earlier reads that still ask other nodes, or they might see its result.
  const auto is_being_read = [&](std::string_view key) {
    return session.seen.IsAsking(cluster::PartitionOfKey(key));
  };
  if ((command.HasFlag(kWrite) || IsBlock(command)) && names_any(is_being_read)) return true;
  const bool is_script = command.program != Program::kNone;
  if (is_script && session.seen.is_asking()) return true;
  if (!updates_any) return false;
  // Scripts overlap with each other, but not with other commands on keys.
  if ((is_script || command.parse != nullptr) &&
      is_script != session.updating.contains(kKeysOfScript))
    return true;
  if (command.parse == nullptr && !IsBlock(command))
    return command.HasFlag(kWrite | kReadOnly) || command.HasTrait(kWatchesKeys);
  return names_any(
      [&](std::string_view key) { return session.updating.contains(HashOfUpdated(key)); });
}

// Whether a write may be forwarded though earlier writes of its key are under way, because they are
// all at one coordinator, which keeps their order.
bool ClusterCalls::MayFollowAtCoordinator(const Session& session, const Command& command,
                                          Args args) {
  if (command.parse == nullptr || command.HasTrait(kAfterEarlierCalls) ||
      session.transaction.is_open)
    return false;
  const cluster::NodeId node = gateway_.KeepsOrderOf(command, args, session.database);
  if (node == cluster::kNoNode) return false;
  KeyIndexesOf(command, args, key_indexes_);
  const std::string_view key = args[key_indexes_[0]];
  const auto [first, end] = session.updating.equal_range(HashOfUpdated(key));
  return first != end && first->second == node && std::distance(first, end) < kMostWritesOfKey &&
         !session.seen.IsAsking(cluster::PartitionOfKey(key));
}

void ClusterCalls::AwaitAll(Session& session, ReplyId blocking) {
  clients_.Hold(session, AwaitsCalls{blocking});
}

// ---- beginning a call

void ClusterCalls::Run(Session& session, const Command& command, Args args, Now now) {
  Begin(session, command, args, &command, now);
}

void ClusterCalls::RunBlock(Session& session, const Command& block, Args args,
                            const Command* counted_as, Now now) {
  Begin(session, block, args, counted_as, now);
}

void ClusterCalls::Begin(Session& session, const Command& command, Args args,
                         const Command* counted_as, Now now) {
  Coordination::Terms terms = TermsOf(session);
  terms.session = &session.seen;
  if (IsBlock(command) && !session.user->MayDoAll()) terms.user = session.user->name();
  auto& asking = session.seen.asking();
  if (session.replies.awaited() == 0) asking.reset();
  const bool only_reads = command.HasFlag(kReadOnly);
  if (only_reads && gateway_.ReadAlone(command, args, terms, now, session.writer())) return;
  const ReplyPlace place = Reserve(session, counted_as);
  if (command.HasFlag(kBlocking) && !session.exec.is_running) {
    gateway_.BeginKeyWait(place, command, args, terms, now);
    return AwaitAll(session, place.reply);
  }
  PendingCall& call = *session.replies.CallOf(place.reply);
  std::vector<std::string_view> each_key_once;
  if (command.gather == Gather::kElements) {
    call.places = WithoutRepeatedKeys(args, each_key_once);
    if (!each_key_once.empty()) args = each_key_once;
  }
  const cluster::NodeId keeps_order =
      only_reads ? cluster::kNoNode : gateway_.KeepsOrderOf(command, args, session.database);
  if (keeps_order != cluster::kNoNode) {
    KeyIndexesOf(command, args, key_indexes_);
    terms.follows = session.updating.contains(HashOfUpdated(args[key_indexes_[0]]));
  }
  const bool is_update = gateway_.Begin(place, command, args, terms, now);
  if (only_reads || is_update) KeyIndexesOf(command, args, key_indexes_);
  if (only_reads) NoteReadsElsewhere(session, args);
  // An update waits for other nodes between reading and writing. Note its keys, so that the
  // client's later commands on them wait and see its result.
  for (size_t i = 0; is_update && i < key_indexes_.size(); ++i)
    session.updating.emplace(call.updates.emplace_back(HashOfUpdated(args[key_indexes_[i]])),
                             keeps_order);
  const bool is_ordered =
      command.keys.by_patterns || (is_update && (session.exec.is_running || call.updates.empty()));
  if (is_update && command.program != Program::kNone)
    session.updating.emplace(call.updates.emplace_back(kKeysOfScript), cluster::kNoNode);
  // While a client's reads ask other owners, its later reads of these partitions must ask too. In a
  // busy pipeline that would never end, so let the calls finish and local reads resume.
  const bool drains = asking && asking->keeps_from_reading_alone;
  if (is_ordered || drains || session.replies.awaited() >= kMostCallsOfClient) AwaitAll(session);
}

// Notes which of the read's partitions this node cannot serve itself, so that the client's later
// writes to them wait. The keys are in key_indexes_. For a read that this node coordinates, the
// partitions are noted during coordination.
void ClusterCalls::NoteReadsElsewhere(Session& session, Args args) {
  for (const size_t index : key_indexes_) {
    const cluster::Partition partition = cluster::PartitionOfKey(args[index]);
    if (replica_.Owns(partition) && replica_.IsComplete(partition)) continue;
    auto& asking = session.seen.asking();
    if (!asking) asking = cluster::SessionContext::Asking{};
    asking->partitions.set(partition);
  }
}

void ClusterCalls::Walk(Session& session, const Command& command, KeyspaceRequest request,
                        Now now) {
  if (session.view != nullptr) {
    const KeyspaceWalk walk(request, session.database, session.protocol,
                            cluster::NextRandom(random_state_));
    return session.writer().Raw(WalkHere(walk, replica_, session.view, now).bytes);
  }
  const bool is_summed = request.kind == WalkKind::kDbSize || request.kind == WalkKind::kScan ||
                         request.kind == WalkKind::kKeys;
  const bool is_surveyed =
      request.kind == WalkKind::kDbSize && session.survey == Survey::kKnowsNodes;
  if (is_surveyed || (is_summed && member_.AddsUp(session)))
    request.share.emplace(member_.MapFor(session));
  gateway_.BeginWalk(Reserve(session, &command), request, TermsOf(session),
                     cluster::NextRandom(random_state_), now);
  AwaitAll(session);
}

// Asks the owners for each key's current state, which EXEC will compare to detect a change.
void ClusterCalls::Watch(Session& session, const Command& command, Args keys, Now now) {
  std::vector<std::string_view> args = {"dyn.version"};
  for (const std::string_view key : keys) {
    if (clients_.watches().Watch(session, {.database = session.database, .key = std::string(key)}))
      args.push_back(key);
  }
  if (args.size() == 1) return session.writer().Ok();
  const Coordination::Terms terms{.database = session.database, .levels = session.present_levels()};
  gateway_.BeginForEach(Reserve(session, &command), *FindCommand(args[0]), args, terms, now);
  AwaitAll(session);
}

// In a transaction, or after the client's input has ended, WAIT must not block. It then asks the
// owners once and replies.
void ClusterCalls::AwaitCopies(Session& session, size_t replicas, int64_t until_us, Now now) {
  const bool is_in_exec = session.exec.is_running;
  const ReplyPlace place = session.ReserveReply();
  gateway_.BeginWait(
      place, session.seen,
      {.replicas = replicas, .until_us = until_us, .once = is_in_exec || session.input_ended}, now);
  AwaitAll(session, !is_in_exec && replicas > 0 ? place.reply : kNoReply);
}

void ClusterCalls::Verify(Session& session, bool with_keys, Now now) {
  gateway_.BeginVerify(session.ReserveReply(), session.protocol, with_keys, now);
  AwaitAll(session);
}

bool ClusterCalls::Unblock(const Session& session, std::string_view error) {
  return session.Is<AwaitsCalls>() && gateway_.EndWait(session.id, error);
}

void ClusterCalls::Forget(const Session& session) {
  gateway_.Forget(session.seen);
}

bool ClusterCalls::has_one_coordinator() const {
  return gateway_.node().HasOneCoordinator();
}

void ClusterCalls::OnPagesReady() {
  gateway_.OnPagesReady();
}

// ---- replies

void ClusterCalls::TakeReplies(Now now) {
  // End the blocking commands of closed clients, or they would pop items that no client gets.
  for (const SessionId abandoned : clients_.TakeAbandoned()) gateway_.EndWait(abandoned, "");
  auto answers = gateway_.TakeReplies(now);
  if (!answers.empty()) telemetry_.Lap();
  for (auto& [place, reply] : answers) {
    if (Session* const session = clients_.Find(place.session))
      Give(*session, place.reply, std::move(reply), now);
  }
}

void ClusterCalls::LiftBarrier(ReplyPlace barrier, Now now) {
  if (Session* const session = clients_.Find(barrier.session))
    Give(*session, barrier.reply, {}, now);
}

void ClusterCalls::Give(Session& session, ReplyId id, Reply reply, Now now) {
  ReplyQueue& replies = session.replies;
  const PendingCall* const call = replies.CallOf(id);
  if (call == nullptr) return;
  const auto rests_on =
      reply.uncommitted ? Position::RestsOn::kChanges : Position::RestsOn::kStoredData;
  if (!call->places.empty() && !reply.summary.is_error())
    reply = WithRepeatedValues(reply.bytes, call->places, session.protocol);
  if (replies.IsElement(id) && !session.exec.reply_size.Admit(reply.bytes.size()))
    reply = ErrorReply(ExecReplySize::kLeftOut);
  if (reply.summary.is_error()) telemetry_.statistics().CountError(ErrorTextOf(reply.bytes));
  telemetry_.NoteReply(session, *call, now, reply.summary.is_error());
  for (const uint64_t hash : call->updates) session.updating.extract(hash);
  if (call->command != nullptr && call->command->HasTrait(kWatchesKeys))
    TakeStates(session.transaction, reply);
  if (session.exec.watched != nullptr && id >= session.exec.watched->first_reply)
    TakeReplyOfWatchedExec(session.exec, reply);
  // `call->command` is nullptr for WAIT, which never finds an item.
  const bool found_item = call->command != nullptr && reply.summary.status == Status::kDone;
  replies.Fill(id, std::move(reply.bytes), clients_.PositionOf(rests_on));
  clients_.Send(session);
  const auto* const wait = std::get_if<AwaitsCalls>(&session.wait);
  if (wait != nullptr && wait->blocking == id) EndBlocking(session, found_item);
  if (replies.awaited() > 0) return;
  if (session.Is<AwaitsCalls>()) {
    clients_.Hold(session, Resumes{});
    clients_.WakeAt(now.monotonic_us);
  } else if (session.input_ended && !session.held_back()) {
    clients_.Close(session, "", true);
  }
}

// Called when a blocking command has its reply. If the command found no item and the client's input
// has ended, closes the session and drops the requests after the command, as Redis does.
void ClusterCalls::EndBlocking(Session& session, bool found_item) {
  AwaitAll(session);
  if (session.input_ended && !found_item)
    clients_.Close(session, "disconnected while its request waited", true);
}

}  // namespace cartwheel::server
