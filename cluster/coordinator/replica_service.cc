#include "cluster/coordinator/replica_service.h"

#include <algorithm>
#include <optional>
#include <set>

#include "cluster/base/slot.h"
#include "cluster/replica/page_answers.h"
#include "cluster/replica/take_copy.h"
#include "cluster/wire/message_codec.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {

namespace {

// Whether the copy was sent by the coordinator of a write, and not by a read repair, the delivery
// of a hint or a RegionStream. A read repair has no id, and IsDelivery is true for both others.
bool IsOfWrite(const Replicate& copy) {
  return copy.id != RequestId{} && !HintDelivery::IsDelivery(copy.id);
}

}  // namespace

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
  const uint64_t logged = parts_.teams.logged_merges();
  const Refusal refusal = verdict == EpochGate::Verdict::kStale
                              ? Refusal::kStale
                              : ApplyCopy(from, message, partition, now);
  const auto is_carried = [&](NodeId peer) {
    return parts_.teams.logged_merges() != logged && parts_.teams.Carries(partition, peer);
  };
  if (message.passes_on && refusal == Refusal::kNone)
    parts_.regions.stream().PassOn(message, partition, is_carried, now);
  AnswerCopy(from, message.id, partition, refusal);
}

Refusal ReplicaService::ApplyCopy(NodeId from, const Replicate& message, Partition partition,
                                  Time now) {
  const bool owner = ring_.Owns(self_, partition);
  if (message.hint_for == kNoNode) {
    if (!owner || message.target != store_.vnodes().ActorOf(partition)) return Refusal::kWrongActor;
  } else if (owner && !store_.IsComplete(partition)) {
    return Refusal::kRebuilding;
  } else if (status_.is_leaving) {
    return Refusal::kBusy;
  }
  turn_.NoteUncommitted();
  if (message.wants_durable) store_.SyncNextCommit();
  if (message.dots.empty() && message.container == Container()) return Refusal::kNone;
  const Refusal refusal =
      TakeCopy(store_,
               {.ref = message.ref,
                .dots = {message.dots.data(), message.dots.size()},
                .container = message.container,
                .delta = message.delta,
                .is_in_place = message.is_in_place,
                .hint_for = message.hint_for,
                .cause = message.id == RequestId{} ? Cause::kRepair : Cause::kCopy},
               now.unix_ms);
  if (refusal != Refusal::kNone) return refusal;
  statistics_.changes_in_place += message.is_in_place ? 1 : 0;
  parts_.teams.NoteWrite(partition, from);
  if (IsOfWrite(message)) store_.evictor().NoteCopy(message.ref, now.unix_ms);
  if (message.hint_for != kNoNode) parts_.repair.delivery().Wake(now.monotonic_us);
  return Refusal::kNone;
}

// A refusal is sent at once. A copy that is taken is acknowledged after the commit.
void ReplicaService::AnswerCopy(NodeId from, RequestId id, Partition partition, Refusal refusal) {
  statistics_.NoteCopy(refusal);
  if (id == RequestId{}) return;
  const ActorId actor = store_.vnodes().ActorOf(partition);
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

// Sends the acknowledgements of this turn's copies, or refusals if the commit has failed. The
// copies of an atomic block come in one message (Together), and their answers go back in one. If
// one answer came late, the coordinator would send that key to a stand-in without the other keys.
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
    std::optional<Outbox::Whole> whole;
    if (end - at > 1) whole.emplace(peers_.outbox());
    for (; at != end; ++at) {
      peers_.Send(at->to, ReplicateReply{.id = at->id,
                                         .refusal = committed ? Refusal::kNone : Refusal::kFull,
                                         .durable = committed && durable,
                                         .actor = at->actor});
    }
  }
  answers_.clear();
}

// ---- the copies of an atomic block

ReplicaService::Block ReplicaService::BeginBlock(std::span<const Message> messages) {
  return {.refusal = WhyNotBlock(messages), .first_answer = answers_.size()};
}

