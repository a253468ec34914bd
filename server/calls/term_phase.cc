#include "server/calls/term_phase.h"

#include <algorithm>
#include <ranges>
#include <utility>
#include <variant>

#include "server/execute/block.h"
#include "storage/mutation.h"

namespace cartwheel::server {

// ---- getting the term

// A plain write of an open key becomes a decision too. It builds on the open decision, so it must
// last only if that decision lasts.
bool TermPhase::BeginDecision(CoordinatedCall& call, cluster::Time now) {
  if (call.decision || call.ordering < Ordering::kAtCoordinator || call.request.keys.empty())
    return false;
  if (call.ordering != Ordering::kLinearizable) {
    const auto needs_term = [&](size_t key) {
      const cluster::KeyRef& ref = call.request.keys[key];
      const bool is_open = store_.open_keys().Has(ref);
      if (!is_open && call.ordering != Ordering::kLikeKey) return false;
      const cluster::Partition partition = call.PartitionOf(key);
      return node_.ring().teams().AreOfOne(partition, call.PartitionOf(0)) &&
             (is_open || store_.IsDecided(ref, partition));
    };
    if (std::ranges::none_of(std::views::iota(size_t{0}, call.request.keys.size()), needs_term))
      return false;
  }
  if (store_.is_alone() || !node_.in_cluster()) return false;
  call.decision = CallTerm{.until_us = EndOfWait(now)};
  return true;
}

// The wait lasts two fifths of `dyn-deadline`. The call's read may take another half of the
// deadline. After both, a little time is left to go on without a term.
int64_t TermPhase::EndOfWait(cluster::Time now) const {
  return now.monotonic_us + config_.dyn_deadline * 1000 * 2 / 5;
}

bool TermPhase::MayDecideHere(const CoordinatedCall& call) const {
  return node_.ring().is_home() || call.options.levels.decides_locally ||
         IsPlanted(Mutation::kDecidesOutsideHome);
}

Lane TermPhase::LaneOf(const CoordinatedCall& call) const {
  if (!call.options.levels.decides_locally) return {};
  const auto regions = node_.ring().regions();
  return {.count = static_cast<uint8_t>(regions.size()),
          .index = static_cast<uint8_t>(&node_.ring().own_region() - regions.data())};
}

CallStage TermPhase::AskForTerm(CoordinatedCall& call, cluster::Time now) {
  const cluster::Partition first = call.PartitionOf(0);
  CallTerm& decision = *call.decision;
  const cluster::Partition wanted =
      decision.term == cluster::kNoTerm ? first : WithoutTerm(call).value_or(first);
  LeaveTerm(call);
  call.reads.failure.reset();
  const bool is_plain = call.ordering != Ordering::kLinearizable;
  if (!is_plain && !MayDecideHere(call)) {
    const bool is_lost = node_.ring().former_home() == nullptr &&
                         !std::holds_alternative<ForPeer>(call.result.origin);
    return GoOnUndecided(call, is_lost ? kNoHome : kHomeMoves);
  }
  if (!ReachesMajority(call) || (is_plain && node_.is_full()))
    return GoOnUndecided(call, kNoMajority);
  // A decision is refused if this node does not own its first key, or if its keys are of several
  // teams. That happens if the gateway's view of the owners differs from this node's.
  const auto is_of_team = [&](size_t key) {
    return node_.ring().teams().AreOfOne(call.PartitionOf(key), first);
  };
  const bool spans_teams =
      !is_plain &&
      !std::ranges::all_of(std::views::iota(size_t{1}, call.request.keys.size()), is_of_team);
  if (!is_plain && (!store_.Owns(first) || spans_teams)) return call.Fail(ErrorReply(kNoDecider));
  decision.term = node_.teams().Enter(wanted, call.id, decision.until_us, now);
  return decision.term == cluster::kNoTerm ? CallStage::kAwaitsTerm : CallStage::kHasTerm;
}

CallStage TermPhase::OnAdmitted(CoordinatedCall& call, cluster::Term term) {
  storage::Check(call.stage == CallStage::kAwaitsTerm, "a term is given to a call that waits");
  call.decision->term = term;
  return term == cluster::kNoTerm ? GoOnUndecided(call, kNoDecider) : CallStage::kHasTerm;
}

CallStage TermPhase::OnHasTerm(CoordinatedCall& call, cluster::Time now) {
  if (!HoldsTerm(call))
    return now.monotonic_us < call.decision->until_us ? CallStage::kAskForTerm
                                                      : GoOnUndecided(call, kNoDecider);
  if (parts_.quiet.HoldsDecisions(now)) return parts_.quiet.Hold(call);
  for (size_t key = 0; key < call.request.keys.size(); ++key) {
    if (!IsLogged(call, key) || !parts_.freshness.NeedsNoRead(call, key)) return CallStage::kRead;
  }
  if (parts_.queue.MustWaitForWork(call)) return CallStage::kParked;
  call.decision->has_read = false;
  return IsBlock(*call.command) ? CallStage::kBlockIsReady : CallStage::kRun;
}

void TermPhase::LeaveTerm(CoordinatedCall& call) {
  if (!call.decision || call.decision->term == cluster::kNoTerm) return;
  node_.teams().Leave(call.PartitionOf(0), std::exchange(call.decision->term, cluster::kNoTerm));
}

// Handles a call that cannot have a term. A plain write starts again without a term, since it must
// never depend on a majority. A decision fails with `failure`, unless `dyn-undecided` is set.
CallStage TermPhase::GoOnUndecided(CoordinatedCall& call, const Failure& failure) {
  // Without a term, two nodes could give different verdicts on a block, or both apply an intent.
  const bool recovers = call.step != nullptr && call.step->branch.number == 0;
  if (call.ordering == Ordering::kLinearizable && (!config_.dyn_undecided || recovers))
    return call.Fail(ErrorReply(failure));
  ++parts_.counts.undecided_writes;
  LeaveTerm(call);
  call.decision.reset();
  call.ordering = Ordering::kMerges;
  call.reads.failure.reset();
  return CallStage::kStart;
}

// ---- whether the term still holds

bool TermPhase::IsLogged(const CoordinatedCall& call, size_t key) const {
  return call.decision &&
         (key == 0 || node_.ring().teams().AreOfOne(call.PartitionOf(key), call.PartitionOf(0)));
}

bool TermPhase::IsOpenBeside(const CoordinatedCall& call, const cluster::KeyRef& ref) const {
  if (!store_.open_keys().Has(ref)) return false;
  return !call.decision || node_.teams().IsOpenElsewhere(ref, call.PartitionOf(0));
}

std::optional<cluster::Partition> TermPhase::WithoutTerm(const CoordinatedCall& call) const {
  for (size_t key = 0; call.decision && key < call.request.keys.size(); ++key) {
    const cluster::Partition partition = call.PartitionOf(key);
    if (node_.ring().teams().AreOfOne(partition, call.PartitionOf(0)) &&
        !node_.teams().Holds(partition, call.decision->term))
      return partition;
  }
  return std::nullopt;
}

bool TermPhase::ReachesMajority(const CoordinatedCall& call) const {
  return node_.teams().ReachesMajority(call.PartitionOf(0),
                                       call.ordering != Ordering::kLinearizable);
}

std::optional<CallStage> TermPhase::CheckMajority(CoordinatedCall& call) {
  if (!HoldsTerm(call)) return CallStage::kAskForTerm;
  const std::optional<cluster::ReadOutcome>& failure = call.reads.failure;
  const bool is_clients_level =
      failure && call.access == Access::kUpdate &&
      std::cmp_greater(failure->needed, cluster::MajorityOf(call.options.levels.n));
  if (!failure || is_clients_level) return std::nullopt;
  return GoOnUndecided(call, kNoDecider);
}

std::optional<CallStage> TermPhase::CheckBeforeRun(CoordinatedCall& call, cluster::Time now) {
  const auto is_open = [&](const cluster::KeyRef& ref) { return IsOpenBeside(call, ref); };
  if (!store_.open_keys().empty() && std::ranges::any_of(call.request.keys, is_open))
    return BeginDecision(call, now) ? CallStage::kAskForTerm
                                    : parts_.quiet.Await(call, CallStage::kStart);
  if (!call.decision) return std::nullopt;
  if (const auto next = CheckMajority(call)) return next;
  const bool is_plain = call.ordering != Ordering::kLinearizable;
  const bool is_busy = IsPausedBlockInTheWay(call);
  if (!is_plain && (is_busy || MayBeHeldStill(call, now))) return call.Fail(ErrorReply(kNoDecider));
  if (is_busy || !ReachesMajority(call)) return GoOnUndecided(call, kNoMajority);
  ++parts_.counts.decisions;
  return std::nullopt;
}

// Whether a paused script of the same team keeps the call from running. That script has read its
// keys and is going to write them, and it may use any key of its team.
bool TermPhase::IsPausedBlockInTheWay(const CoordinatedCall& call) const {
  if (parts_.calls.running_block() == nullptr || IsBlock(*call.command)) return false;
  const CoordinatedCall& paused = *parts_.calls.running_block();
  return paused.decision &&
         node_.ring().teams().AreOfOne(paused.PartitionOf(0), call.PartitionOf(0));
}

bool TermPhase::MayBeHeldStill(const CoordinatedCall& call, cluster::Time now) {
  for (size_t key = 0; key < call.request.keys.size(); ++key) {
    if (IsLogged(call, key) && MayBeHeldStill(call.request.keys[key], call.decision->term, now))
      return true;
  }
  return false;
}

// Whether the key may be a lock that is still held. That is so if a decision of another term has
// written the key, and the key has expired so recently by this node's clock that it may not have
// expired by the clock of that term's coordinator.
bool TermPhase::MayBeHeldStill(const cluster::KeyRef& ref, cluster::Term term, cluster::Time now) {
  const auto may_live = [&](const cluster::Version& version) {
    return version.is_decided() && cluster::TermOf(version.value_dot.number) != term &&
           cluster::IsExpired(version.expire_at, now.unix_ms) &&
           !cluster::IsExpired(version.expire_at, now.unix_ms - cluster::HybridClock::kMaxOffsetMs);
  };
  if (!store_.MayExpire(ref)) return false;
  const auto* const record = store_.LoadIfDecided(ref, cluster::PartitionOfKey(ref.key), loaded_);
  return record != nullptr && std::ranges::any_of(record->versions, may_live);
}

cluster::Decision TermPhase::DrawDecision(const CoordinatedCall& call, size_t key) {
  // Only the home region gives numbers to decisions. A number from another region would end the
  // term of the home's coordinator, and would make that coordinator's decisions look older.
  if (!IsLogged(call, key) || !node_.ring().is_home()) return {};
  const cluster::Partition partition = call.PartitionOf(key);
  return {partition, store_.promises().Draw(partition, call.decision->term)};
}

// ---- keys that a block has not declared

bool TermPhase::MayUse(const CoordinatedCall& call, const cluster::KeyRef& ref, cluster::Time now) {
  if (IsOpenBeside(call, ref)) return false;
  if (call.ordering != Ordering::kLinearizable || store_.is_alone())
    return parts_.freshness.MayUseUnread(call, ref);
  const cluster::Partition partition = cluster::PartitionOfKey(ref.key);
  return call.decision && node_.ring().teams().AreOfOne(partition, call.PartitionOf(0)) &&
         node_.teams().Holds(partition, call.decision->term) &&
         parts_.freshness.MayUseUnread(call, ref) && !MayBeHeldStill(ref, call.decision->term, now);
}

bool TermPhase::MayUseAll(const CoordinatedCall& call) {
  if (store_.is_alone()) return true;
  const auto is_current = [&](cluster::Partition partition) {
    return node_.teams().Holds(partition, call.decision->term) &&
           node_.teams().IsCurrent(partition, {.n = call.options.levels.n, .r = 1});
  };
  return call.decision && node_.routing().IsOneTeam() &&
         std::ranges::all_of(
             std::views::iota(cluster::Partition{0}, cluster::Partition{cluster::kPartitions}),
             is_current);
}

}  // namespace cartwheel::server
