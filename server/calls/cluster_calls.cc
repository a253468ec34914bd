#include "server/calls/cluster_calls.h"

#include <algorithm>
#include <string>
#include <utility>

#include "cluster/base/rendezvous.h"
#include "resp/reply_values.h"
#include "server/calls/local_walk.h"
#include "server/calls/repeated_keys.h"
#include "server/execute/block.h"
#include "server/peers/cluster_errors.h"

namespace cartwheel::server {
namespace {

// Whether the command runs at once, or on its own way, and so waits for the client's earlier calls.
bool FollowsAllCalls(const Session& session, const Command& command, Args args) {
  if (command.HasTrait(kRunsQueue)) {
    return std::ranges::any_of(session.transaction.queue, [](const QueuedCommand& queued) {
      return queued.command->HasTrait(kAfterEarlierCalls);
    });
  }
  if (command.HasTrait(kAfterEarlierCalls | kWatchesKeys) || MayBlock(command, args)) return true;
  if (command.parse != nullptr || IsBlock(command)) return false;
  return command.HasFlag(kWrite | kReadOnly) ||
         (session.order.has_waiting && command.HasTrait(kAffectsLater));
}

CallOptions OptionsOf(Session& session) {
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

// WATCH is sent as DYN.VERSION, whose reply has a digest of the state of each newly watched key.
// This function stores these digests in the transaction, and replaces the reply with OK.
void TakeStates(Transaction& transaction, Reply& reply) {
  if (reply.summary.is_error()) {
    // Without the states EXEC could not detect a change, so it must fail. WATCH returns the error.
    transaction.watched_key_changed = true;
    return;
  }
  resp::ReplyValues states(reply.bytes);
  for (WatchedKey& key : transaction.watched) {
    if (key.state.empty()) key.state = states.TakeText();
  }
  reply = OkReply();
}

// Takes the reply to a transaction's block, behind which commands about the node wait. They run
// only if the block has, and the client then gets all replies together.
void TakeReplyOfBlock(RunningExec& exec, Reply& reply) {
  if (reply.summary.status != Status::kDone) {
    exec.queue.clear();
    exec.block = kNoReply;
    return;
  }
  resp::ReplyValues elements(std::string_view(reply.bytes).substr(reply.bytes.find('\n') + 1));
  for (const size_t index : exec.in_block) exec.queue[index].reply = elements.TakeNested();
  reply.bytes.clear();
}

}  // namespace

ClusterCalls::ClusterCalls(const Config& config, Member& member, cluster::Replica& replica,
                           Executor& executor, Clients& clients, Telemetry& telemetry,
                           uint64_t seed)
    : member_(member),
      driver_(member.node_driver()),
      replica_(replica),
      clients_(clients),
      telemetry_(telemetry),
      random_state_(seed),
      coordinator_(driver_.node(), replica, executor, config, results_),
      router_(config, driver_, replica, coordinator_, results_),
      fan_out_(driver_.node(), config, executor, router_, results_) {}

// ---- the order of one client's calls

bool ClusterCalls::HoldIfNeeded(Session& session, const Command& command, Args args) {
  if (holds_until_us_ != INT64_MAX && NeedsPausedKey(session, command, args)) {
    clients_.Hold(session, Postponed{});
    return true;
  }
  if (session.replies.awaited() == 0) return false;
  // While the reply queue has a barrier, the client's push messages wait behind that barrier. A
  // slow reply between these pushes would delay the later ones. So the command waits, unless it is
  // one that a subscriber may send.
  const bool is_barred = session.replies.has_barrier() && !command.HasTrait(kWhileSubscribed);
  if (!is_barred && !FollowsAllCalls(session, command, args)) return false;
  AwaitAll(session);
  return true;
}

bool ClusterCalls::NeedsPausedKey(const Session& session, const Command& command, Args args) {
  if (!command.HasTrait(kRunsQueue)) return !stored_.Of(command, args, session.database);
  const auto is_paused = [&](const WatchedKey& watched) {
    return member_.tagging().IsPaused({session.database, watched.key});
  };
  return std::ranges::any_of(session.transaction.watched, is_paused) ||
         std::ranges::any_of(session.transaction.queue, [&](const QueuedCommand& queued) {
           return NeedsPausedKey(session, *queued.command, queued.views());
         });
}

// Commands wait for each step of a batch so long that another member can take it over.
void ClusterCalls::FollowTagging(Now now) {
  const cluster::Tagging& tagging = member_.tagging();
  const int64_t step_us = driver_.LongestRetaggingStep();
  tagging_epoch_ = tagging.epoch;
  holds_until_us_ = tagging.has_pause() ? now.monotonic_us + 3 * step_us : INT64_MAX;
  router_.attempts().SetPatience(tagging.has_pause() ? holds_until_us_
                                                     : now.monotonic_us + step_us);
  pipelines_.AwaitPausedKeys(tagging.has_pause() ? holds_until_us_ : 0);
  clients_.WakeAt(now.monotonic_us);
  blocking_.waits().Follow(tagging);
}

ClusterCalls::Mark ClusterCalls::MarkCalls() const {
  return {coordinator_.calls().next_id(), router_.forwarder().next_number(),
          router_.attempts().next_id()};
}

bool ClusterCalls::HaveRun(const Mark& mark) const {
  const auto is_before = [&](const auto& call) { return call.first < mark.coordinated; };
  return std::ranges::none_of(coordinator_.calls().all(), is_before) &&
         !router_.forwarder().HasCallBefore(mark.forwarded) && !router_.awaits_long_reply() &&
         !fan_out_.has_walks() && !validated_.HasAnyBefore(mark.kept);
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
  const std::optional<Args> stored = stored_.Of(command, args, session.database);
  if (!stored) return results_.push_back({Reserve(session, counted_as), ErrorReply(kKeysPaused)});
  args = *stored;
  const cluster::Time time = driver_.TimeOf(now);
  CallOptions options = OptionsOf(session);
  options.session = &session.seen;
  if (IsBlock(command) && !session.user->MayDoAll()) options.user = session.user->name();
  const size_t begin = session.replies.Begin();
  if (command.HasFlag(kReadOnly) && pipelines_.MayReadHere(session, command, args) &&
      router_.ReadLocally(command, args, options, time, session.writer(), local_read_)) {
    if (!local_read_.shown.empty()) DelayReply(session, begin, counted_as, time);
    return;
  }
  const ReplyPlace place = Reserve(session, counted_as);
  if (MayBlock(command, args) && !session.exec.is_running) {
    blocking_.waits().Begin(place, command, args, options, routing(), time);
    return AwaitAll(session, place.reply);
  }
  PendingCall& call = *session.replies.CallOf(place.reply);
  std::vector<std::string_view> each_key_once;
  if (command.gather == Gather::kElements) {
    call.places = WithoutRepeatedKeys(args, ArgsBehindKeys(command, args), each_key_once);
    if (!each_key_once.empty()) args = each_key_once;
  }
  if (!pipelines_.Begin(session, place, command, args, std::move(options), time) ||
      session.replies.awaited() >= PipelineOrder::kMostCalls)
    AwaitAll(session);
}

// Takes the reply of a local read that waits for an entry back out of the client's output.
void ClusterCalls::DelayReply(Session& session, size_t begin, const Command* counted_as,
                              cluster::Time now) {
  Reply reply{session.replies.Take(begin), local_read_.summary};
  reply.uncommitted = member_.HasUncommitted();
  const ReplyPlace place = pipelines_.AddDelayedRead(session, Reserve(session, counted_as),
                                                     local_read_.partition, reply.bytes.size());
  coordinator_.unreleased_reads().Delay({place, std::move(reply)}, local_read_.shown, now);
  if (session.replies.awaited() >= PipelineOrder::kMostCalls) AwaitAll(session);
}

void ClusterCalls::Walk(Session& session, const Command& command, KeyspaceRequest request,
                        Now now) {
  if (member_.tagging().has_pause()) return session.writer().Error(kKeysPaused.text);
  // The spanning block deletes the keys itself.
  if (session.view != nullptr && request.Flushes()) return session.writer().Ok();
  request.SetBatches(member_.tagging().batches);
  const bool is_summed = request.kind == WalkKind::kDbSize || request.kind == WalkKind::kScan ||
                         request.kind == WalkKind::kKeys;
  const bool is_surveyed =
      request.kind == WalkKind::kDbSize && session.survey == Survey::kKnowsNodes;
  const bool is_of_share = is_surveyed || (is_summed && member_.AddsUp(session));
  if (session.view != nullptr ||
      (!request.Flushes() && !is_of_share && MayListLocally(session, now))) {
    const KeyspaceWalk walk(request, session.database, session.protocol,
                            cluster::NextRandom(random_state_));
    return session.writer().Raw(
        WalkHere(walk, replica_, session.view, /*in_cluster=*/true, now).bytes);
  }
  if (request.Flushes()) VoidCaches();
  if (is_of_share) request.share.emplace(member_.MapFor(session));
  fan_out_.BeginWalk(Reserve(session, &command), request, OptionsOf(session),
                     cluster::NextRandom(random_state_), driver_.TimeOf(now));
  AwaitAll(session);
}

void ClusterCalls::CountKeys(Session& session, const Command& command, size_t databases,
                             FanOut::Combiner combiner, Now now) {
  CallOptions options = OptionsOf(session);
  options.levels.r = 1;
  options.levels.pr = 0;
  fan_out_.CountKeys(Reserve(session, &command), databases, options, std::move(combiner),
                     driver_.TimeOf(now));
  AwaitAll(session);
}

// Whether this replica alone may say which keys exist. As a local read, it then has every
// acknowledged write. It must also have the client's own writes, in case its lease is being
// revoked. A follower lists a deleted large collection until its sweep ends.
bool ClusterCalls::MayListLocally(Session& session, Now now) {
  const auto is_here = [this](const cluster::WriteRange& range) {
    return replica_.vnodes().HasReceived(range.partition, {range.actor, range.last});
  };
  return session.replies.awaited() == 0 && routing().IsOneTeam() && replica_.open_keys().empty() &&
         !replica_.pages().has_sweeps() &&
         driver_.node().leases().AllowsAll(session.present_levels(), now.monotonic_us) &&
         session.seen.writes().AreAll(is_here);
}

// Tells the tracking clients of this node and of its healthy peers to drop their whole caches.
// FLUSHDB and FLUSHALL delete key by key, so these clients would otherwise get one invalidation for
// each key. A key that a client reads again before its deletion is tracked again.
void ClusterCalls::VoidCaches() {
  clients_.tracking().VoidAll();
  cluster::Peers& peers = driver_.node().peers();
  for (const cluster::NodeId peer : peers.Healthy()) peers.SendAnyway(peer, cluster::KeysChanged{});
}

// Asks the owners for each key's current state, which EXEC will compare to detect a change.
void ClusterCalls::Watch(Session& session, const Command& command, Args keys, Now now) {
  std::vector<std::string_view> args = {"dyn.version"};
  for (const std::string_view key : keys) {
    if (clients_.watches().Watch(session, {.database = session.database, .key = std::string(key)}))
      args.push_back(key);
  }
  if (args.size() == 1) return session.writer().Ok();
  const std::optional<Args> stored = stored_.Of(*FindCommand(args[0]), args, session.database);
  if (!stored) return results_.push_back({Reserve(session, &command), ErrorReply(kKeysPaused)});
  if (args.size() == 2 && WatchLocally(session, *stored, now)) return;
  const CallOptions options{.database = session.database, .levels = session.present_levels()};
  fan_out_.Scatter(Reserve(session, &command), *FindCommand(args[0]), *stored, options,
                   driver_.TimeOf(now));
  AwaitAll(session);
}

// Reads the state of one key under the lease. Returns false if the owners have to be asked.
bool ClusterCalls::WatchLocally(Session& session, Args args, Now now) {
  CallOptions options = OptionsOf(session);
  options.session = &session.seen;
  Reply state;
  resp::ReplyWriter writer(state.bytes, session.protocol);
  writer.Array(1);
  const size_t head = state.bytes.size();
  if (session.replies.awaited() > 0 ||
      !router_.ReadLocally(*FindCommand(args[0]), args, options, driver_.TimeOf(now), writer,
                           local_read_) ||
      !ErrorTextOf(std::string_view(state.bytes).substr(head)).empty())
    return false;
  TakeStates(session.transaction, state);
  session.writer().Ok();
  return true;
}

// In a transaction, or after the client's input has ended, WAIT and WAITAOF must not block. They
// then ask the owners only once, and reply with the count that they find.
void ClusterCalls::BeginWait(Session& session, cluster::CopiesWait::Terms terms, Now now) {
  const bool is_in_exec = session.exec.is_running;
  const ReplyPlace place = session.ReserveReply();
  terms.once = is_in_exec || session.input_ended;
  checks_.BeginWait(place, session.seen, terms, driver_.TimeOf(now));
  AwaitAll(session,
           !is_in_exec && (terms.replicas > 0 || terms.needs_one) ? place.reply : kNoReply);
}

void ClusterCalls::AwaitCopies(Session& session, size_t replicas, int64_t until_us, Now now) {
  BeginWait(session, {.replicas = replicas, .until_us = until_us}, now);
}

void ClusterCalls::AwaitDisks(Session& session, bool needs_one, size_t replicas, int64_t until_us,
                              Now now) {
  BeginWait(session,
            {.replicas = replicas, .until_us = until_us, .on_disk = true, .needs_one = needs_one},
            now);
}

void ClusterCalls::Verify(Session& session, bool with_keys, Now now) {
  checks_.BeginVerify(session.ReserveReply(), session.protocol, with_keys, driver_.TimeOf(now));
  AwaitAll(session);
}

bool ClusterCalls::Unblock(const Session& session, std::string_view error) {
  return session.Is<AwaitsCalls>() && EndWait(session.id, error);
}

bool ClusterCalls::EndWait(SessionId session, std::string_view error) {
  return blocking_.waits().End(session, error) || checks_.EndWait(session, error);
}

void ClusterCalls::Forget(const Session& session) {
  pipelines_.Forget(session);
  coordinator_.Forget(session.seen);
  router_.Forget(session.seen);
  fan_out_.Forget(session.seen);
  blocking_.waits().Forget(session.seen);
  checks_.Forget(session.seen);
}

// ---- inputs of the turn

void ClusterCalls::OnMessage(cluster::NodeId from, const cluster::Message& message, Now now) {
  if (std::holds_alternative<cluster::Replicate>(message))
    return;  // most messages are of this kind, and no part of this class needs them
  const cluster::Time time = driver_.TimeOf(now);
  if (const auto* const forward = std::get_if<cluster::Forward>(&message)) {
    forwarded_.On(from, *forward, time);
  } else if (const auto* const reply = std::get_if<cluster::ForwardReply>(&message)) {
    for (const cluster::WriteRange& range : reply->writes) {
      if (!replica_.Owns(range.partition)) ++telemetry_.statistics().changes_elsewhere;
    }
    router_.On(from, *reply, time);
  } else if (const auto* const question = std::get_if<cluster::AwaitWrites>(&message)) {
    coordinator_.dirty_reads().On(from, *question);
  } else if (const auto* const answer = std::get_if<cluster::WritesEnded>(&message)) {
    coordinator_.dirty_reads().On(from, *answer);
  } else if (std::holds_alternative<cluster::Ping>(message)) {
    forwarded_.OnPing(from, time);
  } else {
    blocking_.OnMessage(from, message, time);
  }
}

void ClusterCalls::PeerUp(Now now) {
  blocking_.waits().LookAgain(driver_.TimeOf(now));
}

void ClusterCalls::PeerDown(cluster::NodeId peer, Now now) {
  blocking_.PeerDown(peer);
  forwarded_.PeerDown(peer);
  coordinator_.dirty_reads().PeerDown(peer);
  router_.PeerDown(peer, driver_.TimeOf(now));
}

void ClusterCalls::OnLongTurn(int64_t length_us, int64_t now_us) {
  router_.Postpone(driver_.OnLongTurn(length_us, now_us));
}

void ClusterCalls::OnLongFrame(cluster::NodeId peer, int64_t length_us, Now now) {
  router_.attempts().Postpone(driver_.OnLongFrame(peer, length_us, now));
}

void ClusterCalls::Tick(Now now) {
  if (now.monotonic_us < NextDeadline()) return;
  const cluster::Time time = driver_.TimeOf(now);
  if (now.monotonic_us >= holds_until_us_) {
    holds_until_us_ = INT64_MAX;
    clients_.WakeAt(now.monotonic_us);
  }
  router_.OnTime(time);
  blocking_.OnTime(time);
  forwarded_.OnTime(time);
}

int64_t ClusterCalls::NextDeadline() const {
  if (!results_.empty() || coordinator_.has_runs()) return 0;
  return std::min({pipelines_.NextDeadline(), router_.NextDeadline(), blocking_.NextDeadline(),
                   forwarded_.NextDeadline(), coordinator_.NextDeadline(),
                   coordinator_.dirty_reads().NextDeadline(), holds_until_us_});
}

void ClusterCalls::Committed(bool committed, Now now) {
  const size_t capacity = std::max(results_.capacity(), delivered_.capacity());
  if (slack_.IsTooMuch(std::exchange(results_of_turn_, 0), capacity)) {
    results_.shrink_to_fit();
    delivered_.shrink_to_fit();
  }
  if (tagging_epoch_ != member_.tagging().epoch) FollowTagging(now);
  coordinator_.OnCommit(committed);
  forwarded_.Committed(committed);
  const cluster::Time time = driver_.TimeOf(now);
  coordinator_.dirty_reads().Committed(committed, time);
  router_.Committed(time);
  driver_.availability().Release(
      [this](cluster::NodeId peer) { return router_.forwarder().Awaits(peer); });
}

bool ClusterCalls::HasDrained() const {
  return under_way() == 0 && pipelines_.empty() && router_.attempts().empty() &&
         driver_.availability().Awaited().empty();
}

// ---- replies

void ClusterCalls::TakeReplies(Now now) {
  // End the blocking commands of closed clients, or they would pop items that no client gets.
  for (const SessionId abandoned : clients_.TakeAbandoned()) EndWait(abandoned, "");
  if (const int64_t by_us = driver_.TakeWorkNotices(now); by_us > 0) {
    router_.attempts().Postpone(by_us);
    coordinator_.Postpone(by_us);
  }
  const cluster::Time time = driver_.TimeOf(now);
  // Handling an event or a result may begin another call, which may end at once. So the loop
  // repeats until there is nothing left to handle.
  for (bool goes_on = true; goes_on;) {
    goes_on = TakeEvents(time);
    goes_on |= TakeResults(now, time);
    goes_on |= TakeRuns();
    goes_on |= forwarded_.Resume(time);
    goes_on |= pipelines_.Resume(time);
    goes_on = goes_on || blocking_.Work(time);
  }
}

bool ClusterCalls::TakeRuns() {
  if (!coordinator_.has_runs()) return false;
  for (const auto& [origin, run] : coordinator_.TakeRuns()) {
    const auto* const attempt = std::get_if<ForDecision>(&origin);
    const auto* const kept =
        attempt == nullptr ? nullptr : router_.attempts().Find(attempt->decision);
    const Origin& client = kept == nullptr ? origin : kept->client;
    if (const auto* const place = std::get_if<ReplyPlace>(&client)) pipelines_.NoteHasRun(*place);
    if (const auto* const peer = std::get_if<ForPeer>(&client)) forwarded_.NoteRun(*peer, run);
  }
  return true;
}

bool ClusterCalls::TakeFromRouter(cluster::Time now) {
  if (!router_.has_calls_to_take()) return false;
  for (Forwarder::Lost& lost : router_.TakeReturned()) pipelines_.SetAside(std::move(lost), now);
  std::vector<std::string_view> words;
  for (const uint64_t decision : router_.TakeToSplit()) {
    const DecisionAttempts::Decision* const kept = router_.attempts().Find(decision);
    storage::Check(kept != nullptr, "a call is kept until its attempt has ended");
    kept->args.List(words);
    const Command& command = *kept->command;
    const std::optional<Args> stored = stored_.OfKept(command, words, kept->options.database);
    if (!stored) {
      results_.push_back({ForDecision{decision}, ErrorReply(kKeysPaused)});
    } else if (command.HasFlag(kWrite)) {
      fan_out_.Scatter(ForDecision{decision}, command, *stored, kept->options, now);
    } else {
      validated_.Begin(decision, *stored, now);
    }
  }
  return true;
}

// TakeEvents and TakeResults return false if they had nothing to handle.
bool ClusterCalls::TakeEvents(cluster::Time now) {
  bool any = coordinator_.Resume(now);
  any |= TakeRelays(now);
  any |= TakeFromRouter(now);
  while (const auto event = driver_.node().NextEvent()) {
    any = true;
    std::visit(
        [&](const auto& done) {
          if constexpr (requires { coordinator_.On(done, now); }) {
            coordinator_.On(done, now);
          } else if constexpr (requires { fan_out_.On(done, now); }) {
            fan_out_.On(done, now);
          } else {
            checks_.On(done);
          }
        },
        *event);
  }
  return any;
}

bool ClusterCalls::TakeRelays(cluster::Time now) {
  bool any = false;
  for (; const CoordinatedCall* const call = coordinator_.NextRelay(); any = true) {
    if (call->relay_to == cluster::kNoNode && call->only_reads()) {
      CallOptions options = call->options;
      options.LeaveLine();
      fan_out_.Scatter(ForRelay{call->id}, *call->command, call->args, options, now);
    } else {
      router_.Relay(*call, now);
    }
  }
  return any;
}

bool ClusterCalls::TakeResults(Now now, cluster::Time time) {
  if (results_.empty()) return false;
  telemetry_.Lap();
  results_of_turn_ += results_.size();
  delivered_.swap(results_);
  for (CallResult& result : delivered_) Deliver(result, now, time);
  delivered_.clear();
  return true;
}

void ClusterCalls::Deliver(CallResult& result, Now now, cluster::Time time) {
  if (const auto* const attempt = std::get_if<ForDecision>(&result.origin)) {
    const Status status = result.reply.summary.status;
    const bool is_refused = status == Status::kRetry || status == Status::kSpans;
    if (is_refused && pipelines_.SetAside(attempt->decision, result.reply)) return;
    if (status == Status::kSpans) return router_.Span(attempt->decision);
    const auto client = router_.attempts().Answered(attempt->decision, status, now.monotonic_us);
    if (!client) return;
    result.origin = *client;
  }
  if (const auto* const place = std::get_if<ReplyPlace>(&result.origin)) {
    Session* const session = clients_.Find(place->session);
    pipelines_.End(session, *place, result.reply);
    if (session != nullptr) Give(*session, place->reply, std::move(result.reply), now);
  } else if (const auto* const of_read = std::get_if<ForValidation>(&result.origin)) {
    validated_.On(*of_read, std::move(result.reply), time);
  } else if (const auto* const batch = std::get_if<ForBatch>(&result.origin)) {
    pipelines_.End(*batch, result.reply);
  } else if (const auto* const part = std::get_if<ForGatherer>(&result.origin)) {
    fan_out_.On(*part, std::move(result.reply));
  } else if (const auto* const key = std::get_if<ForWalk>(&result.origin)) {
    fan_out_.On(*key, std::move(result.reply), time);
  } else if (const auto* const wait = std::get_if<ForWait>(&result.origin)) {
    blocking_.waits().Tried(wait->wait, std::move(result.reply));
  } else if (const auto* const relay = std::get_if<ForRelay>(&result.origin)) {
    coordinator_.On(ForRelay(*relay), std::move(result), time);
  } else if (std::holds_alternative<ForStep>(result.origin)) {
    step_results_.push_back(std::move(result));
  } else {
    forwarded_.Answer(result);
  }
}

void ClusterCalls::LiftBarrier(ReplyPlace barrier, Now now) {
  if (Session* const session = clients_.Find(barrier.session))
    Give(*session, barrier.reply, {}, now);
}

void ClusterCalls::Give(Session& session, ReplyId id, Reply&& reply, Now now) {
  ReplyQueue& replies = session.replies;
  PendingCall* const call = replies.CallOf(id);
  if (call == nullptr) return;
  const auto* const wait = std::get_if<AwaitsCalls>(&session.wait);
  const bool has_blocked = wait != nullptr && wait->blocking == id;
  // The time for which the command was blocked does not count as its duration.
  if (has_blocked) call->began_us = telemetry_.lap_us();
  const auto rests_on =
      reply.uncommitted ? Position::RestsOn::kChanges : Position::RestsOn::kStoredData;
  // A stand-in has coordinated it.
  if (reply.summary.status == Status::kSpans) reply = ErrorReply(kLargeNeedsMajorities);
  if (!call->places.empty() && !reply.summary.is_error())
    reply = WithRepeatedValues(reply.bytes, call->places, session.protocol);
  if (replies.IsElement(id) && !session.exec.reply_size.Admit(reply.bytes.size()))
    reply = ErrorReply(ExecReplySize::kLeftOut);
  if (reply.summary.is_error()) telemetry_.statistics().CountError(ErrorTextOf(reply.bytes));
  telemetry_.NoteReply(session, *call, now, reply.summary.is_error());
  if (call->selects && reply.summary.status == Status::kDone) session.database = *call->selects;
  if (call->command != nullptr && call->command->HasTrait(kWatchesKeys))
    TakeStates(session.transaction, reply);
  if (id == session.exec.block) TakeReplyOfBlock(session.exec, reply);
  // `call->command` is nullptr for WAIT, which never finds an item.
  const bool found_item = call->command != nullptr && reply.summary.status == Status::kDone;
  const Command* const served = has_blocked && found_item ? call->command : nullptr;
  replies.Fill(id, std::move(reply.bytes), clients_.PositionOf(rests_on));
  clients_.Send(session);
  if (has_blocked) EndBlocking(session, found_item);
  if (served != nullptr) clients_.tracking().NoteServed(session, *served);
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
