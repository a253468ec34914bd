#include "cluster/coordinator/read_quorum.h"

#include <algorithm>
#include <utility>

#include "cluster/record/shown_dots.h"
#include "storage/check.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {
namespace {

using Kind = ReadOutcome::Kind;

bool SameKnowledge(const Container& a, const Container& b) {
  if (a.paging || b.paging) {
    if (!a.paging || !b.paging || a.paging->cleared != b.paging->cleared ||
        a.paging->pages != b.paging->pages)
      return false;
  }
  return a.context == b.context && a.versions == b.versions && a.counter == b.counter &&
         a.elements == b.elements && a.element_counters == b.element_counters &&
         a.decision == b.decision;
}

}  // namespace

ReadQuorum::ReadQuorum(std::span<const Candidate> best_first, const Levels& levels,
                       const Context& session, const Options& options, int64_t now_us)
    : asked_for_(levels),
      options_(options),
      hedge_at_us_(now_us + options.hedge_after_us),
      deadline_us_(now_us + options.deadline_us),
      session_dots_(SessionDots(session)) {
  storage::Check(Validate(levels).has_value(), "levels are valid");
  TakeCandidates(best_first);
  Advance(now_us);
}

void ReadQuorum::TakeCandidates(std::span<const Candidate> best_first) {
  candidates_.assign(best_first.begin(), best_first.end());
  const auto owners = std::ranges::count_if(best_first, &Candidate::owner);
  storage::Check(owners > 0, "a partition has owners");
  const auto count = static_cast<size_t>(owners);
  levels_ = options_.needs_majority ? asked_for_.OverMajority(count) : asked_for_.Over(count);
  if (options_.needs_majority && IsPlanted(Mutation::kDecidesUnread)) levels_.r = levels_.pr = 1;
  unconfirmed_ = session_dots_;
}

void ReadQuorum::Restart(std::span<const Candidate> best_first, int64_t now_us) {
  storage::Check(!outcome_, "what is decided does not begin again");
  asked_.clear();
  outputs_.clear();
  merged_ = OwnedContainer();
  merge_ = 1;
  merged_rebuilding_ = false;
  rebuilding_.reset();
  hedged_ = false;
  hedge_at_us_ = now_us + options_.hedge_after_us;
  TakeCandidates(best_first);
  Advance(now_us);
}

void ReadQuorum::Ask(size_t candidate, int64_t now_us) {
  const auto at = candidates_.begin() + static_cast<ptrdiff_t>(candidate);
  asked_.push_back(
      {.node = at->node,
       .owner = at->owner,
       .healthy = at->healthy,
       .silent_at_us = now_us + (at->healthy ? options_.rpc_timeout_us : options_.hedge_after_us)});
  outputs_.emplace_back(Send{at->node});
  candidates_.erase(at);
  has_asked_all_ = candidates_.empty();
}

bool ReadQuorum::AskNext(bool owners_only, int64_t now_us) {
  if (asks_no_more_) return false;
  for (size_t i = 0; i < candidates_.size(); ++i) {
    if (owners_only && !candidates_[i].owner) continue;
    Ask(i, now_us);
    return true;
  }
  return false;
}

void ReadQuorum::Answered(NodeId node, const Answer& answer, int64_t now_us) {
  const auto asked = std::ranges::find(asked_, node, &Asked::node);
  if (over_ || asked == asked_.end() || asked->state == Asked::State::kAnswered) return;
  const Asked* const same = Find(answer.same_as);
  asked->is_blank = same != nullptr
                        ? same->is_blank
                        : answer.container == nullptr ||
                              (answer.container->context.empty() && !answer.container->paging);
  if (options_.needs_knowledge && !asked->owner && asked->is_blank) {
    asked->state = Asked::State::kBlank;
    return Advance(now_us);
  }
  asked->state = Asked::State::kAnswered;
  asked->complete = answer.complete;
  asked->actor = answer.actor;
  if (!asked->complete && rebuilding_ == nullptr) rebuilding_ = std::make_unique<Rebuilding>();
  if (asked->owner) {
    // An owner's received dots count only once its container is merged too. So those of a
    // rebuilding owner are set aside until MergeRebuilding.
    if (asked->complete || merged_rebuilding_) {
      Confirm(answer.received);
    } else {
      rebuilding_->received.insert(rebuilding_->received.end(), answer.received.begin(),
                                   answer.received.end());
    }
  }
  if (answer.same_as != kNoNode) {
    storage::Check(asked->complete && same != nullptr && same->Counts(),
                   "who is the same as another is complete, as that one is");
    asked->has_record = same->has_record;
    asked->merge = same->merge;
  } else {
    const Container none;
    asked->has_record = answer.container != nullptr;
    Take(*asked, answer.container == nullptr ? none : *answer.container);
  }
  Advance(now_us);
}

