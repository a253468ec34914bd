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
#include "storage/check.h"
#include "storage/mutation.h"

namespace cartwheel::server {

// ---- running

std::optional<CallStage> WritePhase::CheckBeforeRun(CoordinatedCall& call, cluster::Time now) {
  const bool is_late =
      now.monotonic_us >= call.options.until_us || HasSecondAttemptCome(call, store_);
  if (!is_late || IsPlanted(Mutation::kRunsLateCommands)) {
    const auto next = call.only_reads() ? parts_.holds.CheckBeforeRead(call, now)
                                        : parts_.holds.CheckBeforeRun(call, now);
    return next ? next : parts_.terms.CheckBeforeRun(call, now);
  }
  // The call is too late. It must not run, since its gateway may have answered the client.
  ++parts_.counts.late_commands;
  return call.Fail(ErrorReply(kTooLate));
}

CallStage WritePhase::Run(CoordinatedCall& call, cluster::Time now) {
  if (const auto next = CheckBeforeRun(call, now)) return *next;
  const RunOptions options{.now = now,
                           .only_plans = true,
                           .may_slice = !store_.is_alone(),
                           .decision = call.ordering == Ordering::kLinearizable
                                           ? parts_.terms.DrawDecision(call, 0)
                                           : cluster::Decision(),
                           .lane = parts_.terms.LaneOf(call),
                           .concurrency = parts_.terms.ConcurrencyOf(call)};
  resp::ReplyWriter reply(call.result.reply.bytes, call.options.protocol);
  Outcome outcome = executor_.Run(call.request, {}, options, reply);
  call.result.reply.summary = outcome.summary;
  Plan plan;
  const auto changes = outcome.changes;
  for (size_t i = 0; i < changes.size(); ++i) {
    if (changes[i].kind() != cluster::Change::Kind::kNone)
      plan.push_back({.key = i, .changes = changes.subspan(i, 1), .is_loaded = outcome.is_loaded});
  }
  // The error may be that of a damaged page, which has cost this node its term.
  if (outcome.summary.is_error() && !parts_.terms.HoldsTerm(call)) {
    call.result.reply = {};
    return CallStage::kAskForTerm;
  }
  if (ResetsCountSloppily(call, plan)) return call.Fail(ErrorReply(kNoMajority));
  if (outcome.is_unreadable) return call.Finish(false);
  if (outcome.wants_more_keys) return CallStage::kRead;
  call.sliced = std::move(outcome.sliced);
  // An SADD that finds its member writes nothing, so it is correct only if the member really
  // exists. If fewer than R owners have answered, such a command reads once more, and the empty
  // answers of stand-ins then do not count (docs/internals/versions.md: R14).
  if (call.sliced == nullptr && plan.empty() && call.reads.is_sloppy &&
      call.command->HasFlag(kDenyOom) && !std::exchange(call.reads.needs_knowledge, true)) {
    call.result.reply = {};
    return CallStage::kRead;
  }
  parts_.queue.NoteHasRun(call);
  if (call.sliced != nullptr) return CallStage::kWriteSlice;
  call.has_changed_keys = !plan.empty();
  AddExpiries(call, plan, now);
  if (plan.empty() && IsLikeLocalRead(call, outcome, now)) {
    executor_.Announce(std::move(outcome.notices));
    return OnWritesDone(call, executor_.uncommitted() || node_.has_staged());
  }
  AddProbe(call, plan);
  return Write(call, plan, options.decision, std::move(outcome.notices), now);
}

// Whether an update that has changed nothing, such as SADD of a member that is there, needs no
// probe: the holder has its lease, and no entry of the partition waits for its release.
bool WritePhase::IsLikeLocalRead(CoordinatedCall& call, const Outcome& outcome, cluster::Time now) {
  const cluster::Partition partition = call.PartitionOf(0);
  if (!call.under_term || !IsPlainWrite(call.ordering) || !call.has_one_key() ||
      call.options.needs_entry || outcome.last_read == nullptr ||
      node_.teams().UnreleasedIn(partition) || !node_.teams().are_leases_enabled() ||
      !node_.teams().MayRead(partition, now.monotonic_us))
    return false;
  parts_.counts.updates_without_read += call.under_term->has_read ? 0 : 1;
  parts_.freshness.NoteLocalRead(call, call.request.keys[0], *outcome.last_read, now);
  return true;
}

// An increment of an expired field begins its count anew. On the other side of a cut a client may
// have renewed the field, and would lose its count.
bool WritePhase::ResetsCountSloppily(const CoordinatedCall& call, const Plan& plan) const {
  if (call.under_term || plan.empty() || !std::holds_alternative<HIncrByOp>(call.request.operation))
    return false;
  return !plan[0].changes[0].elements().reset.empty() && !config_.dyn_undecided &&
         !store_.is_alone() && node_.peers().version().AllSpeak(cluster::kExactProtocol);
}

// Adds the removal of each key that the call has found expired. An owner with a slower clock would
// otherwise show the key after this reply.
void WritePhase::AddExpiries(const CoordinatedCall& call, Plan& plan, cluster::Time now) {
  static const cluster::Change vanish = cluster::Change::Vanish();
  const size_t keys = call.request.keys.size();
  if (!call.under_term || plan.size() == keys || !node_.ring().is_home() || config_.dyn_read_only ||
      parts_.holds.holds_all() || call.step != nullptr || !store_.reaper().is_active())
    return;
  boost::container::small_vector<bool, 16> is_done(keys, false);
  for (const Planned& planned : plan) is_done[planned.key] = true;
  for (size_t key = 0; key < keys; ++key) {
    const cluster::KeyRef& ref = call.request.keys[key];
    const auto is_same = [&](const Planned& each) { return call.request.keys[each.key] == ref; };
    if (!is_done[key] && parts_.terms.IsLogged(call, key) && store_.IsDue(ref, now.unix_ms) &&
        parts_.holds.IsFree(ref) && std::ranges::none_of(plan, is_same))
      plan.push_back({.key = key, .changes = std::span(&vanish, 1), .is_expiry = true});
  }
}

CallStage WritePhase::WriteBlock(CoordinatedCall& call, std::span<const KeyView::Changed> changes,
                                 Notices notices, cluster::Time now) {
  storage::Check(IsBlock(*call.command), "the changes are those of a block");
  const cluster::Decision decision = call.ordering_of_client() == Ordering::kLinearizable
                                         ? parts_.terms.DrawDecision(call, 0)
                                         : cluster::Decision();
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
  AddExpiries(call, plan, now);
  AddProbe(call, plan);
  return Write(call, plan, decision, std::move(notices), now);
}

CallStage WritePhase::WriteSlice(CoordinatedCall& call, cluster::Time now) {
  storage::Check(call.sliced != nullptr, "the call has slices");
  if (call.sliced->MustWait()) return CallStage::kParked;
  if (!parts_.terms.HoldsTerm(call)) {
    call.under_term->until_us = parts_.terms.EndOfWait(call, now);
    return CallStage::kAskForTerm;
  }
  // A gateway of release 0.4 gives no new window, so its command goes on without one.
  if (now.monotonic_us >= call.options.until_us &&
      node_.peers().version().AllSpeak(cluster::kExactProtocol))
    return CallStage::kAwaitsWindow;
  const SlicedWrite::Slice slice = call.sliced->Next(now.unix_ms);
  const auto is_shared = [&call](const cluster::KeyRef& ref) { return call.kept.Shares(ref.key); };
  if (call.sliced->source().unread.empty() && std::ranges::none_of(call.request.keys, is_shared)) {
    call.kept.ReleaseRequest();
    call.kept.List(call.args);
  }
  if (slice.empty() && !call.sliced->is_over()) {
    store_.page_work().NoteProgress();  // so the call goes on in the next turn
    return CallStage::kParked;
  }
  Plan plan;
  for (const auto& [key, change] : slice) plan.push_back({key, std::span(&change, 1)});
  const bool is_done = call.sliced->is_over() && !call.sliced->failure();
  call.has_changed_keys = true;
  return Write(call, plan, {}, is_done ? call.sliced->notices() : Notices(), now);
}

CallStage WritePhase::OnWritesDone(CoordinatedCall& call, bool uncommitted) {
  if (call.sliced != nullptr && call.sliced->failure()) return call.Fail(*call.sliced->failure());
  return call.sliced == nullptr || call.sliced->is_over() ? call.Finish(uncommitted)
                                                          : CallStage::kWriteSlice;
}

// Adds a probe to a call under a term that writes nothing to its team's log. Even such a reply is
// right only if the term still holds and the open entries get chosen. The probe makes the reply
// wait for that.
void WritePhase::AddProbe(const CoordinatedCall& call, Plan& plan) {
  if (!call.under_term) return;
  if (!call.under_term->has_read && !call.only_reads()) ++parts_.counts.updates_without_read;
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
  const bool deletes = std::ranges::all_of(plan, [&call](const Planned& planned) {
    return planned.changes.empty() || planned.deletes() ||
           (call.step != nullptr && cluster::IsBookkeeping(call.request.keys[planned.key].key));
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
    using enum cluster::WriteWay;
    const cluster::Levels& levels = call.options.levels;
    const auto begun = node_.BeginWrite(
        call.request.keys[planned.key],
        planned.is_expiry ? cluster::Levels{.n = levels.n, .r = 1, .w = 1} : levels, now, deletes,
        !parts_.terms.IsLogged(call, planned.key) ? kSloppy
        : planned.changes.empty()                 ? kProbe
                                                  : kEntry);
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

WritePhase::KeyUses WritePhase::UsesOf(const CoordinatedCall& call, const Plan& plan) {
  KeyUses uses(call.request.keys.size(), KeyUse::kReads);
  for (const Planned& planned : plan) {
    if (!planned.changes.empty())
      uses[planned.key] = planned.deletes() ? KeyUse::kDeletes : KeyUse::kChanges;
  }
  return uses;
}

CallStage WritePhase::MakeAll(CoordinatedCall& call, const Plan& plan, const RequestIds& ids,
                              cluster::Decision decision, cluster::Time now) {
  storage::Check(ids.size() == plan.size(), "each planned write has begun");
  const bool has_stamp = call.options.stamp != cluster::Hlc{};
  cluster::WriteOptions options{
      .now_ms = now.unix_ms,
      .time = has_stamp ? call.options.stamp : store_.NextTime(now.unix_ms),
      .decision = decision};
  const cluster::Writes::Block block{.id = plan.size() > 1 ? call.id : 0,
                                     .writes_several = plan.size() > 1};
  // A deletion covers all that it has seen. So the followers need no old record, for which their
  // disks may have no room.
  const KeyUses uses = UsesOf(call, plan);
  for (size_t key = 0; key < uses.size(); ++key) {
    if (uses[key] != KeyUse::kDeletes && parts_.terms.IsLogged(call, key))
      node_.teams().Share(call.PartitionOf(key), call.request.keys[key], now);
  }
  PendingWrites::Call* pending = nullptr;
  for (size_t i = 0; i < ids.size(); ++i) {
    const cluster::Partition partition = call.PartitionOf(plan[i].key);
    const bool is_logged = parts_.terms.IsLogged(call, plan[i].key);
    const bool takes_delta =
        is_logged ? node_.teams().TakesDeltas(partition) : !block.writes_several;
    options.may_be_in_place = takes_delta && plan[i].changes.size() == 1 && store_.Owns(partition);
    const bool may_be_renewed = plan[i].is_expiry && !node_.regions().HearsAllWriters(partition, 1);
    options.rivals = may_be_renewed ? cluster::Rivals::kUnheard
                                    : node_.regions().RivalsOf(partition, call.options.levels.w);
    // Each partition numbers its own decisions. `decision` has the number for the partition of the
    // first key, so a key of another partition draws a new number.
    const bool is_of_first = decision.number != 0 && partition == decision.partition;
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
    is_logged ? node_.writes().Logged(ids[i], partition, call.request.keys[plan[i].key], effect_,
                                      block, now)
              : node_.writes().Written(ids[i], effect_, block, now);
    if (pending == nullptr) {
      pending = &parts_.pending.Add(call.options);
      pending->writes.reserve(ids.size() - i);
    }
    // The client's next command may reach the home before this entry is released and copied there.
    const cluster::KeyRef& ref = call.request.keys[plan[i].key];
    if (is_logged && !node_.ring().is_home() && call.options.session != nullptr &&
        !effect_.seen.empty() && !cluster::IsBlockRecord(ref.key))
      call.options.session->LearnOpen(ref, effect_.seen);
    PendingWrites::AddWrite(*pending, ids[i], ref, partition, effect_);
    effect_.Trim();
  }
  if (call.options.wants_version && call.under_term)
    call.result.reply.summary.version = VersionOf(call.request.keys, store_);
  if (pending == nullptr) return OnWritesDone(call, executor_.uncommitted() || node_.has_staged());
  if (call.under_term) NoteReads(call, uses, *pending, now);
  return AwaitWrites(call, *pending);
}

// A holder that is current reads no other owner. So only its own records can tell the client's
// session on which writes the reply depends.
void WritePhase::NoteReads(const CoordinatedCall& call, const KeyUses& uses,
                           PendingWrites::Call& pending, cluster::Time now) {
  for (size_t key = 0; key < uses.size(); ++key) {
    const cluster::KeyRef& ref = call.request.keys[key];
    if (uses[key] != KeyUse::kReads || cluster::IsBlockRecord(ref.key) ||
        !store_.Load(ref, now.unix_ms, loaded_, cluster::Items::kMayStayPacked))
      continue;
    if (cluster::Seen seen = cluster::SeenOf(loaded_.container()); !seen.empty())
      pending.reads.push_back({ref.database, std::string(ref.key), std::move(seen)});
  }
}

CallStage WritePhase::AwaitWrites(CoordinatedCall& call, PendingWrites::Call& pending) {
  storage::Check(pending.waiting > 0, "a reply waits only for writes");
  pending.has_one_key = call.has_one_key();
  pending.is_block = IsBlock(*call.command);
  pending.changes = call.has_changed_keys;
  call.reply_bytes = call.result.reply.bytes.size();
  pending.result = std::move(call.result);  // the call keeps its origin
  if (call.sliced != nullptr) {
    pending.goes_on = call.id;
    return CallStage::kAwaitsSlice;
  }
  pending.has_term = call.under_term.has_value();
  return CallStage::kHasWritten;
}

// Makes the planned changes of one key in this node's replica, and describes them in effect_.
void WritePhase::Make(CoordinatedCall& call, const Planned& planned,
                      cluster::WriteOptions options) {
  const cluster::KeyRef& ref = call.request.keys[planned.key];
  if (planned.changes.empty()) {
    effect_ = {};
    return;
  }

  if (planned.is_expiry) return executor_.Expire(ref, options, effect_);
  if (IsBlock(*call.command) || call.sliced != nullptr) {
    options.seen = planned.seen;
    return executor_.Write(ref, planned.changes, options, effect_);
  }
  const auto seen = SeenElsewhere(call, planned);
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
