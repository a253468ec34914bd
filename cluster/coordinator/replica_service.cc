#include "cluster/coordinator/replica_service.h"

#include <algorithm>
#include <optional>
#include <set>

#include "cluster/base/slot.h"
#include "cluster/replica/page_answers.h"
#include "cluster/wire/message_codec.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {

ReplicaService::ReplicaService(const NodeContext& context, const Parts& parts)
    : self_(context.self),
      store_(context.store),
      ring_(context.ring),
      peers_(context.peers),
      status_(context.status),
      turn_(context.turn),
      statistics_(context.statistics),
      parts_(parts) {}

// ---- copies

void ReplicaService::On(NodeId from, const Replicate& message, Time now) {
  const Partition partition = PartitionOfKey(message.ref.key);
  const auto verdict = parts_.epochs.Admit(from, message, ring_.EpochOf(partition), now);
  if (verdict == EpochGate::Verdict::kParked) return;
  const Refusal refusal =
      verdict == EpochGate::Verdict::kStale ? Refusal::kStale : ApplyCopy(message, partition, now);
  if (message.passes_on && refusal == Refusal::kNone)
    parts_.regions.stream().PassOn(message, partition, now);
  AnswerCopy(from, message.id, partition, refusal);
}

bool ReplicaService::LacksEarlier(const Replicate& message, Partition partition) {
  return message.after && !store_.HasReceivedInTurn(partition, *message.after);
}

Refusal ReplicaService::ApplyCopy(const Replicate& message, Partition partition, Time now) {
  const bool owner = ring_.Owns(self_, partition);
  if (message.hint_for == kNoNode) {
    // The fence keeps a decision from an incarnation that must not have it.
    const bool is_meant = message.target == store_.ActorOf(partition) || message.term != kNoTerm;
    if (!owner || !is_meant) return Refusal::kWrongActor;
  } else if (owner && !store_.IsComplete(partition)) {
    return Refusal::kRebuilding;
  } else if (status_.is_leaving) {
    return Refusal::kBusy;
  }
  if (message.term != kNoTerm && !IsPlanted(Mutation::kTakesEarlierTerms)) {
    const Refusal refusal = parts_.deciders.Fence(partition, message.term);
    if (refusal != Refusal::kNone) return refusal;
  }
  if (LacksEarlier(message, partition)) return Refusal::kNeedsWhole;
  turn_.Stage();
  if (message.wants_durable) store_.SyncNextCommit();
  if (message.dots.empty() && message.container == Container()) return Refusal::kNone;
  if (message.is_in_place) {
    if (message.hint_for != kNoNode ||
        !store_.MakeInPlace(message.ref, message.container, *message.delta, message.dots,
                            now.unix_ms))
      return Refusal::kNeedsWhole;
    ++statistics_.changes_in_place;
    store_.evictor().NoteCopy(message.ref, now.unix_ms);
    return Refusal::kNone;
  }
  std::optional<OwnedContainer> whole;
  if (message.delta) whole = store_.WholeCopyOf(message.ref, message.container, *message.delta);
  if (message.delta && !whole) return Refusal::kNeedsWhole;
  const Container& copy = whole ? whole->get() : message.container;
  const Cause cause = message.id == RequestId{} ? Cause::kRepair : Cause::kCopy;
  const auto applied = store_.MergeCopy(message.ref, copy, message.dots, now.unix_ms, cause);
  if (!applied) return applied.error();
  // Read repairs, which nobody waits for, and hints that are handed on tell of no use.
  const bool is_write = message.id != RequestId{} && !HintDelivery::IsDelivery(message.id);
  if (is_write) store_.evictor().NoteCopy(message.ref, now.unix_ms);
  if (message.hint_for != kNoNode) {
    store_.AddHint(message.hint_for, message.ref, message.dots, now.unix_ms, &copy);
    parts_.repair.delivery().Wake(now.monotonic_us);
  }
  return Refusal::kNone;
}

// One that is taken is acknowledged once it is committed.
void ReplicaService::AnswerCopy(NodeId from, RequestId id, Partition partition, Refusal refusal) {
  ++(refusal == Refusal::kNone         ? statistics_.copies_applied
     : refusal == Refusal::kNeedsWhole ? statistics_.deltas_refused
                                       : statistics_.copies_refused);
  if (id == RequestId{}) return;
  const ActorId actor = store_.ActorOf(partition);
  if (refusal == Refusal::kNone) {
    answers_.push_back({.to = from, .id = id, .actor = actor});
  } else {
    peers_.SendAnyway(from, ReplicateReply{.id = id, .refusal = refusal, .actor = actor});
  }
}

