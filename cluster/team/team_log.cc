#include "cluster/team/team_log.h"

#include <algorithm>
#include <array>
#include <functional>
#include <utility>

#include "cluster/base/levels.h"
#include "storage/check.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {

using storage::Check;

TeamLog::TeamLog(NodeId self, std::span<const NodeId> owners, LogState state,
                 std::span<const NodeId> gone)
    : others_(owners.begin(), owners.end()),
      owners_(owners.size()),
      majority_(MajorityOf(owners_)),
      state_(std::move(state)),
      role_(Follower{}),
      chosen_(state_.applied),
      skipped_(state_.applied) {
  Check(std::erase(others_, self) == 1 && owners_ <= kMaxCopies, "a team has this owner");
  for (const NodeId node : gone) std::erase(others_, node);
  majority_ = std::min(majority_, others_.size() + 1);
  Check(state_.log.start <= state_.applied && state_.applied <= state_.log.end(),
        "an entry is applied after it is stored, and before it leaves the log");
  Check(state_.log.term <= state_.promised, "an owner has promised the term of its log");
}

TeamLog::Coordinator& TeamLog::coordinator() {
  Check(coordinates(), "this owner coordinates");
  return std::get<Coordinator>(role_);
}

const TeamLog::Coordinator& TeamLog::coordinator() const {
  Check(coordinates(), "this owner coordinates");
  return std::get<Coordinator>(role_);
}

// ---- inputs

void TeamLog::PeerUp(NodeId peer) {
  if (std::ranges::count(others_, peer) == 0) return;
  PeerDown(peer);
  linked_.insert(peer);
  if (coordinates()) coordinator().followers.emplace(peer, Progress{});
}

// The peer may come back without its data, so its promise to a candidate and its progress as a
// follower no longer count.
void TeamLog::PeerDown(NodeId peer) {
  linked_.erase(peer);
  std::erase_if(refusals_, [peer](const Send& send) { return send.to == peer; });
  if (auto* const follower = std::get_if<Follower>(&role_)) {
    if (follower->coordinator == peer) *follower = {};
  } else if (auto* const candidate = std::get_if<Candidate>(&role_)) {
    candidate->awaited.erase(peer);
    candidate->promises.erase(peer);
  } else {
    coordinator().followers.erase(peer);
  }
}

void TeamLog::On(NodeId from, const LogMessage& message) {
  if (linked_.contains(from)) std::visit([&](const auto& each) { On(from, each); }, message);
}

void TeamLog::SetEpoch(uint64_t epoch) {
  if (epoch <= epoch_) return;
  epoch_ = epoch;
  if (coordinates()) Seal();
}

void TeamLog::Inherit(Term term) {
  if (term <= state_.inherited_term || IsPlanted(Mutation::kLogInheritsNoTerm)) return;
  state_.inherited_term = term;
  is_unsaved_ = true;
}

// ---- a follower

void TeamLog::On(NodeId from, const LogPrepare& message) {
  if (message.term <= std::max(state_.promised, state_.inherited_term))
    return Refuse(from, message.term, LogRefusal::Reason::kLaterTerm);
  if (message.epoch < state_.sealed_epoch && !IsPlanted(Mutation::kLogIgnoresSeal))
    return Refuse(from, message.term, LogRefusal::Reason::kLaterEpoch);
  Promise(message.term);
  promised_in_this_run_ = message.term;
  role_ = Follower{.coordinator = from, .owed = Follower::Answer::kPromise};
}

