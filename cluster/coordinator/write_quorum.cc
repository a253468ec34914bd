#include "cluster/coordinator/write_quorum.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "storage/check.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {

using WriteKind = WriteOutcome::Kind;

WriteQuorum::WriteQuorum(NodeId self, std::span<const Candidate> preference_list,
                         const Levels& levels, const Options& options, int64_t now_us)
    : levels_(levels), options_(options), deadline_us_(now_us + options.deadline_us) {
  storage::Check(Validate(levels).has_value(), "levels are valid");
  TakeCandidates(self, preference_list);
  if (Refuse(self, preference_list)) candidates_.clear();
}

void WriteQuorum::TakeCandidates(NodeId self, std::span<const Candidate> preference_list) {
  copies_.clear();
  candidates_.clear();
  patient_until_us_ = INT64_MAX;
  bool self_is_there = false;
  std::array<size_t, kMostQuorums> sizes{};
  for (const Candidate& candidate : preference_list) {
    self_is_there = self_is_there || candidate.node == self;
    if (!candidate.owner) continue;
    copies_.push_back({.owner = candidate.node,
                       .quorums = candidate.quorums,
                       .healthy = candidate.healthy || candidate.node == self,
                       .awaited = candidate.awaited,
                       .given_up = candidate.given_up});
    for (size_t i = 0; i < kMostQuorums; ++i) sizes[i] += (candidate.quorums >> i) & 1;
  }
  storage::Check(self_is_there && sizes[0] > 0,
                 "a coordinator is in the preference list of what it writes");
  for (size_t i = 0; i < kMostQuorums; ++i) {
    of_quorum_[i].reset();
    if (sizes[i] == 0) continue;
    of_quorum_[i] =
        options_.needs_majority ? levels_.OverMajority(sizes[i]) : levels_.Over(sizes[i]);
    if (IsPlanted(Mutation::kCountsOneSide) && i > 0) of_quorum_[i] = Levels{.w = 0};
  }

  // Finds the owner for which the local copy counts. That is this node, if it is an owner. A
  // fallback coordinates only while owners are away, and stands in for the first unhealthy owner.
  local_hint_for_ = kNoNode;
  local_copy_.reset();
  for (size_t i = copies_.size(); i-- > 0;) {
    if (!preference_list[i].healthy) local_copy_ = i;
  }
  const auto own = std::ranges::find(copies_, self, &Copy::owner);
  if (own != copies_.end()) {
    local_copy_ = static_cast<size_t>(own - copies_.begin());
  } else {
    local_hint_for_ = local_copy_ ? copies_[*local_copy_].owner : copies_.back().owner;
  }

  for (const bool healthy : {true, false}) {
    size_t fallbacks = 0;
    for (const Candidate& candidate : preference_list) {
      if (candidate.node == self || candidate.healthy != healthy) continue;
      if (!candidate.owner && ++fallbacks > kMaxFallbacks) break;
      candidates_.push_back(candidate);
    }
  }
}

// Refuses the write, and returns true, if the healthy nodes are too few for the levels.
bool WriteQuorum::Refuse(NodeId self, std::span<const Candidate> preference_list) {
  int healthy = 0;
  Standings most;
  std::array<int, kMostQuorums> sizes{};
  for (const Candidate& candidate : preference_list) {
    const bool counts = candidate.healthy || candidate.node == self;
    healthy += counts ? 1 : 0;
    for (size_t i = 0; candidate.owner && i < kMostQuorums; ++i) {
      if (((candidate.quorums >> i) & 1) == 0) continue;
      ++sizes[i];
      most[i].at_owners += counts ? 1 : 0;
    }
  }
  for (size_t i = 0; i < kMostQuorums; ++i) {
    most[i].stored = most[i].durable = std::min(healthy, sizes[i]);
  }
  auto shortfall = ShortOf(most);
  if (!shortfall) return false;
  shortfall->kind = WriteKind::kNoReplicas;
  Decide(*shortfall);
  return true;
}

void WriteQuorum::Restart(NodeId self, std::span<const Candidate> preference_list, int64_t now_us) {
  storage::Check(!outcome_, "what is decided does not begin again");
  boost::container::small_vector<Asked, 3> before;
  before.swap(asked_);
  TakeCandidates(self, preference_list);
  outputs_.clear();
  if (std::exchange(stored_here_, false)) LocalStored(durable_here_, now_us);
  if (!IsPlanted(Mutation::kMixesEpochs)) return;
  for (const Asked& asked : before) {
    if (asked.state == Asked::State::kStored) Acknowledged(asked.node, durable_here_, now_us);
  }
}

