#include "server/calls/term_phase.h"

#include <algorithm>
#include <ranges>
#include <utility>
#include <variant>

#include "server/execute/block.h"
#include "storage/check.h"
#include "storage/mutation.h"

namespace cartwheel::server {

namespace {

// How often a waiting call looks at its way, and how long it pauses after a relay or read has
// failed.
constexpr int64_t kAskAgainAfterUs = 2'000;

// Whether the node that has forwarded the call finds it another way at once. A plain write that
// comes straight from its gateway waits here instead, with the calls of its line behind it.
bool MayBeRefused(const CoordinatedCall& call) {
  return !call.options.is_at_gateway && (call.options.is_relayed || !IsPlainWrite(call.ordering));
}

}  // namespace

// ---- getting the term

bool TermPhase::IsOfOneTeam(const CoordinatedCall& call) const {
  return std::ranges::all_of(
      std::views::iota(size_t{1}, call.request.keys.size()), [&](size_t key) {
        return node_.ring().teams().AreOfOne(call.PartitionOf(key), call.PartitionOf(0));
      });
}

// A sloppy write of a decided string could undo a lock.
bool TermPhase::NeedsTerm(const CoordinatedCall& call) {
  if (call.request.keys.empty() || call.ordering == Ordering::kMerges || store_.is_alone() ||
      !node_.in_cluster())
    return false;
  if (call.ordering == Ordering::kLinearizable) return true;
  if (call.ordering == Ordering::kNone)
    return call.options.is_exact && !call.options.levels.reads_any_owner() && IsOfOneTeam(call);
  const auto is_decided = [&](size_t key) {
    return node_.ring().teams().AreOfOne(call.PartitionOf(key), call.PartitionOf(0)) &&
           store_.IsDecided(call.request.keys[key], call.PartitionOf(key));
  };
  return call.options.is_exact ||
         (call.ordering >= Ordering::kLikeKey &&
          std::ranges::any_of(std::views::iota(size_t{0}, call.request.keys.size()), is_decided));
}

bool TermPhase::BeginWait(CoordinatedCall& call, cluster::Time now) {
  if (call.under_term || !NeedsTerm(call)) return false;
  call.under_term = CallTerm{.until_us = EndOfWait(call, now)};
  return true;
}

bool TermPhase::IsSplitByTeam(const CoordinatedCall& call) const {
  return call.only_reads() && call.command->gather != Gather::kNever && call.options.is_exact &&
         !call.options.levels.reads_any_owner() && !IsOfOneTeam(call);
}

// The gateway of a decision tries again, so one attempt gets only a part of `dyn-deadline`.
int64_t TermPhase::EndOfWait(const CoordinatedCall& call, cluster::Time now) const {
  const int64_t deadline_us = config_.dyn_deadline * 1000;
  return now.monotonic_us +
         (call.ordering == Ordering::kLinearizable ? deadline_us * 2 / 5 : deadline_us);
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

Concurrency TermPhase::ConcurrencyOf(const CoordinatedCall& call) const {
  if (store_.is_alone()) return Concurrency::kNone;
  if (!call.under_term || call.request.keys.empty() || !node_.ring().is_home() ||
      call.options.levels.decides_locally || !IsOfOneTeam(call))
    return Concurrency::kAny;
  const bool has_rivals = node_.regions().RivalsOf(call.PartitionOf(0), call.options.levels.w) !=
                          cluster::Rivals::kNone;
  return has_rivals ? Concurrency::kMerging : Concurrency::kNone;
}

CallStage TermPhase::AskForTerm(CoordinatedCall& call, cluster::Time now) {
  storage::Check(call.under_term.has_value(), "the call has begun to wait for a term");
  const cluster::Partition first = call.PartitionOf(0);
  CallTerm& wait = *call.under_term;
  const cluster::Partition wanted =
      wait.term == cluster::kNoTerm ? first : WithoutTerm(call).value_or(first);
  LeaveTerm(call);
  call.reads.failure.reset();
  const cluster::Term follows_in = call.options.follows_in;
  if (follows_in != cluster::kNoTerm && !node_.teams().Holds(first, follows_in))
    return call.Fail(ErrorReply(kOvertakes));
  const bool is_decision = call.ordering == Ordering::kLinearizable;
  if (call.ordering >= Ordering::kInHome && !MayDecideHere(call)) return OutsideHome(call, now);
  if ((is_decision || call.options.is_exact) && !IsOfOneTeam(call))
    return call.Fail(ErrorReply(kNoDecider));
  if (!node_.in_cluster()) return call.Fail(kTakenOut);
  const bool pauses = call.refused_us != 0 && now.monotonic_us < call.refused_us + kAskAgainAfterUs;
  if (pauses || (!waiting_.empty() && !asks_again_)) return Wait(call, now);
  const cluster::WaysToMajority& ways = node_.ways(now);
  const cluster::Way way = ways.To(first, now.monotonic_us);
  if (!way.exists || (way.lacks_room && !is_decision)) return WithoutMajority(call, way, now);
  if (!is_decision && IsPausedBlockInTheWay(call)) {
    wait.until_us = EndOfWait(call, now);
    return Wait(call, now);
  }
  wait.term = node_.teams().Enter(wanted);
  if (wait.term != cluster::kNoTerm) return CallStage::kHasTerm;
  const cluster::NodeId coordinator = node_.routing().CoordinatorOf(call.request.keys[0]);
  const cluster::NodeId next = way.via == cluster::kNoNode ? coordinator : way.via;
  // The gateways of release 0.4 choose the node that takes over. After a detour
  // (ways_to_majority.h), the owner that hears both candidates has chosen this one.
  const bool takes_over = !node_.peers().version().AllSpeak(cluster::kExactProtocol) ||
                          next == node_.self() ||
                          (coordinator == node_.self() && call.options.is_relayed &&
                           ways.IsDirectAt(node_.self(), first));
  if (!takes_over) return TowardsHolder(call, next, now);
  if (!store_.Owns(first) && !IsPlainWrite(call.ordering)) return call.Fail(ErrorReply(kNoDecider));
  node_.teams().AwaitTerm(wanted, now);
  return Wait(call, now);
}

CallStage TermPhase::TowardsHolder(CoordinatedCall& call, cluster::NodeId next, cluster::Time now) {
  storage::Check(next != cluster::kNoNode && next != node_.self(), "a call is relayed to a peer");
  if (IsPlanted(Mutation::kWritesAtAnyOwner) && IsPlainWrite(call.ordering)) {
    call.under_term.reset();
    call.ordering = Ordering::kMerges;
    return CallStage::kStart;
  }
  if (call.sliced != nullptr) return call.Fail(ErrorReply(kSlicesGivenUp));
  if (call.options.follows_in != cluster::kNoTerm) return call.Fail(ErrorReply(kOvertakes));
  if (call.options.relays == cluster::Forward::kMostRelays)
    return call.Fail(ErrorReply(kNoDecider));
  if (node_.peers().health().IsDoubted(next) || now.monotonic_us >= call.options.until_us)
    return Wait(call, now);
  call.options.is_exact = true;
  call.relay_to = next;
  return CallStage::kIsRelayed;
}

// The gateway keeps a decision, and finds the home again. Another call waits for that here.
CallStage TermPhase::OutsideHome(CoordinatedCall& call, cluster::Time now) {
  const cluster::NodeId home =
      node_.routing().CoordinatorOf(call.request.keys[0], call.options.levels);
  const bool is_lost = node_.ring().former_home() == nullptr && call.options.is_at_gateway &&
                       !node_.peers().latency().IsFar(home);
  if (is_lost || config_.dyn_undecided) {
    return BecomeSloppy(
        call, kNoHome,
        is_lost ? parts_.counts.sloppy_without_majority : parts_.counts.sloppy_by_wish);
  }
  if (call.ordering == Ordering::kLinearizable) return call.Fail(ErrorReply(kHomeMoves));
  const bool is_far = node_.peers().latency().IsFar(home) && node_.ring().former_home() == nullptr;
  return is_far ? TowardsHolder(call, home, now) : Wait(call, now);
}

CallStage TermPhase::ReadInHome(CoordinatedCall& call) {
  storage::Check(call.only_reads() && !node_.ring().is_home(), "it is a read in another region");
  call.relay_to = node_.routing().CoordinatorOf(call.request.keys[0], call.options.levels);
  if (!node_.peers().latency().IsFar(call.relay_to)) return call.Fail(kLacksEntries);
  if (call.options.relays == cluster::Forward::kMostRelays)
    return call.Fail(ErrorReply(kNoDecider));
  return CallStage::kIsRelayed;
}

CallStage TermPhase::WithoutMajority(CoordinatedCall& call, const cluster::Way& way,
                                     cluster::Time now) {
  if (call.sliced != nullptr) return call.Fail(ErrorReply(kSlicesGivenUp));
  CallCounts& counts = parts_.counts;
  if (!call.options.is_exact)
    return BecomeSloppy(call, kNoMajority, counts.sloppy_without_majority);
  if (MayBeRefused(call)) return call.Fail(ErrorReply(kNoDecider));
  if (!call.options.is_at_gateway)
    return way.is_cut_off ? call.Fail(ErrorReply(kNoDecider)) : Wait(call, now);
  if (way.is_cut_off) return BecomeSloppy(call, kNoMajority, counts.sloppy_without_majority);
  const bool wishes = config_.dyn_undecided ||
                      (call.options.levels.writes_any_node() && call.ordering != Ordering::kNone &&
                       call.ordering < Ordering::kInHome);
  return wishes ? BecomeSloppy(call, kNoMajority, counts.sloppy_by_wish) : Wait(call, now);
}

// Makes the call sloppy and counts that in `count`, or fails it with `refusal`. A call that is here
// although it is sloppy already is a decision, or writes a decided string.
CallStage TermPhase::BecomeSloppy(CoordinatedCall& call, const Failure& refusal, uint64_t& count) {
  const bool was_exact = call.options.is_exact;
  const bool needs_majority = !was_exact || call.ordering >= Ordering::kInHome;
  const cluster::Levels& levels = call.options.levels;
  const size_t majority = cluster::MajorityOf(node_.ring().OwnersOf(call.PartitionOf(0)).size());
  // Without a term, two nodes could give different verdicts on a block, or both apply an intent.
  const bool recovers = call.step != nullptr && call.step->branch.number == 0;
  if ((needs_majority && !config_.dyn_undecided) || recovers ||
      (levels.pr >= majority && levels.pw >= majority))
    return call.Fail(ErrorReply(refusal));
  call.under_term.reset();
  call.options.is_exact = false;
  if (was_exact) {
    ++count;
    if (&count == &parts_.counts.sloppy_without_majority && !call.only_reads())
      ++parts_.counts.writes_without_majority;
    const cluster::KeyRef& ref = call.request.keys[0];
    call.relay_to = call.ordering == Ordering::kNone ? node_.routing().NearestOwnerOf(ref)
                                                     : node_.routing().CoordinatorOf(ref);
    if (call.relay_to != node_.self() && call.options.is_at_gateway) return CallStage::kIsRelayed;
  }
  if (needs_majority) {
    ++parts_.counts.undecided_writes;
    call.ordering = Ordering::kMerges;
  }
  return CallStage::kStart;
}

CallStage TermPhase::Wait(CoordinatedCall& call, cluster::Time now) {
  storage::Check(call.under_term->term == cluster::kNoTerm,
                 "a call that waits delays no take-over");
  if (now.monotonic_us >= call.options.until_us) {
    ++parts_.counts.late_commands;
    return call.Fail(ErrorReply(kTooLate));
  }
  if (now.monotonic_us >= call.under_term->until_us) return call.Fail(ErrorReply(kNoDecider));
  waiting_.push_back(call.id);
  return CallStage::kAwaitsTerm;
}

bool TermPhase::AskAgain(const std::function<void(CallId)>& ask, cluster::Time now) {
  if (waiting_.empty()) return false;
  next_us_ = now.monotonic_us + kAskAgainAfterUs;
  const std::vector<CallId> asking = std::exchange(waiting_, {});
  asks_again_ = true;
  for (const CallId id : asking) ask(id);
  asks_again_ = false;
  return waiting_ != asking;
}

void TermPhase::Postpone(int64_t by_us) {
  for (const auto& [id, call] : parts_.calls.all()) {
    if (call->under_term) call->under_term->until_us += by_us;
  }
}

CallStage TermPhase::OnHasTerm(CoordinatedCall& call, cluster::Time now) {
  if (call.request.keys.size() > 1 && !HoldsTerm(call)) {
    node_.teams().AwaitTerm(*WithoutTerm(call), now);
    LeaveTerm(call);
    return Wait(call, now);
  }
  if (call.sliced != nullptr) return CallStage::kWriteSlice;
  if (!call.only_reads() && parts_.quiet.HoldsDecisions(now)) return parts_.quiet.Hold(call);
  for (size_t key = 0; key < call.request.keys.size(); ++key) {
    if (!IsLogged(call, key) || !parts_.freshness.NeedsNoRead(call, key)) return CallStage::kRead;
  }
  if (parts_.queue.MustWaitForWork(call)) return CallStage::kParked;
  call.under_term->has_read = false;
  return IsBlock(*call.command) ? CallStage::kBlockIsReady : CallStage::kRun;
}

void TermPhase::LeaveTerm(CoordinatedCall& call) {
  if (!call.under_term || call.under_term->term == cluster::kNoTerm) return;
  node_.teams().Leave(call.PartitionOf(0), std::exchange(call.under_term->term, cluster::kNoTerm));
}

// ---- whether the term still holds

bool TermPhase::IsLogged(const CoordinatedCall& call, size_t key) const {
  return call.under_term &&
         (key == 0 || node_.ring().teams().AreOfOne(call.PartitionOf(key), call.PartitionOf(0)));
}

bool TermPhase::IsOpenBeside(const CoordinatedCall& call, const cluster::KeyRef& ref) const {
  if (!store_.open_keys().Has(ref)) return false;
  return !call.under_term || node_.teams().IsOpenElsewhere(ref, call.PartitionOf(0));
}

std::optional<cluster::Partition> TermPhase::WithoutTerm(const CoordinatedCall& call) const {
  for (size_t key = 0; call.under_term && key < call.request.keys.size(); ++key) {
    const cluster::Partition partition = call.PartitionOf(key);
    if (node_.ring().teams().AreOfOne(partition, call.PartitionOf(0)) &&
        !node_.teams().Holds(partition, call.under_term->term))
      return partition;
  }
  return std::nullopt;
}

// A read of a majority fails before the gateway knows that it has none. So the call asks again.
std::optional<CallStage> TermPhase::CheckMajority(CoordinatedCall& call, cluster::Time now) {
  if (!HoldsTerm(call)) return CallStage::kAskForTerm;
  const std::optional<cluster::ReadOutcome>& failure = call.reads.failure;
  if (!failure || std::cmp_greater(failure->needed, cluster::MajorityOf(call.options.levels.n)) ||
      !IsOfOneTeam(call))
    return std::nullopt;
  LeaveTerm(call);
  call.refused_us = now.monotonic_us;
  return Wait(call, now);
}

std::optional<CallStage> TermPhase::CheckBeforeRun(CoordinatedCall& call, cluster::Time now) {
  const auto is_open = [&](const cluster::KeyRef& ref) { return IsOpenBeside(call, ref); };
  if (!store_.open_keys().empty() && std::ranges::any_of(call.request.keys, is_open))
    return parts_.quiet.Await(call, CallStage::kStart);
  if (!call.under_term) return std::nullopt;
  if (const auto next = CheckMajority(call, now)) return next;
  if (call.ordering != Ordering::kLinearizable)
    return IsPausedBlockInTheWay(call) ? std::optional(CallStage::kAskForTerm) : std::nullopt;
  if (IsPausedBlockInTheWay(call) || MayBeHeldStill(call, now))
    return call.Fail(ErrorReply(kNoDecider));
  ++parts_.counts.decisions;
  return std::nullopt;
}

// Whether a paused script of the same team keeps the call from running. That script has read its
// keys and is going to write them, and it may use any key of its team.
bool TermPhase::IsPausedBlockInTheWay(const CoordinatedCall& call) const {
  if (parts_.calls.running_block() == nullptr || IsBlock(*call.command) || call.only_reads())
    return false;
  const CoordinatedCall& paused = *parts_.calls.running_block();
  return paused.under_term &&
         node_.ring().teams().AreOfOne(paused.PartitionOf(0), call.PartitionOf(0));
}

bool TermPhase::MayBeHeldStill(const CoordinatedCall& call, cluster::Time now) {
  for (size_t key = 0; key < call.request.keys.size(); ++key) {
    if (IsLogged(call, key) && MayBeHeldStill(call.request.keys[key], call.under_term->term, now))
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
  if (call.ordering < Ordering::kLikeKey || !IsLogged(call, key) || !node_.ring().is_home())
    return {};
  const cluster::Partition partition = call.PartitionOf(key);
  if (call.ordering_of_client() != Ordering::kLinearizable &&
      !store_.IsDecided(call.request.keys[key], partition))
    return {};
  return {partition, store_.promises().Draw(partition, call.under_term->term)};
}

// ---- keys that a block has not declared

bool TermPhase::MayUse(const CoordinatedCall& call, const cluster::KeyRef& ref, cluster::Time now) {
  if (IsOpenBeside(call, ref)) return false;
  if (!call.under_term) {
    return (call.ordering != Ordering::kLinearizable || store_.is_alone()) &&
           parts_.freshness.MayUseUnread(call, ref, now);
  }
  const cluster::Partition partition = cluster::PartitionOfKey(ref.key);
  return node_.ring().teams().AreOfOne(partition, call.PartitionOf(0)) &&
         node_.teams().Holds(partition, call.under_term->term) &&
         parts_.freshness.MayUseUnread(call, ref, now) &&
         !MayBeHeldStill(ref, call.under_term->term, now);
}

bool TermPhase::MayUseAll(const CoordinatedCall& call) {
  if (store_.is_alone()) return true;
  const auto is_current = [&](cluster::Partition partition) {
    return node_.teams().Holds(partition, call.under_term->term) &&
           node_.teams().IsCurrent(partition, {.n = call.options.levels.n, .r = 1});
  };
  return call.under_term && node_.routing().IsOneTeam() &&
         std::ranges::all_of(
             std::views::iota(cluster::Partition{0}, cluster::Partition{cluster::kPartitions}),
             is_current);
}

}  // namespace cartwheel::server