void TeamLog::On(NodeId from, const LogAppend& message) {
  if (message.term < state_.promised && !IsPlanted(Mutation::kLogFollowsOldTerm))
    return Refuse(from, message.term, LogRefusal::Reason::kLaterTerm);
  // If this owner already follows the sender in this term, its role is kept. The role may hold a
  // promise that is not sent yet, and the coordinator needs it to have the promises of all owners.
  const auto* const before = std::get_if<Follower>(&role_);
  if (before == nullptr || before->coordinator != from || message.term != state_.promised)
    role_ = Follower{.coordinator = from};
  Promise(message.term);
  if (const auto reason = WhyNotFollow(message)) return Refuse(from, message.term, *reason);
  if (!Store(message)) return Refuse(from, message.term, LogRefusal::Reason::kGap, message.after);
  is_unsaved_ |= state_.has_lost_data || message.epoch > state_.sealed_epoch;
  state_.has_lost_data = false;
  state_.sealed_epoch = std::max(state_.sealed_epoch, message.epoch);
  chosen_ = is_chosen_at_arrival() ? state_.log.end() : std::max(chosen_, message.chosen);
  applied_by_majority_ = std::max(applied_by_majority_, message.start);
  Check(chosen_ <= state_.log.end(), "a message brings every entry that it calls chosen");
  std::get<Follower>(role_).owed = Follower::Answer::kAck;
}

void TeamLog::Promise(Term term) {
  if (term <= state_.promised) return;
  state_.promised = term;
  is_unsaved_ = true;
}

std::span<const std::string_view> TeamLog::NewEntriesOf(NodeId from,
                                                        const LogAppend& message) const {
  const bool is_too_old =
      message.term < state_.promised && !IsPlanted(Mutation::kLogFollowsOldTerm);
  if (!linked_.contains(from) || is_too_old || WhyNotFollow(message)) return {};
  const LogEntries& log = state_.log;
  const std::span<const std::string_view> all = message.entries;
  if (message.term != log.term || message.after > log.end())
    return message.after == message.start ? all : all.first(0);
  return all.subspan(std::min<size_t>(log.end() - message.after, all.size()));
}

void TeamLog::Decline(NodeId from, const LogAppend& message) {
  Check(!NewEntriesOf(from, message).empty(), "an owner declines only what it could store");
  Refuse(from, message.term, LogRefusal::Reason::kGap, message.after);
}

void TeamLog::Rewrite(LogIndex index, std::string entry) {
  state_.log.entries.at(index - state_.log.start - 1) = std::move(entry);
  ++rewrites_;
  is_unsaved_ = true;
}

void TeamLog::Refuse(NodeId to, Term term, LogRefusal::Reason reason, LogIndex after) {
  const Term highest = reason == LogRefusal::Reason::kLaterTerm ? highest_term() : state_.promised;
  refusals_.push_back({to, LogRefusal{term, reason, highest, after}});
}

// An owner that has lost data may have promised a term to any other owner, and forgotten it. So it
// follows only a term that is surely above all forgotten ones: a term that began after the loss,
// and that every owner has promised.
std::optional<LogRefusal::Reason> TeamLog::WhyNotFollow(const LogAppend& message) const {
  if (!state_.has_lost_data || IsPlanted(Mutation::kLogFollowsAfterLoss)) return std::nullopt;
  if (!is_complete_ || message.term != promised_in_this_run_) return LogRefusal::Reason::kLostData;
  return message.is_unanimous ? std::nullopt : std::optional(LogRefusal::Reason::kNotUnanimous);
}

// Adds the message's new entries to the log. Returns false if they do not continue this log, and
// are not the coordinator's whole log either.
bool TeamLog::Store(const LogAppend& message) {
  LogEntries& log = state_.log;
  if (message.term != log.term || message.after > log.end()) {
    if (message.after != message.start) return false;
    ReplaceLog({message.term, message.start, {}});
  }
  for (size_t i = log.end() - message.after; i < message.entries.size(); ++i) {
    log.entries.emplace_back(message.entries[i]);
    is_unsaved_ = true;
  }
  return true;
}

// Dropping the old entries is safe: an entry that `log` lacks was never chosen, or a majority has
// applied it.
void TeamLog::ReplaceLog(LogEntries log) {
  state_.log = std::move(log);
  state_.applied = chosen_ = skipped_ = applied_by_majority_ = state_.log.start;
  ++rewrites_;
  is_unsaved_ = true;
}