void ReplicaService::Committed(bool committed, bool durable) {
  constexpr size_t kScratchKept = 1 << 20;
  if (encoded_.capacity() > kScratchKept) std::string().swap(encoded_);
  loaded_.Trim();
  if (!committed) {
    for (const auto& [to, id] : shown_)
      peers_.Send(to, ReadReply{.id = id, .refusal = Refusal::kFailed});
  }
  shown_.clear();
  SendAnswers(committed, durable);
}

// Those to copies that came as a whole go back as a whole: if one of them were late, its key alone
// would go to a node that stands in.
void ReplicaService::SendAnswers(bool committed, bool durable) {
  for (auto at = answers_.begin(); at != answers_.end();) {
    const NodeId to = at->to;
    const bool has_more = at + 1 != answers_.end() && at[1].to == to;
    if (committed && has_more) {
      Stored stored{.durable = durable};
      stored.ids.reserve(static_cast<size_t>(answers_.end() - at));
      for (; at != answers_.end() && at->to == to; ++at)
        stored.ids.push_back(static_cast<uint64_t>(at->id));
      peers_.Send(to, stored);
      continue;
    }
    const auto end = std::ranges::find(at + 1, answers_.end(), false, &Answer::follows);
    std::optional<Peers::Whole> whole;
    if (end - at > 1) whole.emplace(peers_);
    for (; at != end; ++at) {
      peers_.Send(at->to, ReplicateReply{.id = at->id,
                                         .refusal = committed ? Refusal::kNone : Refusal::kFull,
                                         .durable = committed && durable,
                                         .actor = at->actor});
    }
  }
  answers_.clear();
}

// ---- the copies of a block

bool ReplicaService::AreAhead(std::span<const Message> messages) const {
  return std::ranges::any_of(messages, [this](const Message& each) {
    const auto* const copy = std::get_if<Replicate>(&each);
    return copy != nullptr && copy->term != kNoTerm &&
           copy->epoch > ring_.EpochOf(PartitionOfKey(copy->ref.key));
  });
}

ReplicaService::Block ReplicaService::BeginBlock(std::span<const Message> messages) {
  return {.refusal = WhyNotBlock(messages), .first_answer = answers_.size()};
}

// Returns why this replica takes none of the copies of a block. With a full disk it would take the
// deletions without the values. And it takes decisions only if it takes all of them.
Refusal ReplicaService::WhyNotBlock(std::span<const Message> messages) {
  Refusal worst = Refusal::kNone;
  std::set<Dot> brought;
  for (const Message& each : messages) {
    const auto* const copy = std::get_if<Replicate>(&each);
    if (copy == nullptr) continue;
    if (parts_.disk.is_full() && (copy->is_in_place || !copy->container.IsDeleted()))
      return Refusal::kFull;
    const Partition partition = PartitionOfKey(copy->ref.key);
    if (copy->term == kNoTerm || IsPlanted(Mutation::kTakesEarlierTerms)) continue;
    const Refusal refusal = parts_.deciders.WhyNotServe(partition, copy->term);
    if (refusal == Refusal::kLaterTerm) return refusal;
    if (refusal != Refusal::kNone || store_.page_work().IsHeld(copy->ref)) worst = Refusal::kBusy;
    const bool lacks_earlier = LacksEarlier(*copy, partition) && !brought.contains(*copy->after);
    if (worst == Refusal::kNone && (lacks_earlier || copy->epoch < ring_.EpochOf(partition)))
      worst = Refusal::kNeedsWhole;
    brought.insert(copy->dots.begin(), copy->dots.end());
  }
  return worst;
}

bool ReplicaService::Refuses(NodeId from, const Message& message, const Block& block) {
  const auto* const copy = std::get_if<Replicate>(&message);
  if (copy == nullptr || block.refusal == Refusal::kNone) return false;
  const Partition partition = PartitionOfKey(copy->ref.key);
  const bool is_judged_alone = copy->term == kNoTerm || copy->epoch < ring_.EpochOf(partition);
  if (block.refusal != Refusal::kFull && is_judged_alone) return false;
  const Refusal own = parts_.deciders.WhyNotServe(partition, copy->term);
  AnswerCopy(from, copy->id, partition,
             block.refusal == Refusal::kBusy && own != Refusal::kNone ? own : block.refusal);
  return true;
}