void ReadQuorum::Take(Asked& asked, const Container& container) {
  if (!asked.complete) rebuilding_->each.emplace_back(asked.node, OwnedContainer(container));
  if (asked.complete || merged_rebuilding_) {
    asked.merge = Merge(container);
  } else {
    rebuilding_->all = OwnedContainer(Sync(rebuilding_->all.get(), container));
  }
}

const ReadQuorum::Asked* ReadQuorum::Find(NodeId node) const {
  const auto asked = std::ranges::find(asked_, node, &Asked::node);
  return asked == asked_.end() ? nullptr : &*asked;
}

bool ReadQuorum::Knows(NodeId node) const {
  const Asked* const asked = Find(node);
  return asked != nullptr && asked->Counts() && asked->merge == merge_;
}

bool ReadQuorum::HaveAllAnswered() const {
  return has_asked_all_ && std::ranges::all_of(asked_, [](const Asked& asked) {
           return asked.Answered() || asked.state == Asked::State::kBlank;
         });
}

// merged_ only grows: an answer that lacks a part of it once is never equal to it again. So the
// read need not keep the answers. In the end, a node lacks something exactly if the number that was
// returned for its answer is not merge_.
uint64_t ReadQuorum::Merge(const Container& container) {
  // Replicas mostly agree, and then there is nothing to merge.
  if (SameKnowledge(merged_.get(), container)) return merge_;
  const bool is_first = merged_.get().context.empty() && !merged_.get().paging;
  Container both = is_first ? container : Sync(merged_.get(), container);
  both.own_contiguous = false;  // this flag is only for a replica's own record, not for a merge
  const bool is_all = SameKnowledge(both, container);
  if (!SameKnowledge(both, merged_.get())) {
    merged_ = OwnedContainer(std::move(both));
    ++merge_;
  }
  return is_all ? merge_ : kLacking;
}

void ReadQuorum::Confirm(std::span<const Dot> received) {
  for (const Dot dot : received) {
    const auto found = std::ranges::find(unconfirmed_, dot);
    if (found != unconfirmed_.end()) unconfirmed_.erase(found);
  }
}

void ReadQuorum::MergeRebuilding() {
  merged_rebuilding_ = true;
  if (rebuilding_ == nullptr) return;
  Confirm(rebuilding_->received);
  Merge(rebuilding_->all.get());
}

// Whether the read would have all writes that the client has seen, if it merged the answers of the
// rebuilding replicas too.
bool ReadQuorum::RebuildingKnowSession() const {
  if (rebuilding_ == nullptr) return false;
  const Container both = Sync(merged_.get(), rebuilding_->all.get());
  return std::ranges::all_of(unconfirmed_, [&](Dot dot) {
    return both.context.Covers(dot) ||
           std::ranges::find(rebuilding_->received, dot) != rebuilding_->received.end();
  });
}

void ReadQuorum::Lost(NodeId node, int64_t now_us) {
  const auto asked = std::ranges::find(asked_, node, &Asked::node);
  if (asked == asked_.end() || asked->state == Asked::State::kAnswered) return;
  asked->state = Asked::State::kFailed;
  Advance(now_us);
}

void ReadQuorum::Prolong(NodeId node, int64_t now_us) {
  const auto asked = std::ranges::find(asked_, node, &Asked::node);
  if (over_ || asked == asked_.end() || asked->Answered()) return;
  asked->state = Asked::State::kWaiting;
  asked->silent_at_us = now_us + options_.rpc_timeout_us;
  hedge_at_us_ = now_us + options_.hedge_after_us;
  deadline_us_ = now_us + options_.deadline_us;
}

