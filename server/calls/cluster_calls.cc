#include "server/calls/cluster_calls.h"

#include <algorithm>
#include <string>
#include <utility>

#include "server/peers/cluster_errors.h"

namespace cartwheel::server {

ClusterCalls::ClusterCalls(const Config& config, Member& member, cluster::Replica& replica,
                           Executor& executor, Clients& clients, Telemetry& telemetry,
                           uint64_t seed)
    : member_(member),
      driver_(member.node_driver()),
      replica_(replica),
      clients_(clients),
      telemetry_(telemetry),
      coordinator_(driver_.node(), replica, executor, config, results_),
      router_(config, driver_, replica, coordinator_, results_),
      fan_out_(driver_.node(), config, executor, router_, results_),
      keyspace_({config, member, replica, clients, fan_out_, of_clients_, *this}, seed) {}

// ---- a change of the tag rules

void ClusterCalls::FollowTagging(Now now) {
  const bool has_pause = member_.tagging().has_pause();
  const int64_t step_us = driver_.LongestRetaggingStep();
  paused_.Follow(step_us, now.monotonic_us);
  router_.attempts().SetPatience(has_pause ? paused_.until_us() : now.monotonic_us + step_us);
  pipelines_.AwaitPausedKeys(has_pause ? paused_.until_us() : 0);
  blocking_.waits().Follow(member_.tagging());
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

// ---- WAIT and its like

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
  } else if (const auto* const part = std::get_if<cluster::ForwardPart>(&message)) {
    forwarded_.On(from, *part);
  } else if (const auto* const asked = std::get_if<cluster::AskWindow>(&message)) {
    forwarded_.On(from, *asked, time);
  } else if (const auto* const window = std::get_if<cluster::NewWindow>(&message)) {
    forwarded_.On(from, *window, time);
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
  paused_.OnTime(now.monotonic_us);
  router_.OnTime(time);
  fan_out_.OnTime(time);
  blocking_.OnTime(time);
  forwarded_.OnTime(time);
}

int64_t ClusterCalls::NextDeadline() const {
  if (!results_.empty() || coordinator_.has_runs()) return 0;
  return std::min({pipelines_.NextDeadline(), router_.NextDeadline(), blocking_.NextDeadline(),
                   forwarded_.NextDeadline(), coordinator_.NextDeadline(),
                   coordinator_.dirty_reads().NextDeadline(), fan_out_.NextDeadline(),
                   paused_.until_us()});
}

void ClusterCalls::Committed(bool committed, Now now) {
  const size_t capacity = std::max(results_.capacity(), delivered_.capacity());
  if (slack_.IsTooMuch(std::exchange(results_of_turn_, 0), capacity)) {
    results_.shrink_to_fit();
    delivered_.shrink_to_fit();
  }
  if (paused_.has_new_step()) FollowTagging(now);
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
    if (session != nullptr) delivery_.Give(*session, place->reply, std::move(result.reply), now);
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
    delivery_.Give(*session, barrier.reply, {}, now);
}

}  // namespace cartwheel::server