void WriteQuorum::GiveUp() {
  storage::Check(!outcome_, "what is decided is not given up");
  candidates_.clear();
  asked_.clear();
  const auto shortfall = ShortOf(Count(false));
  outcome_ = shortfall ? *shortfall : WriteOutcome{.kind = WriteKind::kUncertain};
}

void WriteQuorum::LocalFailed() {
  storage::Check(!stored_here_ && !outcome_, "the local commit has one result");
  candidates_.clear();
  Decide({.kind = WriteKind::kNotStored});
}

void WriteQuorum::LocalStored(bool durable, int64_t now_us) {
  storage::Check(!stored_here_ && !outcome_, "the local commit has one result");
  stored_here_ = true;
  durable_here_ = durable;
  if (local_copy_) {
    Copy& local = copies_[*local_copy_];
    (local_hint_for_ == kNoNode ? local.at_owner : local.at_fallback) = true;
    local.durable = durable;
  }
  // Each healthy owner is asked to store its own copy. AskForMissing then finds nodes for the
  // copies of the owners that are not healthy.
  for (size_t i = 0; i < copies_.size(); ++i) {
    if (copies_[i].stored()) continue;
    const auto healthy_owner = [this, i](const Candidate& candidate) {
      return candidate.node == copies_[i].owner && candidate.healthy;
    };
    if (std::ranges::any_of(candidates_, healthy_owner)) Ask(copies_[i].owner, i, now_us);
  }
  AskForMissing(now_us);
  Advance(now_us);
}

void WriteQuorum::Ask(NodeId node, size_t copy, int64_t now_us) {
  candidates_.erase(std::ranges::find(candidates_, node, &Candidate::node));
  asked_.push_back({.node = node,
                    .copy = copy,
                    .state = Asked::State::kWaiting,
                    .asked_again = false,
                    .silent_at_us = now_us + options_.rpc_timeout_us});
  const NodeId owner = copies_[copy].owner;
  outputs_.emplace_back(Send{node, node == owner ? kNoNode : owner});
}

// Asks one more node to store this copy: a healthy fallback if one is left, else the copy's owner,
// else a fallback that is not healthy. Returns false if all of these have been asked.
bool WriteQuorum::AskNext(size_t copy, int64_t now_us) {
  const auto rank = [this, copy](const Candidate& candidate) {
    if (candidate.node == copies_[copy].owner) return 1;
    if (candidate.owner) return 3;  // another owner never stands in: it has its own copy to store
    return candidate.healthy ? 0 : 2;
  };
  const auto best = std::ranges::min_element(candidates_, {}, rank);
  if (best == candidates_.end() || rank(*best) == 3) return false;
  Ask(best->node, copy, now_us);
  return true;
}

// Asks another node for each copy that is neither stored nor on its way to a node. If the owner of
// a copy is given up, a node is asked only if W cannot be reached otherwise, or during a move.
void WriteQuorum::AskForMissing(int64_t now_us) {
  const auto is_stored_soon = [this](size_t i) { return copies_[i].stored() || IsAwaited(i); };
  for (const bool given_up : {false, true}) {
    for (size_t i = 0; i < copies_.size(); ++i) {
      if (copies_[i].given_up != given_up || is_stored_soon(i)) continue;
      const auto soon =
          std::ranges::count_if(std::views::iota(size_t{0}, copies_.size()), is_stored_soon);
      if (!given_up || soon < levels_.w || of_quorum_[1]) AskNext(i, now_us);
    }
  }
}

// Asks the owners that have not been asked yet because they were not healthy. It does so only while
// PW needs more owners than those that have stored the copy or may still do so.
void WriteQuorum::AskMoreOwners(int64_t now_us) {
  for (size_t i = 0; i < copies_.size(); ++i) {
    if (!LacksOwners(copies_[i])) continue;
    const auto is_owner = [this, i](const Candidate& candidate) {
      return candidate.node == copies_[i].owner;
    };
    if (std::ranges::any_of(candidates_, is_owner)) Ask(copies_[i].owner, i, now_us);
  }
}

WriteQuorum::Asked* WriteQuorum::Find(NodeId node) {
  const auto found = std::ranges::find(asked_, node, &Asked::node);
  return found == asked_.end() ? nullptr : &*found;
}

void WriteQuorum::Acknowledged(NodeId node, bool durable, int64_t now_us) {
  Asked* const asked = Find(node);
  if (asked == nullptr) return;
  // The acknowledgement also counts if the node was taken for silent or failed before.
  asked->state = Asked::State::kStored;
  Copy& copy = copies_[asked->copy];
  (IsOwner(*asked) ? copy.at_owner : copy.at_fallback) = true;
  copy.durable = copy.durable || durable;
  Advance(now_us);
}

