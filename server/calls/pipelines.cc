#include "server/calls/pipelines.h"

#include <algorithm>
#include <utility>

#include "resp/reply_values.h"
#include "server/calls/batch.h"
#include "server/execute/block.h"
#include "server/peers/cluster_errors.h"
#include "storage/check.h"
#include "storage/mutation.h"

namespace cartwheel::server {
namespace {

using How = PipelineOrder::Start::How;
using Effect = PipelineOrder::Effect;

Effect EffectOf(const ReplySummary& summary) {
  if (summary.status == Status::kUncertain) return Effect::kUncertain;
  return summary.is_error() && summary.status != Status::kWrongType ? Effect::kNothingDone
                                                                    : Effect::kDone;
}

// Returns the refusal, or nullopt if it proves that the call has not run.
std::optional<Reply> IfMayHaveRun(const Reply& refusal) {
  const std::string_view text = ErrorTextOf(refusal.bytes);
  if (refusal.summary.status == Status::kSpans || text == kOvertakes.text || text == kTooLate.text)
    return std::nullopt;
  return refusal;
}

}  // namespace

// ---- beginning

// A call that is sent to a silent node would only be uncertain.
bool Pipelines::TakesFollower(cluster::NodeId node, bool is_detour) const {
  const cluster::Peers& peers = node_.peers();
  return peers.version().AllSpeak(cluster::kExactProtocol) && peers.health().Answers(node) &&
         !peers.health().IsDoubted(node) && !(is_detour && peers.latency().IsFar(node));
}

bool Pipelines::FollowsHere(const Session& session, const Command& command, Args args) {
  if (session.order.has_waiting) return false;
  KeyIndexesOf(command, args, key_indexes_);
  if (key_indexes_.empty()) return false;
  const cluster::Partition partition = cluster::PartitionOfKey(args[key_indexes_[0]]);
  for (const size_t index : std::span(key_indexes_).subspan(1)) {
    if (!AreOfOneTeam(partition, cluster::PartitionOfKey(args[index]))) return false;
  }
  const auto start = session.order.Ask({partition, self(), PipelineOrder::Kind::kRead}, *this);
  return start.node == self() && (start.how == How::kFree || start.how == How::kFollows);
}

ReplyPlace Pipelines::AddDelayedRead(Session& session, ReplyPlace place,
                                     cluster::Partition partition, size_t reply_bytes) {
  const PipelineOrder::Call call{partition, self(), PipelineOrder::Kind::kRead};
  const PipelineOrder::Start start = session.order.Ask(call, *this);
  session.order.Begin(place.reply, call, start, reply_bytes);
  place.line = start.line;
  return place;
}

// Whether the command is a read that should wait for the rest of its client's input. If it began
// now, a batch of the next ones would have to wait for its round trip.
bool Pipelines::MayLeadBatch(const Session& session, const Command& command) const {
  return session.has_next_request && command.HasFlag(kReadOnly) && command.parse != nullptr &&
         session.order.is_idle() && !session.order.is_by_key && !node_.routing().IsOneTeam();
}

bool Pipelines::Begin(Session& session, ReplyPlace place, const Command& command, Args args,
                      CallOptions options, cluster::Time now) {
  storage::Check(place.line == kNoLine, "a call joins its line when it begins");
  PipelineOrder& order = session.order;
  if (!order.has_waiting && !MayLeadBatch(session, command) &&
      TryToBegin(order, place, command, args, options, now))
    return true;
  Keep(order, {place, &command, KeptCommand(args, options.request), options});
  return pipelines_.at(session.id).bytes < kLineCreditBytes;
}

Pipelines::Planned Pipelines::Plan(const PipelineOrder& order, const Command& command, Args args,
                                   const CallOptions& options, cluster::Time now) {
  using Kind = PipelineOrder::Kind;
  if (options.is_second_attempt) return {CallPlan::At(self()), {.node = self()}};
  KeyIndexesOf(command, args, key_indexes_);
  const CallPlan plan =
      router_.PlanFor(command, args, key_indexes_, options, {.is_only_call = order.is_idle()}, now);
  const Kind kind = !command.HasFlag(kReadOnly)    ? Kind::kWrite
                    : command.HasTrait(kLongReply) ? Kind::kLongRead
                                                   : Kind::kRead;
  if (!plan.may_have_line()) return {plan, {.node = plan.node, .kind = kind}};
  if (node_.routing().IsOneTeam()) return {plan, {cluster::Partition{0}, plan.node, kind}};
  if (key_indexes_.empty()) return {plan, {.node = plan.node}};
  return {plan, {cluster::PartitionOfKey(args[key_indexes_[0]]), plan.node, kind}};
}

// Returns false if the call has to wait.
bool Pipelines::TryToBegin(PipelineOrder& order, ReplyPlace place, const Command& command,
                           Args args, CallOptions& options, cluster::Time now) {
  auto [plan, call] = Plan(order, command, args, options, now);
  const PipelineOrder::Start start = order.Ask(call, *this);
  const bool is_here = start.node == self();
  if (start.how == How::kWaits || (!is_here && node_.peers().outbox().IsCongested(start.node)))
    return false;
  size_t bytes = 0;
  for (const std::string_view arg : args) bytes += arg.size();
  order.Begin(place.reply, call, start, bytes);
  place.line = start.line;
  plan.node = start.node;
  if (start.how == How::kCrosses) {
    storage::Check(is_here && call.partition.has_value(), "only the holder ties two teams");
    node_.teams().OrderReleases(start.partition_before, *call.partition);
    options.follows_in = node_.teams().HeldTerm(*call.partition);
    options.needs_entry = true;
  } else if (!is_here && call.partition && call.kind != PipelineOrder::Kind::kLongRead) {
    options.place = {LineIdOf(place.session, place.line), place.reply, start.before};
  }
  const bool has_run = router_.Begin(plan, place, command, args, options, now).has_value();
  if (is_here && !has_run) order.NoteWaitsHere(place.line, place.reply);
  return true;
}

void Pipelines::Keep(PipelineOrder& order, Waiting call) {
  const SessionId session = call.place.session;
  Pipeline& pipeline = pipelines_[session];
  pipeline.bytes += call.args.bytes();
  auto& waiting = pipeline.waiting;
  const auto id_of = [](const Waiting& each) { return each.place.reply; };
  if (waiting.empty() || id_of(waiting.back()) < id_of(call)) {
    waiting.push_back(std::move(call));
  } else {
    const auto at = std::ranges::upper_bound(waiting, id_of(call), {}, id_of);
    waiting.insert(at, std::move(call));
  }
  order.has_waiting = true;
  if (order.is_idle()) due_.push_back(session);
}

// ---- calls that have run, end or come back

PipelineOrder* Pipelines::OrderOf(SessionId session) {
  if (Session* const found = clients_.Find(session)) return &found->order;
  const auto gone = pipelines_.find(session);
  storage::Check(gone == pipelines_.end() || gone->second.of_gone_client.has_value(),
                 "the order of a client that has gone is kept");
  return gone == pipelines_.end() ? nullptr : &*gone->second.of_gone_client;
}

void Pipelines::NoteHasRun(const ReplyPlace& place) {
  if (place.line == kNoLine) return;
  PipelineOrder* const order = OrderOf(place.session);
  if (order == nullptr) return;
  order->NoteHasRun(place.line, place.reply);
  if (order->has_waiting) due_.push_back(place.session);
}

void Pipelines::End(Session* session, const ReplyPlace& place, const Reply& reply) {
  if (place.line == kNoLine) return;
  PipelineOrder* const order = session != nullptr ? &session->order : OrderOf(place.session);
  storage::Check(order != nullptr, "the order of a client lasts as long as its calls");
  order->End(place.line, place.reply, EffectOf(reply.summary), reply.bytes.size());
  if (reply.summary.status == Status::kRetry) order->Close();
  if ((order->has_waiting || session == nullptr) && (due_.empty() || due_.back() != place.session))
    due_.push_back(place.session);
}

// Whether the call can go again without passing another one, in either direction.
bool Pipelines::IsAlone(const PipelineOrder& order, const ReplyPlace& place,
                        bool may_have_run) const {
  if (IsPlanted(Mutation::kResendsBehindLater)) return true;
  if (order.under_way() > 1) return false;
  if (order.has_waiting && pipelines_.at(place.session).waiting.front().place.reply < place.reply)
    return false;
  return !may_have_run || !(order.HasLater(place.line, place.reply, Effect::kDone) ||
                            order.HasLater(place.line, place.reply, Effect::kUncertain));
}

bool Pipelines::SetAside(uint64_t decision, const Reply& refusal) {
  const DecisionAttempts::Decision* const kept = router_.attempts().Find(decision);
  const auto* const place = kept == nullptr ? nullptr : std::get_if<ReplyPlace>(&kept->client);
  if (place == nullptr || place->line == kNoLine) return false;
  PipelineOrder& order = *OrderOf(place->session);
  std::optional<Reply> failure = IfMayHaveRun(refusal);
  order.Close();
  if (IsAlone(order, *place, failure.has_value())) return false;
  SetAside(order, {*place, kept->command, kept->args, kept->options, std::move(failure)});
  router_.attempts().Erase(decision);
  return true;
}

void Pipelines::SetAside(Forwarder::Lost lost, cluster::Time now) {
  Forwarder::Call& call = lost.call;
  const ReplyPlace place = std::get<ReplyPlace>(call.origin);
  storage::Check(place.line != kNoLine, "the call comes back from its line");
  PipelineOrder& order = *OrderOf(place.session);
  std::optional<Reply> failure = IfMayHaveRun(lost.reply);
  order.Close();
  if (IsAlone(order, place, failure.has_value())) return router_.BeginAgain(call, now);
  SetAside(order, {place, call.command, std::move(call.args), call.options, std::move(failure)});
}

void Pipelines::SetAside(PipelineOrder& order, Waiting call) {
  const bool is_uncertain = call.options.is_second_attempt;
  order.End(call.place.line, call.place.reply,
            is_uncertain ? Effect::kUncertain : Effect::kNothingDone, 0);
  order.Narrow();
  call.options.LeaveLine();
  Pipeline& pipeline = pipelines_[call.place.session];
  storage::Check(pipeline.in_batch == 0 || IsPlanted(Mutation::kBatchOvertakes),
                 "no other call is under way beside a batch");
  pipeline.has_set_aside = true;
  pipeline.singly = 0;
  Keep(order, std::move(call));
}

void Pipelines::Forget(const Session& session) {
  if (session.order.is_idle() && !session.order.has_waiting) return;
  Pipeline& pipeline = pipelines_[session.id];
  pipeline.of_gone_client = session.order;
  for (Waiting& call : pipeline.waiting) call.options.Forget(session.seen);
}

// ---- calls that wait

bool Pipelines::Resume(cluster::Time now) {
  constexpr int64_t kLookEveryUs = 1'000;
  if (!stalled_.empty() && now.monotonic_us >= look_us_) {
    due_.insert(due_.end(), stalled_.begin(), stalled_.end());
    stalled_.clear();
  }
  if (due_.empty()) return false;
  if (stalled_.empty()) look_us_ = now.monotonic_us + kLookEveryUs;
  bool has_begun = false;
  for (const SessionId session : std::exchange(due_, {})) {
    const auto found = pipelines_.find(session);
    if (found == pipelines_.end()) continue;
    Pipeline& pipeline = found->second;
    PipelineOrder& order = *OrderOf(session);
    has_begun |= Resume(session, pipeline, order, now);
    order.has_waiting = !pipeline.waiting.empty();
    if (order.has_waiting && order.is_idle()) stalled_.insert(session);
    if (!order.has_waiting && (order.is_idle() || !pipeline.of_gone_client))
      pipelines_.erase(found);
  }
  return has_begun;
}

bool Pipelines::Resume(SessionId session, Pipeline& pipeline, PipelineOrder& order,
                       cluster::Time now) {
  if (pipeline.in_batch > 0) return false;
  const size_t before = pipeline.waiting.size();
  if (order.is_idle()) FailOvertaken(pipeline, order);
  const Session* const client = clients_.Find(session);
  if (client == nullptr || !clients_.HasTooManyUnsent(*client)) {
    const bool may_batch = order.is_idle() || IsPlanted(Mutation::kBatchOvertakes);
    if (may_batch && BeginBatch(pipeline, order, now)) return true;
    while (!pipeline.waiting.empty() && BeginFirst(pipeline, order, now)) DropFirst(pipeline);
  }
  return pipeline.waiting.size() < before;
}

// A call that may have run must not run again behind a later one. If the first attempt of a SET has
// not lasted, neither has any later entry of its log, so an uncertain one is no obstacle to it.
void Pipelines::FailOvertaken(Pipeline& pipeline, const PipelineOrder& order) {
  if (!std::exchange(pipeline.has_set_aside, false)) return;
  const auto fails = [&](Waiting& call) {
    if (!call.failure) return false;
    Reply failure = *std::exchange(call.failure, std::nullopt);
    const auto has_later = [&](Effect effect) {
      return order.HasLater(call.place.line, call.place.reply, effect);
    };
    if (!has_later(Effect::kDone) &&
        (call.options.is_second_attempt || !has_later(Effect::kUncertain)))
      return false;
    if (call.options.is_second_attempt) router_.GiveUpSecondAttempt(call.args, call.options);
    results_.push_back({ReplyPlace{call.place.session, call.place.reply}, std::move(failure)});
    pipeline.bytes -= call.args.bytes();
    return true;
  };
  auto& waiting = pipeline.waiting;
  waiting.erase(std::remove_if(waiting.begin(), waiting.end(), fails), waiting.end());
}

// Returns false if the first call still has to wait.
bool Pipelines::BeginFirst(Pipeline& pipeline, PipelineOrder& order, cluster::Time now) {
  Waiting& call = pipeline.waiting.front();
  if (call.failure) return false;
  const ReplyPlace place{call.place.session, call.place.reply};
  call.args.List(words_);
  const std::optional<Args> stored =
      call.options.is_second_attempt ? Args(words_)
                                     : stored_.OfKept(*call.command, words_, call.options.database);
  if (stored) return TryToBegin(order, place, *call.command, *stored, call.options, now);
  if (now.monotonic_us < awaits_keys_until_us_ || !order.is_idle()) return false;
  results_.push_back({place, ErrorReply(kKeysPaused)});
  return true;
}

void Pipelines::DropFirst(Pipeline& pipeline) {
  storage::Check(
      !pipeline.waiting.empty() && pipeline.bytes >= pipeline.waiting.front().args.bytes(),
      "the bytes of waiting calls are counted");
  pipeline.bytes -= pipeline.waiting.front().args.bytes();
  pipeline.waiting.pop_front();
  pipeline.singly -= pipeline.singly > 0 ? 1 : 0;
}

// ---- batches

bool Pipelines::BeginBatch(Pipeline& pipeline, PipelineOrder& order, cluster::Time now) {
  if (order.is_by_key || pipeline.singly > 0 || pipeline.waiting.size() < 2 ||
      router_.tagging().has_pause())
    return false;
  const Waiting& first = pipeline.waiting.front();
  Batch batch(node_, first.options, now);
  for (const Waiting& call : pipeline.waiting) {
    call.args.List(words_);
    const auto stored = stored_.OfKept(*call.command, words_, call.options.database);
    if (batch.size() == order.window() || !stored ||
        !batch.Add(*call.command, *stored, call.options))
      break;
  }
  if (!batch.is_worthwhile()) {
    pipeline.singly = batch.size();
    return false;
  }
  ++batches_;
  pipeline.in_batch = batch.size();
  order.Begin(first.place.reply, {}, {.how = How::kFree}, 0);
  const std::array<std::string_view, 4> args = batch.Encode();
  router_.Begin(PlanOfBatch(batch.may_be_validated()), ForBatch{first.place.session}, kBatch, args,
                first.options, now);
  return true;
}

// After an error that is not uncertain the calls still wait, and go in smaller batches or singly.
void Pipelines::End(const ForBatch& batch, const Reply& reply) {
  Pipeline& pipeline = pipelines_.at(batch.session);
  PipelineOrder& order = *OrderOf(batch.session);
  const size_t calls = std::exchange(pipeline.in_batch, 0);
  storage::Check(calls > 0 && calls <= pipeline.waiting.size(), "the calls of a batch are kept");
  const Effect effect = EffectOf(reply.summary);
  order.End(0, pipeline.waiting.front().place.reply, effect, 0);
  due_.push_back(batch.session);
  if (reply.summary.is_error() && effect != Effect::kUncertain) return order.Narrow();
  resp::ReplyValues values(std::string_view(reply.bytes).substr(reply.bytes.find('\n') + 1));
  for (size_t i = 0; i < calls; ++i, DropFirst(pipeline)) {
    const Waiting& call = pipeline.waiting.front();
    Reply own;
    if (effect == Effect::kDone) {
      own.bytes = values.TakeNested();
      own.uncommitted = reply.uncommitted;
      if (own.bytes.starts_with('-')) own.summary.status = Status::kError;
      order.Widen();
    } else {
      own = call.command->HasFlag(kReadOnly) ? ErrorReply(kCoordinatorLost) : reply;
    }
    results_.push_back({ReplyPlace{batch.session, call.place.reply}, std::move(own)});
  }
  order.has_waiting = !pipeline.waiting.empty();
}

}  // namespace cartwheel::server