void ReplicaService::EndBlock(const Block& block) {
  for (size_t i = block.first_answer + 1; i < answers_.size(); ++i) answers_[i].follows = true;
}

// ---- reads and fetches

void ReplicaService::On(NodeId from, const Read& message, Time now) {
  const Partition partition = PartitionOfKey(message.ref.key);
  const auto verdict = parts_.epochs.Admit(from, message, ring_.EpochOf(partition), now);
  if (verdict == EpochGate::Verdict::kParked) return;
  if (verdict == EpochGate::Verdict::kStale) {
    peers_.Send(from, ReadReply{.id = message.id, .refusal = Refusal::kStale});
    return;
  }
  if (const Refusal refusal = parts_.deciders.Fence(partition, message.term);
      refusal != Refusal::kNone) {
    peers_.SendAnyway(from, ReadReply{.id = message.id, .refusal = refusal});
    return;
  }
  turn_.Stage(message.term != kNoTerm && store_.promises().has_unstored());
  const auto container = store_.LoadContainer(message.ref, loaded_);
  ReadReply reply{.id = message.id, .complete = store_.IsComplete(partition)};
  if (!container) {
    reply.refusal = Refusal::kFailed;
  } else {
    reply.actor = store_.ActorOf(partition);
    reply.received = store_.ReceivedOf(partition, message.session_dots);
    reply.as_known =
        reply.complete && message.known && *message.known == DigestOf(**container, encoded_);
    const bool tells = !reply.as_known && (!(*container)->context.empty() || (*container)->paging);
    if (tells) reply.container = **container;
    if (message.pages && (*container)->paging) {
      auto told = TellPages(store_.pages(), *store_.LargeOf(loaded_), *message.pages);
      told ? void(reply.pages = *std::move(told)) : void(reply.refusal = told.error());
    }
  }
  if (store_.doubts().LastOf(partition, message.ref) != nullptr) {
    if (!parts_.repair.gate().Send(from, message.ref, reply))
      peers_.SendAnyway(from, ReadReply{.id = message.id, .refusal = Refusal::kBusy});
  } else if (!turn_.has_staged()) {
    peers_.SendAnyway(from, reply);
  } else if (peers_.Send(from, reply)) {
    shown_.emplace_back(from, message.id);
  }
}

void ReplicaService::On(NodeId from, const Fetch& message, Time now) {
  constexpr uint64_t kMostPartBytes = 4UL << 20;
  // About half a millisecond, here and where it is taken in: clients of both wait for that.
  constexpr size_t kRecordsPerPart = 100;
  const uint64_t own = ring_.EpochOf(message.partition);
  Fetched reply{.id = message.id};
  const bool unfenced = IsPlanted(Mutation::kSkipsSource);
  const auto verdict =
      unfenced ? EpochGate::Verdict::kServe : parts_.epochs.Admit(from, message, own, now);
  if (verdict == EpochGate::Verdict::kParked) return;
  if (verdict == EpochGate::Verdict::kStale) {
    reply.refusal = Refusal::kStale;
  } else if (!ring_.Owns(self_, message.partition)) {
    reply.refusal = Refusal::kWrongActor;
  }
  if (reply.refusal != Refusal::kNone) {
    peers_.Send(from, reply);
    return;
  }

  const auto part =
      store_.reader().ReadPart(message.partition, message.after, message.known,
                               std::min(message.max_bytes, kMostPartBytes), kRecordsPerPart);
  reply.word = store_.WordOn(message.partition);
  reply.next = part.next;
  reply.last = part.last;
  turn_.Stage();  // its commit makes sure of what is sent
  if (!parts_.repair.gate().Send(from, message.partition,
                                 FetchedEncoded{reply, part.count, part.records})) {
    peers_.Send(from, Fetched{.id = message.id, .refusal = Refusal::kFailed});
  }
}

void ReplicaService::On(NodeId from, const AskWord& message, Time now) {
  const uint64_t own = ring_.EpochOf(message.partition);
  const auto verdict = parts_.epochs.Admit(from, message, own, now);
  if (verdict == EpochGate::Verdict::kParked) return;
  Fetched reply{.id = message.id, .last = true};
  if (verdict == EpochGate::Verdict::kStale) {
    reply.refusal = Refusal::kStale;
  } else if (!ring_.Owns(self_, message.partition)) {
    reply.refusal = Refusal::kWrongActor;
  } else {
    reply.word = store_.WordOn(message.partition);
    turn_.Stage();
  }
  peers_.Send(from, reply);
}

}  // namespace cartwheel::cluster