void ReadQuorum::Postpone(int64_t by_us, NodeId node) {
  bool is_awaited = node == kNoNode;
  for (Asked& asked : asked_) {
    if (node != kNoNode && asked.node != node) continue;
    asked.silent_at_us += by_us;
    is_awaited |= asked.state == Asked::State::kWaiting || asked.state == Asked::State::kSilent;
  }
  if (is_awaited) deadline_us_ += by_us;
}

void ReadQuorum::OnTime(int64_t now_us) {
  const bool deadline = now_us >= deadline_us_;
  for (Asked& asked : asked_) {
    if (asked.state != Asked::State::kWaiting) continue;
    if (deadline || now_us >= asked.silent_at_us) asked.state = Asked::State::kSilent;
  }
  if (!outcome_ && !hedged_ && now_us >= hedge_at_us_) {
    hedged_ = true;
    AskNext(false, now_us);
  }
  if (deadline) asks_no_more_ = true;
  Advance(now_us);
  if (deadline && !outcome_) AdvanceAtEnd(true);
  if (deadline && !over_) Finish();
}

std::optional<int64_t> ReadQuorum::NextDeadline() const {
  if (over_) return std::nullopt;
  int64_t next = deadline_us_;
  if (!outcome_ && !hedged_ && !candidates_.empty()) next = std::min(next, hedge_at_us_);
  for (const Asked& asked : asked_) {
    if (asked.state == Asked::State::kWaiting) next = std::min(next, asked.silent_at_us);
  }
  return next;
}

bool ReadQuorum::IsWaiting() const {
  return std::ranges::any_of(
      asked_, [](const Asked& asked) { return asked.state == Asked::State::kWaiting; });
}

ReadQuorum::Standing ReadQuorum::Count(bool (Asked::*counts)() const) const {
  int owners = 0;
  int fallbacks = 0;
  for (const Asked& asked : asked_) {
    if ((asked.*counts)()) ++(asked.owner ? owners : fallbacks);
  }
  if (fallbacks > 0) fallbacks = std::min(fallbacks, OwnersOutOfReach());
  return {.replicas = owners + fallbacks, .owners = owners};
}

int ReadQuorum::OwnersOutOfReach() const {
  const auto asked = std::ranges::count_if(
      asked_, [](const Asked& each) { return each.owner && each.OutOfReach(); });
  const auto not_asked = std::ranges::count_if(
      candidates_, [](const Candidate& each) { return each.owner && !each.healthy; });
  return static_cast<int>(asked + not_asked);
}

// Whether there are as many fallbacks that have answered or are awaited as there are unreachable
// owners. One more fallback would then not count towards R.
bool ReadQuorum::FallbacksSuffice() const {
  const auto fallbacks = std::ranges::count_if(
      asked_, [](const Asked& each) { return !each.owner && each.MayCount(); });
  return fallbacks >= OwnersOutOfReach();
}

std::optional<ReadOutcome> ReadQuorum::ShortOf(const Standing& standing) const {
  if (IsPlanted(Mutation::kCountsOneAsAll) && standing.replicas > 0) return std::nullopt;
  if (standing.replicas < levels_.r) {
    return ReadOutcome{Kind::kTooFew, Level::kR, standing.replicas, levels_.r};
  }
  if (standing.owners < levels_.pr) {
    return ReadOutcome{Kind::kTooFew, Level::kPR, standing.owners, levels_.pr};
  }
  return std::nullopt;
}

bool ReadQuorum::TooFewOwners() const {
  if (merged_rebuilding_ || Count(&Asked::Counts).owners >= levels_.r) return false;
  return std::ranges::any_of(
      asked_, [](const Asked& asked) { return asked.Answered() && !asked.complete; });
}

bool ReadQuorum::SessionKnown(const Container& merged) const {
  return std::ranges::all_of(unconfirmed_,
                             [&merged](Dot dot) { return merged.context.Covers(dot); });
}

