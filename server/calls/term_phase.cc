#include "server/calls/term_phase.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "server/execute/block.h"
#include "storage/mutation.h"

namespace cartwheel::server {

// ---- getting the terms

bool TermPhase::BeginDecision(CoordinatedCall& call, cluster::Time now) {
  if (call.decision || call.ordering < Ordering::kLikeKey || call.request.keys.empty())
    return false;
  const auto is_decided = [this](const cluster::KeyRef& ref) {
    return store_.IsDecided(ref, cluster::PartitionOfKey(ref.key));
  };
  const std::span<const cluster::KeyRef> keys = call.request.keys;
  const bool looks_at_all = keys.size() > 1 && node_.routing().HasOneCoordinator();
  if (call.ordering != Ordering::kLinearizable &&
      std::ranges::none_of(looks_at_all ? keys : keys.first(1), is_decided))
    return false;
  if (store_.is_alone() || !node_.in_cluster()) return false;
  call.decision = CallTerms{.until_us = EndOfWait(now)};
  return true;
}

// The read may take half of the deadline. This leaves time to go on without a term after both.
int64_t TermPhase::EndOfWait(cluster::Time now) const {
  return now.monotonic_us + config_.dyn_deadline * 1000 * 2 / 5;
}

bool TermPhase::MayDecideHere(const CoordinatedCall& call) const {
  return node_.ring().is_home() || call.options.levels.decides_locally ||
         IsPlanted(Mutation::kDecidesOutsideHome);
}

CallStage TermPhase::AskForTerms(CoordinatedCall& call, cluster::Time now) {
  LeaveTerms(call);
  call.reads.failure.reset();
  CallTerms& decision = *call.decision;
  decision.agreed.clear();
  const cluster::Partition first = call.PartitionOf(0);
  decision.terms.emplace(first, cluster::kNoTerm);
  // A gateway may count on one coordinator though this node does not.
  const bool may_be_of_one = !node_.ring().owners_of_all().empty() &&
                             (IsBlock(*call.command) || call.command->HasFlag(kBlocking));
  if (call.request.keys.size() > 1 && (may_be_of_one || node_.routing().HasOneCoordinator())) {
    for (const cluster::KeyRef& ref : call.request.keys) {
      const cluster::Partition partition = cluster::PartitionOfKey(ref.key);
      if (store_.Owns(partition)) decision.terms.emplace(partition, cluster::kNoTerm);
    }
  }
  const bool is_plain = call.ordering != Ordering::kLinearizable;
  if (!is_plain && !MayDecideHere(call)) {
    const bool is_lost = node_.ring().former_home() == nullptr &&
                         !std::holds_alternative<ForPeer>(call.result.origin);
    return GoOnUndecided(call, is_lost ? kNoHome : kHomeMoves);
  }
  if (!ReachesMajorities(call) || (is_plain && node_.is_full()))
    return GoOnUndecided(call, kNoMajority);
  // The gateway knows other owners than this node does.
  if (!is_plain && !store_.Owns(first)) return call.Fail(ErrorReply(kNoDecider));
  for (auto& [partition, term] : decision.terms) {
    term = node_.deciders().Enter(partition, call.id, decision.until_us, now);
    if (term == cluster::kNoTerm) ++decision.awaited_terms;
  }
  return decision.awaited_terms == 0 ? CallStage::kHasTerms : CallStage::kAwaitsTerms;
}

std::optional<CallStage> TermPhase::OnAdmitted(CoordinatedCall& call, cluster::Partition partition,
                                               cluster::Term term) {
  storage::Check(call.stage == CallStage::kAwaitsTerms, "a term is given to a call that waits");
  CallTerms& decision = *call.decision;
  decision.terms.at(partition) = term;
  if (--decision.awaited_terms > 0) return std::nullopt;
  const bool has_all = std::ranges::all_of(
      decision.terms, [](const auto& each) { return each.second != cluster::kNoTerm; });
  return has_all ? CallStage::kHasTerms : GoOnUndecided(call, kNoDecider);
}

// A decision that does not read learns afterwards whether its terms still hold, by one copy for
// each partition. With many partitions a read is cheaper.
CallStage TermPhase::OnHasTerms(CoordinatedCall& call, cluster::Time now) {
  constexpr size_t kMostProbes = 8;
  bool runs = call.access != Access::kRead && call.decision->terms.size() <= kMostProbes &&
              node_.writes().MayDecideUnread(now);
  for (size_t key = 0; runs && key < call.request.keys.size(); ++key)
    runs = parts_.freshness.NeedsNoRead(call, key, now);
  if (!runs) return CallStage::kRead;
  if (parts_.queue.MustWaitForWork(call)) return CallStage::kParked;
  call.decision->has_read = false;
  return IsBlock(*call.command) ? CallStage::kBlockIsReady : CallStage::kRun;
}

void TermPhase::LeaveTerms(CoordinatedCall& call) {
  for (const auto& [partition, term] : call.decision->terms) {
    if (term != cluster::kNoTerm) node_.deciders().Leave(partition);
  }
  call.decision->terms.clear();
}

// Plain writes never depend on a majority.
CallStage TermPhase::GoOnUndecided(CoordinatedCall& call, const Failure& failure) {
  if (call.ordering == Ordering::kLinearizable && !config_.dyn_undecided)
    return call.Fail(ErrorReply(failure));
  ++parts_.counts.undecided_writes;
  LeaveTerms(call);
  call.decision.reset();
  call.ordering = Ordering::kMerges;
  call.reads.failure.reset();
  return CallStage::kStart;
}

// ---- whether the terms still hold

std::optional<CallStage> TermPhase::CheckMajority(CoordinatedCall& call) {
  if (!HoldsTerms(*call.decision)) return CallStage::kAskForTerms;
  const std::optional<cluster::ReadOutcome>& failure = call.reads.failure;
  const bool is_clients_level =
      failure && call.access == Access::kUpdate &&
      std::cmp_greater(failure->needed, cluster::MajorityOf(call.options.levels.n));
  if (!failure || is_clients_level) return std::nullopt;
  return GoOnUndecided(call, kNoDecider);
}

std::optional<CallStage> TermPhase::CheckBeforeRun(CoordinatedCall& call, cluster::Time now) {
  if (!call.decision) return std::nullopt;
  const auto is_overdue = [this](const auto& each) {
    return store_.doubts().IsOverdue(each.first);
  };
  if (std::ranges::any_of(call.decision->terms, is_overdue)) return CallStage::kAskForTerms;
  if (const auto next = CheckMajority(call)) return next;
  const bool is_plain = call.ordering != Ordering::kLinearizable;
  const bool is_busy = IsPausedBlockInTheWay(call);
  if (!is_plain && (is_busy || MayBeHeldStill(call, now))) return call.Fail(ErrorReply(kNoDecider));
  if (is_busy || !ReachesMajorities(call)) return GoOnUndecided(call, kNoMajority);
  ++parts_.counts.decisions;
  return std::nullopt;
}

bool TermPhase::HoldsTerms(const CallTerms& decision) {
  return std::ranges::all_of(decision.terms, [this](const auto& each) {
    return node_.deciders().Holds(each.first, each.second);
  });
}

bool TermPhase::ReachesMajorities(const CoordinatedCall& call) const {
  return std::ranges::all_of(call.decision->terms, [&](const auto& each) {
    return node_.deciders().ReachesMajority(each.first, call.ordering != Ordering::kLinearizable);
  });
}

// A paused script has read its keys, and is going to write them. With one coordinator these may be
// in any partition.
bool TermPhase::IsPausedBlockInTheWay(const CoordinatedCall& call) const {
  if (parts_.calls.running_block() == nullptr || IsBlock(*call.command)) return false;
  const CoordinatedCall& paused = *parts_.calls.running_block();
  if (paused.ordering == Ordering::kLinearizable && node_.routing().HasOneCoordinator())
    return true;
  return paused.decision && std::ranges::any_of(call.decision->terms, [&](const auto& each) {
           return paused.decision->terms.contains(each.first);
         });
}

bool TermPhase::MayBeHeldStill(const CoordinatedCall& call, cluster::Time now) {
  for (size_t key = 0; key < call.request.keys.size(); ++key) {
    const cluster::Term term = call.TermOf(key);
    if (term != cluster::kNoTerm && MayBeHeldStill(call.request.keys[key], term, now)) return true;
  }
  return false;
}

// Whether a lock has expired by this clock, but perhaps not by that of the decider that gave it.
bool TermPhase::MayBeHeldStill(const cluster::KeyRef& ref, cluster::Term term, cluster::Time now) {
  const auto is_in_doubt = [&](const cluster::Version& version) {
    return version.is_decided() && !cluster::IsMadeIn(term, version.value_dot.number) &&
           cluster::IsExpired(version.expire_at, now.unix_ms) &&
           !cluster::IsExpired(version.expire_at, now.unix_ms - cluster::HybridClock::kMaxOffsetMs);
  };
  const auto* const record = store_.LoadIfDecided(ref, cluster::PartitionOfKey(ref.key), loaded_);
  return record != nullptr && std::ranges::any_of(record->versions, is_in_doubt);
}

cluster::Decision TermPhase::DrawDecision(const CoordinatedCall& call, size_t key) {
  // A number from outside the home would depose the home's decider, and outdate its decisions.
  if (call.TermOf(key) == cluster::kNoTerm || !node_.ring().is_home()) return {};
  const cluster::Partition partition = call.PartitionOf(key);
  return {partition, store_.promises().Draw(partition)};
}

// ---- keys that a block has not declared

bool TermPhase::MayUse(const CoordinatedCall& call, const cluster::KeyRef& ref, cluster::Time now) {
  if (call.ordering != Ordering::kLinearizable || store_.is_alone())
    return parts_.freshness.MayUseUnread(call, ref, now);
  const cluster::Partition partition = cluster::PartitionOfKey(ref.key);
  if (call.request.keys.empty() || call.PartitionOf(0) != partition)
    node_.PrepareAllPartitions(now);
  // A decision has to read one key from a majority. With R=1 no lease stands for the other reads.
  if (call.request.keys.empty() || call.options.levels.r == 1 || !MayDecideHere(call) ||
      !parts_.freshness.MayUseUnread(call, ref, now))
    return false;
  const cluster::Term term = node_.deciders().CaughtUpTerm(partition, now);
  return term != cluster::kNoTerm && node_.deciders().ReachesMajority(partition, false) &&
         !store_.doubts().IsOverdue(partition) && !MayBeHeldStill(ref, term, now);
}

bool TermPhase::JoinTerms(CoordinatedCall& call, std::span<const StoredKey> keys) {
  const auto joins = [&](const StoredKey& key) {
    const cluster::Partition partition = cluster::PartitionOfKey(key.second);
    if (!call.decision) call.decision = CallTerms{};
    cluster::Term& term = call.decision->terms[partition];
    if (term == cluster::kNoTerm) term = node_.deciders().Join(partition);
    return term != cluster::kNoTerm;
  };
  const bool needs_terms = call.ordering == Ordering::kLinearizable && !store_.is_alone();
  if (needs_terms && !std::ranges::all_of(keys, joins)) return false;
  return !call.decision || HoldsTerms(*call.decision);
}

}  // namespace cartwheel::server
