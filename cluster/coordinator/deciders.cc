#include "cluster/coordinator/deciders.h"

#include <algorithm>

#include "storage/mutation.h"

namespace cartwheel::cluster {

// During a move, of the owners before it and of those after it.
bool Deciders::IsMajority(Partition partition, const auto& counts) const {
  const auto holders = ring_.HoldersOf(partition);
  for (const uint8_t quorum : {kOfOwners, kOfOwnersAfter}) {
    size_t owners = 0;
    size_t counted = 0;
    for (size_t i = 0; i < holders.size(); ++i) {
      if ((ring_.QuorumsOf(partition, i) & quorum) == 0) continue;
      ++owners;
      counted += holders[i] == self_ || counts(holders[i]) ? 1 : 0;
    }
    if (owners > 0 && counted < MajorityOf(owners)) return false;
    if (IsPlanted(Mutation::kCountsOneSide)) break;
  }
  return true;
}

bool Deciders::ReachesMajority(Partition partition, bool has_room) const {
  return IsMajority(partition, [&](NodeId owner) {
    return peers_.IsHealthy(owner) && !(has_room && peers_.IsFull(owner));
  });
}

bool Deciders::AreMajority(Partition partition, std::span<const NodeId> others) const {
  return IsMajority(partition, [&](NodeId owner) { return std::ranges::count(others, owner) > 0; });
}

// The members of a new cluster begin by rebuilding, and clients should not wait for that.
bool Deciders::IsFit(Partition partition) {
  return store_.Owns(partition) &&
         (store_.IsComplete(partition) || collector_.CompleteIfAllIsHere(partition) ||
          IsPlanted(Mutation::kVotesAfterLoss));
}

// An owner that lost data has forgotten promises. A new owner votes before it is complete, since a
// majority of the old owners is needed too until then.
bool Deciders::Votes(Partition partition) {
  return IsFit(partition) || ring_.IsPreparedFor(self_, partition);
}

// ---- as the decider

Term Deciders::Enter(Partition partition, uint64_t ticket, int64_t until_us, Time now) {
  Office& office = offices_[partition];
  const Term term = store_.promises().held(partition);
  if (office.successors.empty() && office.waiting.empty() && Holds(partition, term) &&
      !store_.doubts().IsOverdue(partition) && store_.promises().HasNumbersLeft(partition)) {
    ++office.deciding;
    return term;
  }
  office.waiting.push_back({ticket, until_us});
  if (office.waiting.size() == 1) Advance(partition, office, now);
  return kNoTerm;
}

Term Deciders::Join(Partition partition) {
  const Term term = store_.promises().held(partition);
  if (!Holds(partition, term) || store_.doubts().IsOverdue(partition)) return kNoTerm;
  ++offices_[partition].deciding;
  return term;
}

void Deciders::TakeOver(Partition partition, int64_t until_us, Time now) {
  Office& office = offices_[partition];
  const bool holds = Holds(partition, store_.promises().held(partition));
  if ((holds && office.knows_all_promises) || !office.waiting.empty()) return;
  office.waiting.push_back({std::nullopt, until_us});
  Advance(partition, office, now);
}

Term Deciders::CaughtUpTerm(Partition partition, Time now) {
  const Term term = store_.promises().held(partition);
  if (!Holds(partition, term) || !store_.promises().HasNumbersLeft(partition)) return kNoTerm;
  Office& office = offices_[partition];
  if (!office.knows_all_promises) {
    TakeOver(partition, now.monotonic_us + 2 * options_.timeout_us, now);
    return kNoTerm;
  }
  std::erase_if(office.to_receive, [&](const ReceivedDots& theirs) {
    return store_.VnodeOf(partition).received.Includes(theirs);
  });
  return office.to_receive.empty() && office.knows_all_promises ? term : kNoTerm;
}

void Deciders::Leave(Partition partition) {
  Office& office = offices_[partition];
  if (--office.deciding == 0 && !(office.successors.empty() && office.waiting.empty()))
    next_us_ = 0;
}

bool Deciders::Holds(Partition partition, Term term) {
  return term != kNoTerm && store_.promises().held(partition) == term && IsFit(partition) &&
         offices_[partition].actor == store_.ActorOf(partition);
}

void Deciders::Deposed(Partition partition, Term term) {
  if (store_.promises().held(partition) == term) store_.promises().Resign(partition);
}

// ---- taking over

void Deciders::OnTime(Time now) {
  next_us_ = INT64_MAX;
  for (Partition partition = 0; partition < kPartitions; ++partition) {
    Office& office = offices_[partition];
    if (!office.waiting.empty() || !office.successors.empty()) Advance(partition, office, now);
  }
}

void Deciders::Advance(Partition partition, Office& office, Time now) {
  std::erase_if(office.waiting, [&](const Waiting& each) {
    if (now.monotonic_us < each.until_us && store_.Owns(partition)) return false;
    if (each.ticket) admitted_.push_back({*each.ticket, partition, kNoTerm});
    return true;
  });
  if (office.waiting.empty() || office.epoch != ring_.EpochOf(partition))
    office.phase = Phase::kIdle;
  if (office.phase != Phase::kIdle) CountAnswers(partition, office, now);
  const bool is_busy = office.deciding > 0 && store_.promises().held(partition) != kNoTerm;
  if (office.phase == Phase::kIdle && !is_busy) {
    for (const NodeId node : std::exchange(office.successors, {})) Answer(node, partition, kNoTerm);
    if (!office.waiting.empty() && now.monotonic_us >= office.since_us && IsFit(partition) &&
        !HasDoubts(partition))
      Begin(Phase::kSounds, partition, office, now);
  }
  if (!office.waiting.empty()) next_us_ = std::min(next_us_, now.monotonic_us + options_.retry_us);
}

void Deciders::Begin(Phase phase, Partition partition, Office& office, Time now) {
  office.phase = phase;
  office.since_us = now.monotonic_us;
  office.epoch = ring_.EpochOf(partition);
  office.actor = store_.ActorOf(partition);
  office.answers.clear();
  office.to_receive.clear();
  office.knows_all_promises = true;
  Promises& promises = store_.promises();
  promises.Resign(partition);
  AskPromise question{.partition = partition, .epoch = office.epoch};
  if (phase == Phase::kAsks) {
    question.term = office.term =
        TermAfter(std::max(office.term, promises.promised(partition)), now.unix_ms);
    promises.Promise(partition, office.term);
  }
  for (const NodeId owner : ring_.HoldersOf(partition)) {
    if (owner == self_ || !peers_.Send(owner, question)) office.answers[owner] = false;
  }
  CountAnswers(partition, office, now);
}

void Deciders::CountAnswers(Partition partition, Office& office, Time now) {
  const auto is_open = [&](NodeId owner) { return !office.answers.contains(owner); };
  const auto agrees = [&](NodeId owner) { return !is_open(owner) && office.answers.at(owner); };
  const auto may_agree = [&](NodeId owner) { return is_open(owner) || agrees(owner); };
  const auto is_awaited = [&](NodeId owner) { return is_open(owner) && peers_.IsHealthy(owner); };
  const int64_t passed_us = now.monotonic_us - office.since_us;
  const bool is_overtaken =
      office.phase == Phase::kAsks && store_.promises().promised(partition) != office.term;
  if (is_overtaken || !IsMajority(partition, agrees)) {
    if (!is_overtaken && passed_us < options_.timeout_us && IsMajority(partition, may_agree))
      return;
    office.phase = Phase::kIdle;
    office.since_us = now.monotonic_us + options_.retry_us;
  } else if (office.phase == Phase::kAsks) {
    ++take_overs_;
    store_.promises().Hold(partition);
    office.phase = Phase::kIdle;
    for (const Waiting& each : std::exchange(office.waiting, {})) {
      if (!each.ticket) continue;
      ++office.deciding;
      admitted_.push_back({*each.ticket, partition, office.term});
    }
  } else if (passed_us >= options_.patience_us ||
             std::ranges::none_of(ring_.HoldersOf(partition), is_awaited)) {
    Begin(Phase::kAsks, partition, office, now);
  }
}

void Deciders::On(NodeId from, const TellPromise& message, Time now) {
  if (message.promised > store_.promises().held(message.partition))
    store_.promises().Resign(message.partition);
  Office& office = offices_[message.partition];
  const bool asks = office.phase == Phase::kAsks;
  if (office.phase == Phase::kIdle || message.asked != (asks ? office.term : kNoTerm)) return;
  if (!asks) office.term = std::max(office.term, message.promised);
  if (asks && message.refusal == Refusal::kNone) {
    if (message.received) office.to_receive.push_back(*message.received);
    office.knows_all_promises &= message.received.has_value();
  }
  office.answers[from] |= message.refusal == Refusal::kNone;
  Advance(message.partition, office, now);
}

void Deciders::PeerUp() {
  for (Office& office : offices_) office.knows_all_promises = false;
}

// The peer may come back without what it has promised.
void Deciders::PeerDown(NodeId peer) {
  for (Office& office : offices_) {
    office.successors.erase(peer);
    if (office.phase != Phase::kIdle) office.answers[peer] = false;
  }
}

// ---- as another owner

void Deciders::On(NodeId from, const AskPromise& message, Time now) {
  Office& office = offices_[message.partition];
  const bool gives_way =
      office.phase == Phase::kSounds && !office.answers.contains(from) && from < self_;
  if (message.term != kNoTerm || gives_way) {
    Answer(from, message.partition, message.term);
  } else {
    office.successors.insert(from);
  }
  Advance(message.partition, office, now);
}

void Deciders::Answer(NodeId to, Partition partition, Term asked) {
  Promises& promises = store_.promises();
  if (asked == kNoTerm) promises.Resign(partition);
  const bool votes = Votes(partition);  // first, as it may take over the promises of other owners
  const bool is_taken = asked != kNoTerm && asked <= promises.promised(partition);
  const Refusal refusal = !votes                 ? Refusal::kRebuilding
                          : is_taken             ? Refusal::kLaterTerm
                          : HasDoubts(partition) ? Refusal::kBusy
                                                 : Fence(partition, asked);
  TellPromise answer{partition, asked, promises.promised(partition), refusal};
  const bool has_promised = asked != kNoTerm && refusal == Refusal::kNone;
  if (has_promised) answer.received = store_.ReceivedWithTurn(partition);
  peers_.Send(to, answer);
  if (!has_promised) return;
  for (const NodeId owner : ring_.HoldersOf(partition)) {
    if (owner != to) peers_.Send(owner, TellPromise{partition, asked, asked, Refusal::kLaterTerm});
  }
}

// Until its own decisions are stored by a majority or dropped, a node has no part in a later term.
bool Deciders::HasDoubts(Partition partition) const {
  return store_.doubts().LastOf(partition) != nullptr;
}

Refusal Deciders::WhyNotServe(Partition partition, Term term) {
  if (term == kNoTerm || !store_.Owns(partition)) return Refusal::kNone;
  const bool votes = Votes(partition);  // first, as it may take over the promises of other owners
  if (term < store_.promises().promised(partition)) return Refusal::kLaterTerm;
  if (!votes) return Refusal::kRebuilding;
  return HasDoubts(partition) ? Refusal::kBusy : Refusal::kNone;
}

Refusal Deciders::Fence(Partition partition, Term term) {
  const Refusal refusal = WhyNotServe(partition, term);
  if (refusal != Refusal::kNone || term == kNoTerm || !store_.Owns(partition)) return refusal;
  if (!IsPlanted(Mutation::kForgetsPromises)) store_.promises().Promise(partition, term);
  return Refusal::kNone;
}

}  // namespace cartwheel::cluster