void ReadQuorum::AskMore(int64_t now_us) {
  while (const auto shortfall = ShortOf(Count(&Asked::MayCount))) {
    if (!AskNext(shortfall->level == Level::kPR || FallbacksSuffice(), now_us)) break;
  }
  // If enough replicas have answered, but their answers lack a write that the client has seen, all
  // remaining candidates are asked. Rebuilding replicas count as enough only when no answer is
  // awaited.
  const bool enough =
      !ShortOf(Count(&Asked::Counts)) || (!IsWaiting() && !ShortOf(Count(&Asked::Answered)));
  if (!enough || SessionKnown(merged())) return;
  while (AskNext(false, now_us)) {
  }
}

// Runs after each input. It decides the outcome if the answers suffice, or else asks more nodes. If
// there is an outcome and no answer is awaited, it finishes the read.
void ReadQuorum::Advance(int64_t now_us) {
  if (!outcome_) {
    const bool enough = !ShortOf(Count(&Asked::Counts));
    if (enough && TooFewOwners()) MergeRebuilding();
    if (enough && SessionKnown(merged())) {
      Decide({.degraded = merged_rebuilding_});
    } else {
      AskMore(now_us);
      if (!IsWaiting()) AdvanceAtEnd(false);
    }
  }
  if (outcome_ && !over_ && !IsWaiting()) Finish();
}

// Decides the outcome when no node is awaited any more, or at the deadline. If the answers are too
// few and a healthy node has merely timed out, the read waits for that node until the deadline.
//
// An owner that rebuilds may have lost the very decision that an absent owner has. So it counts
// towards the majority of a decision only if all owners have answered.
void ReadQuorum::AdvanceAtEnd(bool deadline) {
  const auto short_of_complete = ShortOf(Count(&Asked::Counts));
  const auto is_absent = [](const Asked& asked) { return asked.owner && !asked.Answered(); };
  const bool needs_complete =
      options_.needs_majority && (std::ranges::any_of(asked_, is_absent) ||
                                  std::ranges::any_of(candidates_, &Candidate::owner));
  const auto short_of_any = needs_complete ? short_of_complete : ShortOf(Count(&Asked::Answered));
  if (short_of_any) {
    // Only a node that was healthy may still answer. An unhealthy node was asked just in case it is
    // back, so the read does not wait for it until the deadline.
    const bool may_come = std::ranges::any_of(asked_, [](const Asked& asked) {
      return asked.healthy && asked.state == Asked::State::kSilent;
    });
    if (deadline || !may_come) Decide(*short_of_any);
    return;
  }
  ReadOutcome outcome{.degraded = merged_rebuilding_};
  if (short_of_complete || !SessionKnown(merged())) {
    const bool rebuilding_helps =
        !merged_rebuilding_ && (short_of_complete || RebuildingKnowSession());
    if (rebuilding_helps) {
      MergeRebuilding();
      outcome.degraded = true;
    }
    outcome.session_missed = !SessionKnown(merged());
  }
  Decide(outcome);
}

void ReadQuorum::Decide(const ReadOutcome& outcome) {
  outcome_ = outcome;
  outcome_->without_owner = outcome.kind == Kind::kAnswered && Count(&Asked::Answered).owners == 0;
  outputs_.emplace_back(*outcome_);
}

// Whether the node's answer lacks a part of the merge. The answer of a rebuilding node may also
// have writes that are not in the merge, so a test for equality would not do for it.
bool ReadQuorum::Lacks(const Asked& asked) const {
  if (asked.complete) return asked.merge != merge_;
  const auto found =
      std::ranges::find(rebuilding_->each, asked.node, &std::pair<NodeId, OwnedContainer>::first);
  const Container& theirs = found->second.get();
  return !SameKnowledge(Sync(theirs, merged_.get()), theirs);
}

void ReadQuorum::Finish() {
  over_ = true;
  candidates_.clear();
  for (const Asked& asked : asked_) {
    if (!asked.Answered() || !asked.owner || !Lacks(asked)) continue;
    // The key is deleted and this owner has no record of it, so it needs no tombstone. It may well
    // have forgotten that tombstone already.
    if (!asked.has_record && merged().IsDeleted()) continue;
    outputs_.emplace_back(Repair{asked.node, asked.actor});
  }
}

ReadQuorum::Outputs ReadQuorum::TakeOutputs() {
  return std::exchange(outputs_, {});
}

}  // namespace cartwheel::cluster