void WriteQuorum::Refused(NodeId node, Refusal refusal, int64_t now_us) {
  Asked* const asked = Find(node);
  if (asked == nullptr || asked->state == Asked::State::kStored) return;
  if (refusal == Refusal::kWrongActor && !asked->asked_again && !outcome_) {
    asked->asked_again = true;
    asked->state = Asked::State::kWaiting;
    asked->silent_at_us = now_us + options_.rpc_timeout_us;
    outputs_.emplace_back(Send{node, IsOwner(*asked) ? kNoNode : copies_[asked->copy].owner});
    return;
  }
  asked->state = Asked::State::kFailed;
  Advance(now_us);
}

void WriteQuorum::Lost(NodeId node, int64_t now_us) {
  Asked* const asked = Find(node);
  if (asked == nullptr || asked->state == Asked::State::kStored) return;
  asked->state = Asked::State::kFailed;
  Advance(now_us);
}

// The wait for the awaited owners (patient_until_us_) gets longer only if this node itself was busy
// (kNoNode). A busy owner loses its lease like any slow owner. That makes no command fail, since
// the levels are reached by then.
void WriteQuorum::Postpone(int64_t by_us, NodeId node) {
  bool is_awaited = node == kNoNode;
  for (Asked& asked : asked_) {
    if (node != kNoNode && asked.node != node) continue;
    asked.silent_at_us += by_us;
    is_awaited |= asked.state == Asked::State::kWaiting || asked.state == Asked::State::kSilent;
  }
  if (is_awaited) deadline_us_ += by_us;
  if (node == kNoNode && patient_until_us_ != INT64_MAX) patient_until_us_ += by_us;
}

void WriteQuorum::OnTime(int64_t now_us) {
  if (!stored_here_) return;
  const bool all_over = now_us >= deadline_us_;
  for (Asked& asked : asked_) {
    if (asked.state != Asked::State::kWaiting) continue;
    if (all_over || now_us >= asked.silent_at_us) {
      asked.state = Asked::State::kSilent;
      // The hint is stored at once, even if another node is asked for this copy now, since the
      // owner may stay away for a long time.
      HintIfNeeded(copies_[asked.copy]);
    }
  }
  if (all_over && !outcome_) {
    candidates_.clear();
    if (const auto shortfall = ShortOf(Count(false))) Decide(*shortfall);
  }
  Advance(now_us);
}

std::optional<int64_t> WriteQuorum::NextDeadline() const {
  if (!stored_here_) return std::nullopt;
  std::optional<int64_t> next;
  if (!outcome_) next = std::min(deadline_us_, patient_until_us_);
  for (const Asked& asked : asked_) {
    if (asked.state != Asked::State::kWaiting) continue;
    const int64_t at = std::min(asked.silent_at_us, deadline_us_);
    next = std::min(next.value_or(at), at);
  }
  return next;
}

bool WriteQuorum::IsAwaited(size_t copy) const {
  return std::ranges::any_of(asked_, [copy](const Asked& asked) {
    return asked.copy == copy && asked.state == Asked::State::kWaiting;
  });
}

// Whether the owner of `copy` is in a quorum that falls short of PW, even if all owners that have
// been asked and have not failed store the write.
bool WriteQuorum::LacksOwners(const Copy& copy) const {
  if (levels_.pw == 0 && !options_.needs_majority) return false;
  const Standings standings = Count(true);
  for (size_t i = 0; i < kMostQuorums; ++i) {
    const bool counts = ((copy.quorums >> i) & 1) != 0;
    if (counts && standings[i].at_owners < of_quorum_[i]->pw) return true;
  }
  return false;
}

bool WriteQuorum::IsOutOfReach(size_t copy) const {
  const auto asked = std::ranges::find(asked_, copies_[copy].owner, &Asked::node);
  if (asked == asked_.end()) return !copies_[copy].healthy;
  return asked->state == Asked::State::kFailed || asked->state == Asked::State::kSilent;
}

// Returns the copy as it would be if each asked node that has not failed stored it on disk.
WriteQuorum::Copy WriteQuorum::Expected(size_t copy) const {
  Copy expected = copies_[copy];
  expected.durable = expected.durable || expected.stored();
  for (const Asked& asked : asked_) {
    // A silent node may still answer before the deadline.
    if (asked.copy != copy || asked.state == Asked::State::kFailed) continue;
    (IsOwner(asked) ? expected.at_owner : expected.at_fallback) = expected.durable = true;
  }
  return expected;
}

