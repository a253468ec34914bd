#include "cluster/decision/release_03.h"

#include <algorithm>
#include <set>

#include "storage/mutation.h"

namespace cartwheel::cluster {

Term Release03::Promised(Partition partition) {
  const OwnTeam* const team = teams_.Touch(partition);
  const bool counts = team != nullptr && !IsPlanted(Mutation::kLogFencesNoRelease03);
  return std::max(store_.promises().promised(partition),
                  counts ? team->replica().log().state().promised_to_log : kNoTerm);
}

// An owner that is not complete refuses, since it may have lost data and so forgotten its promises.
// But an owner to which the partition is still moving may vote before it is complete. That is safe,
// since until then release 0.3 needs a majority of the old owners too.
Refusal Release03::WhyNotServe(Partition partition, Term term) {
  // This is computed before Promised is read, as CompleteIfAllIsHere may raise this replica's
  // promise to that of the other owners.
  const bool votes = store_.IsComplete(partition) || collector_.CompleteIfAllIsHere(partition) ||
                     ring_.IsPreparedFor(self_, partition);
  if (term != kNoTerm && term < Promised(partition)) return Refusal::kLaterTerm;
  if (!votes || !store_.Owns(partition)) return Refusal::kRebuilding;
  const OwnTeam* const team = teams_.Touch(partition);
  if (team == nullptr) return Refusal::kNone;
  if (term != kNoTerm && term == team->replica().log().state().promised_to_log)
    return Refusal::kLaterTerm;
  return team->replica().has_unchosen() ? Refusal::kBusy : Refusal::kNone;
}

Refusal Release03::FenceTerm(Partition partition, Term term) {
  if (!store_.Owns(partition)) return Refusal::kNone;
  if (const Refusal refusal = WhyNotServe(partition, term); refusal != Refusal::kNone)
    return refusal;
  store_.promises().Promise(partition, term);
  OwnTeam* const team = teams_.Touch(partition);
  if (team != nullptr && term > team->replica().log().state().promised_to_log) {
    team->Resign();
    team->replica().log().Yield(term);
  }
  return Refusal::kNone;
}

// After a promise, this node also tells the other owners of release 0.3 the new term, since that
// release relies on being told of each promise.
void Release03::On(NodeId from, const AskPromise& message) {
  const auto& [partition, epoch, asked] = message;
  Refusal refusal = WhyNotServe(partition, asked);
  if (asked != kNoTerm && asked == Promised(partition)) refusal = Refusal::kLaterTerm;
  const bool promises = asked != kNoTerm && refusal == Refusal::kNone;
  if (promises) FenceTerm(partition, asked);
  TellPromise answer{partition, asked, Promised(partition), refusal};
  if (promises) answer.received = store_.vnodes().ReceivedWithTurn(partition);
  peers_.Send(from, answer);
  for (const NodeId owner : ring_.HoldersOf(partition)) {
    if (promises && owner != from && peers_.status().IsOfRelease03(owner))
      peers_.Send(owner, TellPromise{partition, asked, asked, Refusal::kLaterTerm});
  }
}

bool Release03::LacksEarlier(const Replicate& copy, Partition partition) {
  return copy.after && !store_.vnodes().HasReceivedInTurn(partition, *copy.after);
}

Refusal Release03::WhyNotBlock(std::span<const Message> messages) {
  Refusal worst = Refusal::kNone;
  std::set<Dot> brought;
  for (const Message& each : messages) {
    const auto* const copy = std::get_if<Replicate>(&each);
    if (copy == nullptr || copy->term == kNoTerm) continue;
    const Partition partition = PartitionOfKey(copy->ref.key);
    const Refusal refusal =
        store_.Owns(partition) ? WhyNotServe(partition, copy->term) : Refusal::kNone;
    if (refusal == Refusal::kLaterTerm) return refusal;
    if (refusal != Refusal::kNone || store_.page_work().IsHeld(copy->ref)) worst = Refusal::kBusy;
    const bool lacks_earlier = LacksEarlier(*copy, partition) && !brought.contains(*copy->after);
    if (worst == Refusal::kNone && (lacks_earlier || copy->epoch < ring_.EpochOf(partition)))
      worst = Refusal::kNeedsWhole;
    brought.insert(copy->dots.begin(), copy->dots.end());
  }
  return worst;
}

Refusal Release03::RefusalInBlock(const Replicate& copy, Refusal of_block) {
  const Partition partition = PartitionOfKey(copy.ref.key);
  if (copy.term == kNoTerm || copy.epoch < ring_.EpochOf(partition)) return Refusal::kNone;
  const Refusal own = store_.Owns(partition) ? WhyNotServe(partition, copy.term) : Refusal::kNone;
  return of_block == Refusal::kBusy && own != Refusal::kNone ? own : of_block;
}

}  // namespace cartwheel::cluster
