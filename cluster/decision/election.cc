#include "cluster/decision/election.h"

#include <algorithm>

#include "storage/check.h"

namespace cartwheel::cluster {

bool Election::MayBegin(bool is_awaited, int64_t now_us) const {
  return stage_ == Stage::kIdle && now_us >= awaited_from_us_ &&
         (is_awaited || now_us >= unawaited_from_us_);
}

// Two owners that cannot reach each other may both want to coordinate. The pause that is set here
// doubles with each attempt. It keeps them from deposing each other all the time while no decision
// waits for a term.
void Election::Begin(int64_t now_us) {
  constexpr int64_t kLongestPauseUs = 2 * kSecondUs;
  storage::Check(stage_ == Stage::kIdle, "an owner makes one attempt at a time");
  stage_ = Stage::kSounds;
  since_us_ = ask_us_ = now_us;
  ++round_;
  answers_.clear();
  if (now_us > unawaited_from_us_ + kLongestPauseUs) pause_us_ = 0;
  pause_us_ = std::clamp(2 * pause_us_, context_.options.retry_us, kLongestPauseUs);
  unawaited_from_us_ = now_us + pause_us_;
}

// The pause before the next attempt depends on this owner's position in the team. So two candidates
// that have refused each other do not try again at the same moment.
void Election::GiveUp(int64_t now_us) {
  if (std::exchange(stage_, Stage::kIdle) == Stage::kIdle) return;
  const int64_t place = std::ranges::find(team_, context_.self) - team_.begin();
  awaited_from_us_ = now_us + context_.options.retry_us * (2 + place) / 2;
}

void Election::Advance(const Candidate& candidate, Time now) {
  if (stage_ == Stage::kSounds) Sound(candidate, now);
  if (stage_ != Stage::kAsks) return;
  TeamLog& log = candidate.log;
  if (log.coordinates()) {
    stage_ = Stage::kIdle;
  } else if (!log.AwaitsPromise() || now.monotonic_us >= since_us_ + context_.options.timeout_us) {
    log.Resign();
    GiveUp(now.monotonic_us);
  }
}

void Election::Sound(const Candidate& candidate, Time now) {
  const int64_t now_us = now.monotonic_us;
  const auto is_open = [this](NodeId other) {
    return context_.peers.health().Answers(other) && !answers_.contains(other);
  };
  if (now_us >= ask_us_) {
    ask_us_ = now_us + 2 * context_.options.retry_us;
    for (const NodeId other : candidate.others) {
      if (!is_open(other)) continue;
      context_.Send(other, team_, Sounding{round_});
      context_.peers.Probe(other, since_us_, now_us);
    }
  }
  if (!MayWin(candidate)) {
    if (now_us >= since_us_ + context_.options.timeout_us ||
        std::ranges::none_of(candidate.others, is_open))
      GiveUp(now_us);
    return;
  }
  const auto is_awaited = [&](NodeId other) {
    return is_open(other) && IsAwaited(other, candidate.others, now_us);
  };
  if (std::ranges::any_of(candidate.others, is_awaited)) return;
  Term highest = candidate.own.highest_term;
  for (const auto& [node, answer] : answers_) highest = std::max(highest, answer.highest_term);
  if (highest >= kMaxTerm) return GiveUp(now_us);
  candidate.log.TakeOver(TermAfter(highest, now.unix_ms));
  stage_ = Stage::kAsks;
  since_us_ = now_us;
}

// Whether the answers so far would give this owner the term, by the rule of TeamLog. That needs the
// votes of a majority in which no owner has lost data, or else of all owners. In the second case a
// majority must also be able to follow the log afterwards, and so must not be rebuilding.
bool Election::MayWin(const Candidate& candidate) const {
  size_t counting = 1;
  size_t following = 1;
  for (const auto& [node, answer] : answers_) {
    counting += answer.vote == Sounded::Vote::kCounts ? 1 : 0;
    following += answer.vote != Sounded::Vote::kRebuilds ? 1 : 0;
  }
  const size_t majority = candidate.log.majority();
  return candidate.log.MayTakeOver() &&
         ((candidate.own.vote == Sounded::Vote::kCounts && counting >= majority) ||
          (answers_.size() == candidate.others.size() && following >= majority));
}

// Whether the sounding still waits for the answer of `other`. The wait is shorter if a third owner
// says that it does not reach `other`, since `other` has then probably failed. That does not count
// while the third owner is starting or stopping.
bool Election::IsAwaited(NodeId other, const TeamId& others, int64_t now_us) const {
  constexpr int64_t kShareOfMissed = 5;
  const bool is_missed = std::ranges::any_of(others, [&](NodeId third) {
    return context_.peers.health().Answers(third) &&
           context_.peers.status().PhaseOf(third) == PeerPhase::kServes &&
           context_.standings.Misses(third, other);
  });
  return now_us < since_us_ + context_.options.patience_us() / (is_missed ? kShareOfMissed : 1);
}

bool Election::GiveWayTo(NodeId other) {
  if (stage_ == Stage::kAsks || (stage_ == Stage::kSounds && context_.self < other)) return false;
  answers_.erase(other);
  return true;
}

void Election::On(NodeId from, const Sounded& message) {
  if (stage_ == Stage::kSounds && message.round == round_) answers_[from] = message;
}

}  // namespace cartwheel::cluster