bool TeamLog::is_chosen_at_arrival() const {
  return MajorityOf(owners_) <= 2 || IsPlanted(Mutation::kLogAppliesAtArrival);
}

// ---- taking over

bool TeamLog::MayTakeOver() const {
  return (!state_.has_lost_data || is_complete_) &&
         (epoch_ >= state_.sealed_epoch || IsPlanted(Mutation::kLogIgnoresSeal));
}

Term TeamLog::highest_term() const {
  return std::max({state_.promised, state_.inherited_term, heard_term_});
}

void TeamLog::TakeOver(Term term) {
  Check(MayTakeOver() && term > highest_term(), "a candidate is fit, and asks for a new term");
  Promise(term);
  role_ = Candidate{.epoch = epoch_, .awaited = linked_, .best = state_.log};
  CoordinateIfElected();
}

bool TeamLog::AwaitsPromise() const {
  return is_candidate() && !std::get<Candidate>(role_).awaited.empty();
}

void TeamLog::On(NodeId from, const LogPromise& message) {
  if (message.term != state_.promised) return;
  if (auto* const candidate = std::get_if<Candidate>(&role_)) {
    candidate->awaited.erase(from);
    candidate->promises[from] = message.has_lost_data;
    LogEntries& best = candidate->best;
    const LogIndex end = message.start + message.entries.size();
    const bool is_better =
        IsPlanted(Mutation::kLogAdoptsLongest)
            ? end > best.end()
            : std::pair(message.log_term, end) > std::pair(best.term, best.end());
    if (is_better && !IsPlanted(Mutation::kLogAdoptsOwn))
      best = {message.log_term, message.start, {message.entries.begin(), message.entries.end()}};
    return CoordinateIfElected();
  }
  if (!coordinates()) return;
  Coordinator& self = coordinator();
  if (!self.promises.insert(from).second || !IsUnanimous(self.promises.size())) return;
  for (auto& [node, progress] : self.followers) {
    if (progress.stage == Progress::Stage::kExcluded)
      progress.stage = Progress::Stage::kNeedsWholeLog;
  }
}

// A candidate needs the promises of a majority that has lost no data, itself included. The promises
// of all owners are enough too, even if most have lost data or are new: together they know every
// entry that still exists.
void TeamLog::CoordinateIfElected() {
  Candidate& candidate = std::get<Candidate>(role_);
  const auto counts = [](bool has_lost_data) {
    return !has_lost_data || IsPlanted(Mutation::kLogCountsLostOwner);
  };
  size_t votes = 1;
  for (const auto& [node, has_lost_data] : candidate.promises)
    votes += counts(has_lost_data) ? 1 : 0;
  const bool has_majority = counts(state_.has_lost_data) && votes >= majority_;
  if (!has_majority && !IsUnanimous(candidate.promises.size())) return;

  Coordinator elected{.first_epoch = candidate.epoch};
  for (const auto& [node, has_lost_data] : candidate.promises) {
    elected.promises.insert(node);
    if (!IsPlanted(Mutation::kLogSkipsCatchUp)) elected.voters.push_back(node);
  }
  for (const NodeId node : linked_) elected.followers.emplace(node, Progress{});
  candidate.best.term = state_.promised;
  ReplaceLog(std::move(candidate.best));
  state_.has_lost_data = false;
  role_ = std::move(elected);
  Seal();
}

void TeamLog::On(NodeId from, const LogRefusal& message) {
  heard_term_ = std::max(heard_term_, message.highest_term);
  if (message.term != state_.promised || std::holds_alternative<Follower>(role_)) return;
  if (message.highest_term > state_.promised) return Resign();
  if (auto* const candidate = std::get_if<Candidate>(&role_)) {
    candidate->awaited.erase(from);
    return;
  }
  Progress& progress = coordinator().followers.at(from);
  if (message.reason == LogRefusal::Reason::kLostData) {
    progress.stage = Progress::Stage::kExcluded;
  } else if (message.reason == LogRefusal::Reason::kNotUnanimous) {
    progress.stage = IsUnanimous(coordinator().promises.size()) ? Progress::Stage::kNeedsWholeLog
                                                                : Progress::Stage::kExcluded;
  } else if (message.reason == LogRefusal::Reason::kGap &&
             message.after >= progress.sent_with_whole_log) {
    progress.stage = Progress::Stage::kNeedsWholeLog;
  }
}