WriteQuorum::Standings WriteQuorum::Count(bool or_may_be) const {
  Standings standings;
  for (size_t quorum = 0; quorum < kMostQuorums && of_quorum_[quorum]; ++quorum) {
    Standing& standing = standings[quorum];
    int out_of_reach = 0;
    Standing elsewhere;  // counts the copies for owners that are only in the other quorum
    for (size_t i = 0; i < copies_.size(); ++i) {
      const Copy copy = or_may_be ? Expected(i) : copies_[i];
      const bool counts = ((copy.quorums >> quorum) & 1) != 0;
      if (counts && !copy.stored() && IsOutOfReach(i)) ++out_of_reach;
      Standing& of_copy = counts ? standing : elsewhere;
      of_copy.stored += copy.stored() ? 1 : 0;
      of_copy.at_owners += copy.at_owner ? 1 : 0;
      of_copy.durable += copy.durable ? 1 : 0;
    }
    standing.stored += std::min(out_of_reach, elsewhere.at_owners);
    standing.durable += std::min({out_of_reach, elsewhere.at_owners, elsewhere.durable});
  }
  return standings;
}

std::optional<WriteOutcome> WriteQuorum::ShortOf(const Standings& standings) const {
  for (size_t i = 0; i < kMostQuorums; ++i) {
    if (!of_quorum_[i]) continue;
    if (const auto shortfall = ShortOf(*of_quorum_[i], standings[i])) return shortfall;
  }
  return std::nullopt;
}

std::optional<WriteOutcome> WriteQuorum::ShortOf(const Levels& levels,
                                                 const Standing& standing) const {
  const auto shortfall = [](Level level, int reached, int needed) {
    return WriteOutcome{WriteKind::kUncertain, level, reached, needed};
  };
  if (standing.stored < levels.w) return shortfall(Level::kW, standing.stored, levels.w);
  if (standing.at_owners < levels.pw) return shortfall(Level::kPW, standing.at_owners, levels.pw);
  if (standing.durable < levels.dw) return shortfall(Level::kDW, standing.durable, levels.dw);
  return std::nullopt;
}

void WriteQuorum::Decide(const WriteOutcome& outcome) {
  outcome_ = outcome;
  outputs_.emplace_back(outcome);
}

// Called when the levels are reached. Acknowledges the write as soon as each owner that may have a
// lease has stored it, or is passed over for being too slow or out of reach.
void WriteQuorum::AwaitOwners(int64_t now_us) {
  patient_until_us_ = std::min(patient_until_us_, now_us + options_.patience_us);
  bool waits = false;
  for (size_t i = 0; i < copies_.size(); ++i) {
    Copy& copy = copies_[i];
    if (!copy.awaited || copy.at_owner) continue;
    copy.awaited = IsInTime(now_us) && !IsOutOfReach(i);
    waits |= copy.awaited;
    if (!copy.awaited) outputs_.emplace_back(PassOver{copy.owner});
  }
  if (!waits) Decide({});
}

// Takes the next steps after an input: decides the outcome if that is possible, asks more nodes
// while the levels are not reached, and puts out hints for the copies that no node is about to
// store.
void WriteQuorum::Advance(int64_t now_us) {
  if (!outcome_ && !ShortOf(Count(false))) {
    AwaitOwners(now_us);
  } else if (!outcome_) {
    patient_until_us_ = INT64_MAX;
    AskForMissing(now_us);
    AskMoreOwners(now_us);
    if (ShortOf(Count(true))) Decide(*ShortOf(Count(false)));
  }
  for (size_t i = 0; i < copies_.size(); ++i) {
    if (!IsAwaited(i)) HintIfNeeded(copies_[i]);
  }
}

void WriteQuorum::HintIfNeeded(Copy& copy) {
  if (copy.stored() || copy.hinted) return;
  copy.hinted = true;
  outputs_.emplace_back(StoreHint{copy.owner});
}

WriteQuorum::Outputs WriteQuorum::TakeOutputs() {
  return std::exchange(outputs_, {});
}

bool WriteQuorum::IsOver() const {
  return outcome_ && std::ranges::none_of(asked_, [](const Asked& asked) {
           return asked.state == Asked::State::kWaiting;
         });
}

boost::container::small_vector<NodeId, 3> WriteQuorum::OwnersWithoutCopy() const {
  boost::container::small_vector<NodeId, 3> owners;
  for (const Copy& copy : copies_) {
    if (!copy.stored()) owners.push_back(copy.owner);
  }
  return owners;
}

}  // namespace cartwheel::cluster
