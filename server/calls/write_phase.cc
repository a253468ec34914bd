#include "server/calls/write_phase.h"

#include <algorithm>
#include <boost/unordered/unordered_flat_map.hpp>
#include <utility>
#include <variant>

#include "server/calls/second_attempt.h"
#include "server/client/key_map.h"
#include "server/execute/block.h"
#include "server/peers/cluster_errors.h"
#include "server/text/damaged_record.h"
#include "server/text/errors.h"
#include "storage/mutation.h"

namespace cartwheel::server {

// ---- running

std::optional<CallStage> WritePhase::CheckBeforeRun(CoordinatedCall& call, cluster::Time now) {
  const bool is_late =
      now.monotonic_us >= call.options.until_us || HasSecondAttemptCome(call, store_);
  if (!is_late || IsPlanted(Mutation::kRunsLateCommands)) {
    const auto next = parts_.holds.CheckBeforeRun(call, now);
    return next ? next : parts_.terms.CheckBeforeRun(call, now);
  }
  // The call is too late. It must not run, since its gateway may have answered the client.
  ++parts_.counts.late_commands;
  return call.Fail(ErrorReply(kTooLate));
}

CallStage WritePhase::Run(CoordinatedCall& call, cluster::Time now) {
  if (const auto next = CheckBeforeRun(call, now)) return *next;
  if (HasFirstAttemptCome(call, store_)) return WriteFirstAttempt(call, now);
  const RunOptions options{.now = now,
                           .only_plans = true,
                           .may_slice = store_.pages().has_any() && !store_.is_alone(),
                           .decision = parts_.terms.DrawDecision(call, 0),
                           .lane = parts_.terms.LaneOf(call)};
  resp::ReplyWriter reply(call.result.reply.bytes, call.options.protocol);
  Outcome outcome = executor_.Run(call.request, {}, options, reply);
  call.result.reply.summary = outcome.summary;
  Plan plan;
  const auto changes = outcome.changes;
  for (size_t i = 0; i < changes.size(); ++i) {
    if (changes[i].kind() != cluster::Change::Kind::kNone)
      plan.push_back({.key = i, .changes = changes.subspan(i, 1), .is_loaded = outcome.is_loaded});
  }
  // The slices of a large collection's copy are plain writes, which must not build on an open
  // entry. So the call waits until no key is open, and then starts again.
  const auto is_open = [this](const cluster::KeyRef& ref) { return store_.open_keys().Has(ref); };
  if (outcome.copy != nullptr && std::ranges::any_of(call.request.keys, is_open)) {
    call.result.reply = {};
    return parts_.quiet.Await(call, CallStage::kStart);
  }
  if (std::exchange(call.skips_read, false)) {
    if (plan.empty() && !MayAnswerUnchanged(call, outcome)) {
      call.result.reply = {};
      return CallStage::kRead;
    }
    ++parts_.counts.updates_without_read;
    if (plan.empty() && IsLikeLocalRead(call, now)) {
      parts_.freshness.NoteLocalRead(call, call.request.keys[0], *outcome.last_read);
      executor_.Announce(std::move(outcome.notices));
      return OnWritesDone(call, executor_.uncommitted() || node_.has_staged());
    }
    if (plan.empty())
      return Write(call, {{.key = 0, .changes = {}}}, {}, std::move(outcome.notices), now);
  }
  if (outcome.is_unreadable) return call.Finish(false);
  if (outcome.wants_more_keys) return CallStage::kRead;
  call.copy = std::move(outcome.copy);
  // An SADD that finds its member writes nothing, so it is correct only if the member really
  // exists. If fewer than R owners have answered, such a command reads once more, and the empty
  // answers of stand-ins then do not count (docs/versions.md: R14).
  if (call.copy == nullptr && plan.empty() && call.reads.is_sloppy &&
      call.command->HasFlag(kDenyOom) && !std::exchange(call.reads.needs_knowledge, true)) {
    call.result.reply = {};
    return CallStage::kRead;
  }
  parts_.queue.NoteHasRun(call);
  if (call.copy != nullptr) {
    parts_.terms.LeaveTerm(call);
    call.decision.reset();
    return CallStage::kWriteSlice;
  }
  call.has_changed_keys = !plan.empty();
  AddProbe(call, plan);
  return Write(call, plan, options.decision, std::move(outcome.notices), now);
}

// Whether an update that skipped its read and changed nothing, such as SADD of an existing member,
// may answer without a read. Its reply may depend on a write that only this node has so far. So the
// stream of writes must be in use, where the reply can wait for a probe behind that write. After an
// error the update reads after all: other owners may have an intact copy of a damaged record.
bool WritePhase::MayAnswerUnchanged(const CoordinatedCall& call, const Outcome& outcome) const {
  return !outcome.is_unreadable && !outcome.wants_more_keys && outcome.copy == nullptr &&
         !outcome.summary.is_error() &&
         node_.writes().Streams(call.PartitionOf(0), call.options.levels);
}

// Whether an update that has changed nothing needs no probe. The lease shows that this replica is
// up to date, and the other owners have stored all that this node has written to the partition.
bool WritePhase::IsLikeLocalRead(const CoordinatedCall& call, cluster::Time now) {
  const cluster::Partition partition = call.PartitionOf(0);
  return call.has_one_key() && call.options.levels.regions == 1 &&
         !node_.writes().MayHaveAnyOf(partition) &&
         node_.leases().Allows(partition, call.options.levels, now.monotonic_us);
}

CallStage WritePhase::WriteFirstAttempt(CoordinatedCall& call, cluster::Time now) {
  parts_.queue.NoteHasRun(call);
  call.result.reply = OkReply();
  call.has_changed_keys = true;
  Plan plan;
  for (size_t key = 0; key < call.request.keys.size(); ++key) plan.push_back({key, {}});
  return Write(call, plan, {}, {}, now);
}

CallStage WritePhase::WriteBlock(CoordinatedCall& call, std::span<const KeyView::Changed> changes,
                                 Notices notices, cluster::Time now) {
  const cluster::Decision decision = parts_.terms.DrawDecision(call, 0);
  Plan plan;
  if (!changes.empty()) {
    boost::unordered_flat_map<cluster::KeyRef, size_t, KeyHash> keys(call.request.keys.size());
    for (size_t i = 0; i < call.request.keys.size(); ++i) keys.emplace(call.request.keys[i], i);
    plan.reserve(changes.size());
    for (const KeyView::Changed& changed : changes) {
      const auto key = keys.emplace(changed.ref, call.request.keys.size());
      if (key.second) {  // the call lacks this key, as the commit of a branch does
        call.request.keys.push_back(
            {changed.ref.database, call.request.more_keys.emplace_back(changed.ref.key)});
      }
      plan.push_back({key.first->second, changed.changes, changed.seen});
    }
  }
  call.has_changed_keys = !plan.empty();
  AddProbe(call, plan);
  return Write(call, plan, decision, std::move(notices), now);
}

CallStage WritePhase::WriteSlice(CoordinatedCall& call, cluster::Time now) {
  if (call.copy->MustWait()) return CallStage::kParked;
  const SlicedCopy::Slice slice = call.copy->Next(now.unix_ms);
  Plan plan;
  for (const auto& [key, change] : slice) plan.push_back({key, std::span(&change, 1)});
  const bool is_done = call.copy->is_over() && !call.copy->has_failed();
  call.has_changed_keys = true;
  return Write(call, plan, {}, is_done ? call.copy->notices() : Notices(), now);
}

CallStage WritePhase::OnWritesDone(CoordinatedCall& call, bool uncommitted) {
  if (call.copy != nullptr && call.copy->has_failed()) return call.Fail(kCopyFailed);
  return call.copy == nullptr || call.copy->is_over() ? call.Finish(uncommitted)
                                                      : CallStage::kWriteSlice;
}

// Adds a probe to a decision that writes nothing to its team's log. Even such a reply is right only
// if the term still holds and the open entries get chosen. The probe makes the reply wait for that.
void WritePhase::AddProbe(const CoordinatedCall& call, Plan& plan) {
  if (!call.decision) return;
  if (!call.decision->has_read) ++parts_.counts.updates_without_read;
  const auto is_logged = [&](const Planned& each) { return parts_.terms.IsLogged(call, each.key); };
  if (std::ranges::none_of(plan, is_logged) && !IsPlanted(Mutation::kSaysNoAtOnce))
    plan.push_back({0, {}});
}

// ---- writing

// Writes all keys of the plan or none. BeginQuorums finds any reason to refuse the call before the
// first key is changed.
CallStage WritePhase::Write(CoordinatedCall& call, const Plan& plan, cluster::Decision decision,
                            Notices notices, cluster::Time now) {
  RequestIds ids;
  ids.reserve(plan.size());
  if (auto refusal = BeginQuorums(call, plan, now, ids)) return call.Fail(*std::move(refusal));
  const CallStage next = MakeAll(call, plan, ids, decision, now);
  executor_.Announce(std::move(notices));
  return next;
}

// Begins a write request for each key of the plan, and adds its id to `ids`. Returns nullopt on
// success. If a key cannot be written, abandons all these requests and returns the error.
std::optional<Reply> WritePhase::BeginQuorums(const CoordinatedCall& call, const Plan& plan,
                                              cluster::Time now, RequestIds& ids) {
  // A node with a full disk still accepts deletions, but only if the call makes no other change.
  const bool deletes = std::ranges::all_of(plan, [](const Planned& planned) {
    return planned.changes.empty() || (planned.changes.size() == 1 &&
                                       planned.changes[0].kind() == cluster::Change::Kind::kDelete);
  });
  // `dyn-read-only` is checked again here. The call may have begun before the option was set, or at
  // a gateway that did not know of the option yet.
  if (config_.dyn_read_only && !(call.step != nullptr && call.step->settles()) &&
      std::ranges::any_of(plan, [](const Planned& planned) { return !planned.changes.empty(); }))
    return ErrorReply(kOnlyReads);
  // CheckBeforeRun has looked for open keys, but an atomic block can still write one. The block may
  // have added a key by a COPY to another database, or a key may have opened during a pause.
  const auto is_open = [&](const Planned& each) {
    return parts_.terms.IsOpenBeside(call, call.request.keys[each.key]);
  };
  if (std::ranges::any_of(plan, is_open)) return ErrorReply(kDeposed);
  for (const Planned& planned : plan) {
    const auto begun = node_.BeginWrite(call.request.keys[planned.key], call.options.levels, now,
                                        deletes, parts_.terms.IsLogged(call, planned.key));
    if (begun) {
      ids.push_back(*begun);
      continue;
    }
    for (const cluster::RequestId id : ids) node_.writes().Abandon(id);
    const auto* const outcome = std::get_if<cluster::WriteOutcome>(&begun.error());
    return outcome == nullptr ? ErrorReply(kTooManyRequests) : FailedWriteReply(*outcome);
  }
  return std::nullopt;
}

CallStage WritePhase::MakeAll(CoordinatedCall& call, const Plan& plan, const RequestIds& ids,
                              cluster::Decision decision, cluster::Time now) {
  const bool has_stamp = call.options.stamp != cluster::Hlc{} && !IsSecondAttempt(call);
  cluster::WriteOptions options{
      .now_ms = now.unix_ms,
      .time = has_stamp ? call.options.stamp : store_.NextTime(now.unix_ms),
      .decision = decision};
  const cluster::Writes::Block block{.id = plan.size() > 1 ? call.id : 0,
                                     .writes_several = plan.size() > 1};
  const bool takes_plain_deltas =
      !block.writes_several || (!call.decision && GoesAsOne(call, plan));
  PendingWrites::Call* pending = nullptr;
  for (size_t i = 0; i < ids.size(); ++i) {
    const cluster::Partition partition = call.PartitionOf(plan[i].key);
    const bool is_logged = parts_.terms.IsLogged(call, plan[i].key);
    const bool takes_delta = is_logged ? node_.teams().TakesDeltas(partition) : takes_plain_deltas;
    options.may_be_in_place = takes_delta && plan[i].changes.size() == 1 && store_.Owns(partition);
    options.rivals = node_.regions().RivalsOf(partition, call.options.levels.w);
    // Each partition numbers its own decisions. `decision` has the number for the partition of the
    // first key, so a key of another partition draws a new number.
    const bool is_of_first = decision.number == 0 || partition == decision.partition;
    options.decision = is_of_first ? decision : parts_.terms.DrawDecision(call, plan[i].key);
    if (is_logged) {
      const cluster::OpenKeys::Capture capture = node_.teams().Capture(partition);
      Make(call, plan[i], options);
    } else {
      Make(call, plan[i], options);
    }
    // A deletion that has found nothing to delete makes no dots, and so needs no copies.
    if (!is_logged && effect_.dots.empty() && !plan[i].changes.empty()) {
      node_.writes().Abandon(ids[i]);
      continue;
    }
    node_.writes().Written(ids[i], effect_, block, now);
    if (pending == nullptr) {
      pending = &parts_.pending.Add(call.options);
      pending->writes.reserve(ids.size() - i);
    }
    PendingWrites::AddWrite(*pending, ids[i], call.request.keys[plan[i].key], partition, effect_);
  }
  if (pending != nullptr) return AwaitWrites(call, *pending);
  return OnWritesDone(call, executor_.uncommitted() || node_.has_staged());
}

// Whether the copies of a plain write of several keys go to the same owners in one message, and
// each owner takes all of their deltas or none.
bool WritePhase::GoesAsOne(const CoordinatedCall& call, const Plan& plan) const {
  const auto goes_with_first = [&](const Planned& each) {
    const cluster::Partition partition = call.PartitionOf(each.key);
    return node_.ring().teams().AreOfOne(partition, call.PartitionOf(plan[0].key)) &&
           node_.writes().Streams(partition, call.options.levels);
  };
  return std::ranges::all_of(plan, goes_with_first);
}

CallStage WritePhase::AwaitWrites(CoordinatedCall& call, PendingWrites::Call& pending) {
  pending.has_one_key = call.has_one_key();
  pending.is_block = IsBlock(*call.command);
  pending.changes = call.has_changed_keys;
  pending.result = std::move(call.result);
  if (call.copy != nullptr) {
    pending.goes_on = call.id;
    return CallStage::kAwaitsSlice;
  }
  pending.is_decision = call.decision.has_value();
  return CallStage::kHasWritten;
}

// Makes the planned changes of one key in this node's replica, and describes them in effect_.
void WritePhase::Make(CoordinatedCall& call, const Planned& planned,
                      cluster::WriteOptions options) {
  const cluster::KeyRef& ref = call.request.keys[planned.key];
  if (planned.changes.empty()) {
    effect_ = {};
    if (!call.decision && IsSecondAttempt(call)) PassOnFirstAttempt(call, ref, store_, effect_);
    // The call may have skipped its read, so the client's session does not know yet which writes
    // the reply depends on. The probe's effect names these writes for the session.
    if (!call.decision && store_.Load(ref, options.now_ms, loaded_, cluster::Items::kMayStayPacked))
      effect_.seen = cluster::SeenOf(loaded_.container());
    return;
  }

  if (IsBlock(*call.command) || call.copy != nullptr) {
    options.seen = planned.seen;
    return executor_.Write(ref, planned.changes, options, effect_);
  }
  const auto seen = IsSecondAttempt(call) ? SeenWithFirstAttempt(call, ref, store_)
                                          : SeenElsewhere(call, planned);
  options.seen = seen ? &*seen : nullptr;
  options.is_loaded = planned.is_loaded;
  resp::ReplyWriter reply(call.result.reply.bytes, call.options.protocol);
  executor_.WritePlanned(call.request, planned.key, options, effect_, reply);
}

// Returns the writes that the write of a key replaces, or nullopt if these are just the ones in
// this replica. An update has read this replica, and replaces nothing else. A plain SET or DEL does
// not depend on the old value, so it also replaces the writes that its client has seen at other
// nodes.
std::optional<cluster::Seen> WritePhase::SeenElsewhere(const CoordinatedCall& call,
                                                       const Planned& planned) {
  const size_t key = planned.key;
  const Operation& operation = call.request.operation;
  if (KnowsSiblings(operation)) return std::nullopt;  // the command has its own context
  const bool is_clients = call.access == Access::kBlindWrite ||
                          std::holds_alternative<DelOp>(operation) ||
                          IsPlanted(Mutation::kSupersedesUnread);
  const cluster::Seen* const seen = is_clients ? call.SeenOf(key) : nullptr;
  if (seen == nullptr || planned.changes[0].kind() == cluster::Change::Kind::kAdd)
    return std::nullopt;
  const auto own = store_.LoadContainer(call.request.keys[key], loaded_);
  if (!own || (*own)->context.Includes(seen->context)) return std::nullopt;
  cluster::Seen both = cluster::SeenOf(**own);
  both.Join(*seen);
  return both;
}

}  // namespace cartwheel::server