// ---- a coordinator

Term TeamLog::term() const {
  Check(coordinates() && state_.log.term == state_.promised, "a coordinator has its own term");
  return state_.promised;
}

std::span<const NodeId> TeamLog::voters() const {
  return coordinator().voters;
}

bool TeamLog::MayDecideSince(uint64_t epoch) const {
  return coordinator().first_epoch >= epoch || IsPlanted(Mutation::kLogKeepsTermAfterMove);
}

LogIndex TeamLog::Add(std::string entry) {
  Check(coordinates(), "only a coordinator adds entries");
  state_.log.entries.push_back(std::move(entry));
  is_unsaved_ |= !IsPlanted(Mutation::kLogSendsUnstored);
  if (majority_ == 1 || IsPlanted(Mutation::kLogAppliesUnchosen)) chosen_ = state_.log.end();
  return state_.log.end();
}

// Each LogAppend names the sealed epoch, so an owner that stores the seal stores the epoch too.
void TeamLog::Seal() {
  state_.sealed_epoch = std::max(state_.sealed_epoch, epoch_);
  is_unsaved_ = true;
  coordinator().seal = Add({});
}

bool TeamLog::IsSealed(uint64_t epoch) const {
  return epoch_ >= epoch &&
         (state_.log.start >= coordinator().seal || IsPlanted(Mutation::kLogHandsOverUnsealed));
}

LogIndex TeamLog::AppliedBy(NodeId follower) const {
  const auto found = coordinator().followers.find(follower);
  return found == coordinator().followers.end() ? 0 : found->second.applied;
}

LogIndex TeamLog::AppliedByMajority() const {
  if (IsPlanted(Mutation::kLogRetiresWhenChosen)) return state_.applied;
  return ReachedByMajority(&Progress::applied, state_.applied);
}

bool TeamLog::IsExcluded(NodeId follower) const {
  const auto found = coordinator().followers.find(follower);
  return found != coordinator().followers.end() &&
         found->second.stage == Progress::Stage::kExcluded;
}

std::vector<NodeId> TeamLog::Excluded() const {
  std::vector<NodeId> excluded;
  for (const auto& [node, progress] : coordinator().followers) {
    if (progress.stage == Progress::Stage::kExcluded) excluded.push_back(node);
  }
  return excluded;
}

void TeamLog::Heartbeat() {
  coordinator().is_heartbeat_due = true;
}

void TeamLog::On(NodeId from, const LogAck& message) {
  if (!coordinates() || message.term != term() || message.stored > state_.log.end()) return;
  Progress& progress = coordinator().followers.at(from);
  if (progress.stage == Progress::Stage::kExcluded)
    progress.stage = Progress::Stage::kNeedsWholeLog;
  progress.stored = std::max(progress.stored, message.stored);
  progress.applied = std::max(progress.applied, message.applied);
  chosen_ = std::max(chosen_, ReachedByMajority(&Progress::stored, state_.log.end()));
}

// Returns the largest index that a majority has reached. This owner must be in that majority, and
// has reached `own`. `position` selects which index of the followers is meant.
LogIndex TeamLog::ReachedByMajority(LogIndex Progress::* position, LogIndex own) const {
  if (majority_ == 1) return own;
  std::array<LogIndex, kMaxCopies> positions{};
  size_t count = 0;
  for (const auto& [node, progress] : coordinator().followers)
    positions.at(count++) = progress.*position;
  std::ranges::nth_element(positions, positions.begin() + (majority_ - 2), std::greater());
  return std::min(own, positions.at(majority_ - 2));
}