// Returns why this replica refuses all copies of a block, or kNone. With a full disk it refuses all
// if any needs room, or it would store the block's deletions without its values. If one copy names
// another actor than this replica's, it refuses all too, so that they are sent again together.
// If one delta does not fit, it refuses all and asks for whole copies.
Refusal ReplicaService::WhyNotBlock(std::span<const Message> messages) {
  const auto needs_room = [](const Message& each) {
    const auto* const copy = std::get_if<Replicate>(&each);
    return copy != nullptr && (copy->is_in_place || !copy->container.IsDeleted());
  };
  if (parts_.disk.is_full() && std::ranges::any_of(messages, needs_room)) return Refusal::kFull;
  const auto is_for_another = [this](const Message& each) {
    const auto* const copy = std::get_if<Replicate>(&each);
    return copy != nullptr && IsOfWrite(*copy) && copy->hint_for == kNoNode &&
           copy->target != store_.vnodes().ActorOf(PartitionOfKey(copy->ref.key));
  };
  if (std::ranges::any_of(messages, is_for_another)) return Refusal::kWrongActor;
  const auto needs_whole = [this](const Message& each) {
    const auto* const copy = std::get_if<Replicate>(&each);
    return copy != nullptr && copy->is_in_place && IsOfWrite(*copy) &&
           !store_.merger().FitsInPlace(copy->ref, copy->container, *copy->delta,
                                        {copy->dots.data(), copy->dots.size()});
  };
  return std::ranges::any_of(messages, needs_whole) ? Refusal::kNeedsWhole : Refusal::kNone;
}

bool ReplicaService::Refuses(NodeId from, const Message& message, const Block& block) {
  const auto* const copy = std::get_if<Replicate>(&message);
  if (copy == nullptr) return false;
  const Refusal refusal =
      IsOfWrite(*copy) || block.refusal == Refusal::kFull ? block.refusal : Refusal::kNone;
  if (refusal == Refusal::kNone) return false;
  AnswerCopy(from, copy->id, PartitionOfKey(copy->ref.key), refusal);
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
  const auto container = store_.LoadContainer(message.ref, loaded_);
  ReadReply reply{.id = message.id, .complete = store_.IsComplete(partition)};
  if (!container) {
    reply.refusal = Refusal::kFailed;
  } else {
    reply.actor = store_.vnodes().ActorOf(partition);
    reply.received = store_.vnodes().ReceivedOf(partition, message.session_dots);
    if (store_.Owns(partition)) reply.intent = store_.block_records().IntentOn(message.ref);
    reply.as_known =
        reply.complete && message.known && *message.known == DigestOf(**container, encoded_);
    const bool tells = !reply.as_known && (!(*container)->context.empty() || (*container)->paging);
    if (tells) reply.container = **container;
    if (message.pages && (*container)->paging) {
      auto told = TellPages(store_.pages(), *store_.LargeOf(loaded_), *message.pages);
      told ? void(reply.pages = *std::move(told)) : void(reply.refusal = told.error());
    }
  }
  if (!turn_.has_staged()) {
    peers_.SendAnyway(from, reply);
  } else if (peers_.Send(from, reply)) {
    shown_.emplace_back(from, message.id);
  }
}

void ReplicaService::On(NodeId from, const Fetch& message, Time now) {
  constexpr uint64_t kMostPartBytes = 4UL << 20;
  // The answer to a Fetch carries one part of a partition. A part of this size takes about half a
  // millisecond here and at the receiver, and the clients of both nodes wait during that time.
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

  parts_.repair.horizons().Tell(from, message.partition);
  const auto part =
      store_.reader().ReadPart(message.partition, message.after, message.known,
                               std::min(message.max_bytes, kMostPartBytes), kRecordsPerPart);
  reply.word = store_.incarnations().WordOn(message.partition);
  reply.next = part.next;
  reply.last = part.last;
  turn_.NoteUncommitted();  // the reply leaves only if the turn's commit succeeds
  if (!peers_.Send(from, WithRecords<Fetched>{reply, {part.count, part.records}})) {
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
    reply.word = store_.incarnations().WordOn(message.partition);
    turn_.NoteUncommitted();
  }
  peers_.Send(from, reply);
}

}  // namespace cartwheel::cluster
