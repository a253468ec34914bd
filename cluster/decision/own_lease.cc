#include "cluster/decision/own_lease.h"

#include <algorithm>

#include "storage/mutation.h"

namespace cartwheel::cluster {
namespace {

// Less than a third of a lease, which so lasts even if two questions in a row do not renew it.
constexpr int64_t kAskForLeaseEveryUs = 80'000;
constexpr int64_t kLeaseIsWantedForUs = 1'000'000;  // after the last read

}  // namespace

bool OwnLease::Want(int64_t now_us) {
  if (std::exchange(read_us_, std::max<int64_t>(now_us, 1)) != 0) return false;
  wanted_us_ = now_us;
  ask_us_ = pause_us_ = 0;
  return true;
}

bool OwnLease::Lasts(int64_t now_us) const {
  if (IsPlanted(Mutation::kReadsClockEarly)) now_us = std::min(now_us, ask_us_);
  return now_us < until_us_ || (until_us_ != 0 && IsPlanted(Mutation::kReadsAloneForEver));
}

bool OwnLease::IsConfirmedSince(int64_t since_us) const {
  return until_us_ >= since_us + kLeaseUs;
}

bool OwnLease::AskAgain(int64_t since_us) {
  if (std::exchange(asked_again_for_us_, std::max(asked_again_for_us_, since_us)) >= since_us ||
      (!rounds_.empty() && rounds_.back().asked_us >= since_us))
    return false;
  ask_us_ = std::min(ask_us_, std::max(since_us, ended_us_ + 1));
  return true;
}

void OwnLease::Unsettle(Partition partition) {
  settled_.reset(partition);
  for (Round& round : rounds_)
    std::erase_if(round.words.partitions,
                  [partition](const auto& each) { return each.partition == partition; });
}

uint64_t OwnLease::End(int64_t now_us) {
  until_us_ = 0;
  if (!IsPlanted(Mutation::kKeepsRevokedGrants)) rounds_.clear();
  ask_us_ = std::max(ask_us_, now_us + 1);
  ended_us_ = now_us;
  return static_cast<uint64_t>(now_us);
}

void OwnLease::Forget() {
  until_us_ = pause_us_ = lacks_since_us_ = 0;
  ask_us_ -= kAskForLeaseEveryUs - context_.options.retry_us / 10;
  rounds_.clear();
  settled_.reset();
}

int64_t OwnLease::Advance(const Owner& owner, int64_t now_us) {
  const TeamLog& log = owner.log;
  if (term_ != log.state().promised || rewrites_ != log.rewrites()) Forget();
  term_ = log.state().promised;
  rewrites_ = log.rewrites();
  if (context_.peers.status().own_phase() == PeerPhase::kStops) GiveUpForGood(owner, now_us);
  if (read_us_ == 0 || has_given_up_) return INT64_MAX;
  settled_ &= owner.serving;
  std::erase_if(rounds_, [&](Round& round) {
    const bool has_holder =
        log.coordinates() || (round.holder != kNoNode && log.state().applied >= round.end);
    if (!has_holder || round.grants < log.majority()) return now_us >= round.asked_us + kLeaseUs;
    const int64_t from_us = IsPlanted(Mutation::kAgesFromAnswer) ? now_us : round.asked_us;
    until_us_ = std::max(until_us_, from_us + kLeaseUs);
    Settle(round, owner, now_us);
    return true;
  });
  if (now_us >= ask_us_) Ask(owner, now_us);
  if (read_us_ == 0) return INT64_MAX;
  if (rounds_.empty() || rounds_.back().awaited.empty()) return ask_us_;
  for (const NodeId node : rounds_.back().awaited)
    context_.peers.Probe(node, rounds_.back().asked_us, now_us);
  return std::min(ask_us_, now_us + context_.peers.probe_step_us());
}

// After a new term the first questions come early and are refused, so the pause begins short.
void OwnLease::Ask(const Owner& owner, int64_t now_us) {
  if (now_us >= read_us_ + kLeaseIsWantedForUs) {
    read_us_ = 0;
    return rounds_.clear();
  }
  const LogState& state = owner.log.state();
  const PartitionSet unsettled =
      owner.log.coordinates() ? PartitionSet() : owner.serving & ~settled_;
  pause_us_ = std::clamp(2 * pause_us_, context_.options.retry_us, kAskForLeaseEveryUs);
  ask_us_ = now_us + (Lasts(now_us) && unsettled.none() ? kAskForLeaseEveryUs : pause_us_);
  if (term_ == kNoTerm || state.log.term != term_ || state.has_lost_data || !context_.is_exact())
    return;
  rounds_.push_back({.asked_us = now_us, .awaited = owner.linked});
  const TeamWord question = AskLease{term_, static_cast<uint64_t>(now_us), ListOf(unsettled)};
  for (const NodeId node : owner.linked) context_.Send(node, team_, question);
}

PartitionSet OwnLease::On(NodeId from, LeaseGrant grant) {
  PartitionSet ahead;
  const auto round =
      std::ranges::find(rounds_, static_cast<int64_t>(grant.round), &Round::asked_us);
  if (round == rounds_.end()) return ahead;
  const auto awaited = std::ranges::find(round->awaited, from);
  if (awaited == round->awaited.end()) return ahead;
  round->awaited.erase(awaited);
  round->grants += grant.is_granted ? 1 : 0;
  if (!grant.is_granted || !grant.is_of_holder) return ahead;
  round->holder = from;
  round->end = grant.end;
  round->words = std::move(grant.words);
  std::erase_if(round->words.partitions, [&](const auto& each) {
    if (!context_.store.IsComplete(each.partition)) return true;
    const ReceivedDots own = context_.store.records().vnodes().ReceivedWithTurn(each.partition);
    ahead[each.partition] = !each.told.received.Includes(own);
    return static_cast<bool>(ahead[each.partition]);
  });
  return ahead;
}

// Hints usually bring the missing dots, and cost less than a comparison.
void OwnLease::Settle(Round& round, const Owner& owner, int64_t now_us) {
  constexpr int64_t kOnTheirWayUs = 500'000;
  RepairSchedule& schedule = context_.anti_entropy.schedule();
  const bool compares = lacks_since_us_ != 0 && now_us >= lacks_since_us_ + kOnTheirWayUs &&
                        schedule.is_on() && !context_.standings.IsBehind(context_.self);
  bool lacks_any = false;
  for (const auto& [partition, epoch, word] : round.words.partitions) {
    if (!owner.serving[partition] || settled_[partition]) continue;
    if (context_.store.records().vnodes().ReceivedWithTurn(partition).Includes(word.received) ||
        IsPlanted(Mutation::kReadsWithoutNews)) {
      settled_.set(partition);
      context_.leases.last_entry[partition] = owner.log.state().applied;
      continue;
    }
    lacks_any = true;
    if (compares) schedule.CatchUp(partition, round.holder, word, now_us);
  }
  if (!lacks_any || lacks_since_us_ == 0) lacks_since_us_ = lacks_any ? now_us : 0;
}

// A node that stops in order tells all owners, so that no entry waits for its lease afterwards.
void OwnLease::GiveUpForGood(const Owner& owner, int64_t now_us) {
  if (std::exchange(has_given_up_, true)) return;
  const uint64_t round = End(now_us);
  if (term_ == kNoTerm || !context_.is_exact()) return;
  for (const NodeId node : owner.linked) context_.Send(node, team_, LeaseEnded{term_, round});
}

}  // namespace cartwheel::cluster