// ---- outputs

std::optional<std::string_view> TeamLog::PeekChosen() const {
  if (state_.applied == chosen_) return std::nullopt;
  return state_.log.entries.at(state_.applied - state_.log.start);
}

std::optional<std::string_view> TeamLog::NextChosen() {
  const std::optional<std::string_view> entry = PeekChosen();
  if (!entry) return entry;
  ++state_.applied;
  is_unsaved_ = true;
  return entry;
}

const LogState* TeamLog::TakeUnsaved() {
  if (coordinates()) applied_by_majority_ = coordinator().released.value_or(AppliedByMajority());
  const LogIndex retired = std::min(applied_by_majority_, state_.applied);
  for (LogEntries& log = state_.log; log.start < retired; ++log.start) {
    log.entries.pop_front();
    is_unsaved_ = true;
  }
  return std::exchange(is_unsaved_, false) ? &state_ : nullptr;
}

std::vector<TeamLog::Send> TeamLog::TakeMessages() {
  Check(!is_unsaved_, "an owner stores what it is going to say");
  std::vector<Send> out = std::exchange(refusals_, {});
  if (auto* const follower = std::get_if<Follower>(&role_)) {
    AddAnswer(*follower, out);
  } else if (auto* const candidate = std::get_if<Candidate>(&role_)) {
    if (std::exchange(candidate->has_asked, true)) return out;
    for (const NodeId node : linked_)
      out.push_back({node, LogPrepare{state_.promised, candidate->epoch}});
  } else {
    AddAppends(coordinator(), out);
  }
  return out;
}

// A follower sends one answer for all messages that it has accepted in this turn.
void TeamLog::AddAnswer(Follower& follower, std::vector<Send>& out) const {
  const LogEntries& log = state_.log;
  const Follower::Answer owed = std::exchange(follower.owed, Follower::Answer::kNone);
  if (owed == Follower::Answer::kPromise) {
    out.push_back({follower.coordinator,
                   LogPromise{state_.promised, state_.has_lost_data, log.term, log.start,
                              EntriesAfter(log.start)},
                   true});
  } else if (owed == Follower::Answer::kAck) {
    out.push_back({follower.coordinator, LogAck{log.term, log.end(), state_.applied, skipped_}});
  }
}

void TeamLog::AddAppends(Coordinator& coordinator, std::vector<Send>& out) const {
  const LogEntries& log = state_.log;
  const bool is_heartbeat_due = std::exchange(coordinator.is_heartbeat_due, false);
  for (auto& [node, progress] : coordinator.followers) {
    if (progress.stage == Progress::Stage::kExcluded) continue;
    const bool needs_whole_log = progress.stage == Progress::Stage::kNeedsWholeLog;
    const bool has_news =
        progress.sent < log.end() || (!is_chosen_at_arrival() && progress.told_chosen < chosen_);
    if (!needs_whole_log && !has_news && !is_heartbeat_due) continue;
    const LogIndex after = needs_whole_log ? log.start : std::max(progress.sent, log.start);
    out.push_back({node,
                   LogAppend{.term = log.term,
                             .epoch = state_.sealed_epoch,
                             .is_unanimous = IsUnanimous(coordinator.promises.size()),
                             .start = log.start,
                             .chosen = chosen_,
                             .after = after,
                             .entries = EntriesAfter(after)},
                   needs_whole_log});
    progress.stage = Progress::Stage::kInStep;
    progress.sent = log.end();
    progress.told_chosen = chosen_;
    if (needs_whole_log) progress.sent_with_whole_log = log.end();
  }
}

std::vector<std::string_view> TeamLog::EntriesAfter(LogIndex index) const {
  const std::deque<std::string>& entries = state_.log.entries;
  return {entries.begin() + static_cast<std::ptrdiff_t>(index - state_.log.start), entries.end()};
}

}  // namespace cartwheel::cluster
