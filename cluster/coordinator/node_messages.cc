// A node as a replica, and what it makes of others' answers.
#include <algorithm>
#include <utility>

#include "cluster/base/slot.h"
#include "cluster/coordinator/node.h"
#include "cluster/record/pages.h"
#include "cluster/replica/page_answers.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {
namespace {

// Once it has said that it owes nobody anything, it is taken out: what came after that would be
// lost.
bool IsLeaving(const Ring& ring, NodeId self) {
  const auto own = std::ranges::find(ring.members(), self, &Member::node);
  return own != ring.members().end() && own->weight == 0;
}

// The answer that lacks a replacement of the items may be older than the pages that belong to it
// (R15). If it lacks that once more, its replica is stale.
constexpr uint64_t kMostAttemptsForCleared = 2;
bool DiffersInCleared(const Container* answer, const Container& others) {
  return answer != nullptr && answer->paging && others.paging &&
         DecodeCleared(answer->paging->cleared) != DecodeCleared(others.paging->cleared);
}

}  // namespace

void Node::OnMessage(NodeId from, const Message& message, Time now) {
  if (!peers_.IsMember(from)) return;
  peers_.Heard(from, now.monotonic_us);
  std::visit([&](const auto& m) { On(from, m, now); }, message);
}

void Node::On(NodeId from, const Replicate& message, Time now) {
  const Partition partition = PartitionOfKey(message.ref.key);
  const Fence fence = Admit(from, message, ring_.EpochOf(partition), now);
  if (fence == Fence::kNotYet) return;
  AnswerCopy(from, message.id, partition,
             fence == Fence::kStale ? Refusal::kStale : ApplyCopy(message, partition, now));
}

// One that is taken is acknowledged once it is committed.
void Node::AnswerCopy(NodeId from, RequestId id, Partition partition, Refusal refusal) {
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

// Those to copies that came as a whole go back as a whole: if one of them were late, its key alone
// would go to a node that stands in.
void Node::SendAnswers(bool committed, bool durable) {
  for (auto at = answers_.begin(); at != answers_.end();) {
    const NodeId to = at->to;
    const bool has_more = at + 1 != answers_.end() && at[1].to == to;
    if (committed && has_more && peers_.Takes(to, kTakesTerms)) {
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

Refusal Node::ApplyCopy(const Replicate& message, Partition partition, Time now) {
  const bool owner = ring_.Owns(options_.self, partition);
  if (message.hint_for == kNoNode) {
    if (!owner || message.target != store_.ActorOf(partition)) return Refusal::kWrongActor;
  } else if (owner && !store_.IsComplete(partition)) {
    return Refusal::kRebuilding;
  } else if (owns_nothing_ && IsLeaving(ring_, options_.self)) {
    return Refusal::kBusy;
  }
  if (message.term != kNoTerm && !IsPlanted(Mutation::kTakesEarlierTerms)) {
    const Refusal refusal = deciders_.Fence(partition, message.term);
    if (refusal != Refusal::kNone) return refusal;
  }
  staged_ = true;
  if (message.wants_durable) store_.SyncNextCommit();
  std::optional<OwnedContainer> whole;
  if (message.delta) whole = store_.WholeCopyOf(message.ref, message.container, *message.delta);
  if (message.delta && !whole) return Refusal::kNeedsWhole;
  const Container& copy = whole ? whole->get() : message.container;
  const auto applied = store_.MergeCopy(message.ref, copy, message.dots, now.unix_ms);
  if (!applied) return applied.error();
  // Read repairs, which nobody waits for, and hints that are handed on tell of no use.
  const bool is_write = message.id != RequestId{} && !HintDelivery::IsDelivery(message.id);
  if (is_write) store_.evictor().NoteCopy(message.ref, now.unix_ms);
  if (message.hint_for != kNoNode) {
    store_.AddHint(message.hint_for, message.ref, message.dots, now.unix_ms, &copy);
    delivery_.Wake(now.monotonic_us);
  }
  return Refusal::kNone;
}

void Node::On(NodeId from, const ReplicateReply& message, Time now) {
  if (message.id == RequestId{}) return peers_.SetFull(from, message.refusal == Refusal::kFull);
  if (HintDelivery::IsDelivery(message.id)) {
    staged_ = true;
    if (delivery_.Answered(from, message, now.monotonic_us) && message.refusal == Refusal::kNone) {
      ++statistics_.hints_delivered;
    }
    return;
  }
  Request* const request = FindByWire(message.id);
  auto* const quorum = request == nullptr ? nullptr : std::get_if<WriteQuorum>(&request->quorum);
  if (quorum == nullptr) return;
  if (message.refusal == Refusal::kStale) {
    KnowsMore(from);
    // It begins again when this node knows of them too.
    if (!quorum->outcome()) return;
  }
  if (message.actor != ActorId{} && ring_.Owns(from, request->partition)) {
    peers_.LearnActor(from, request->partition, message.actor);
  }
  if (message.refusal == Refusal::kLaterTerm) deciders_.Deposed(request->partition, request->term);
  if (message.refusal == Refusal::kNone) {
    if (quorum->IsInTime(now.monotonic_us)) peers_.WaitForAgain(from);
    peers_.NoteAnswer(from, now.monotonic_us - request->began_us);
    quorum->Acknowledged(from, message.durable, now.monotonic_us);
  } else if (message.refusal != Refusal::kNeedsWhole ||
             !SendCopy(*request, *quorum, {from, kNoNode})) {
    quorum->Refused(from, message.refusal, now.monotonic_us);
  }
  Pump(*request, now);
}

void Node::On(NodeId from, const Read& message, Time now) {
  const Partition partition = PartitionOfKey(message.ref.key);
  const Fence fence = Admit(from, message, ring_.EpochOf(partition), now);
  if (fence == Fence::kNotYet) return;
  if (fence == Fence::kStale) {
    peers_.Send(from, ReadReply{.id = message.id, .refusal = Refusal::kStale});
    return;
  }
  if (const Refusal refusal = deciders_.Fence(partition, message.term); refusal != Refusal::kNone) {
    peers_.SendAnyway(from, ReadReply{.id = message.id, .refusal = refusal});
    return;
  }
  staged_ |= message.term != kNoTerm && store_.promises().has_unstored();
  const auto container = store_.ReadContainer(message.ref);
  ReadReply reply{.id = message.id, .complete = store_.IsComplete(partition)};
  if (!container) {
    reply.refusal = Refusal::kFailed;
  } else {
    reply.actor = store_.ActorOf(partition);
    reply.received = ReceivedOf(message.session_dots, partition);
    reply.as_known =
        reply.complete && message.known && *message.known == DigestOf(**container, encoded_);
    const bool tells = !reply.as_known && (!(*container)->context.empty() || (*container)->paging);
    if (tells) reply.container = **container;
    if (message.pages && (*container)->paging) {
      auto told = TellPages(store_.pages(), *store_.large(), *message.pages);
      told ? void(reply.pages = *std::move(told)) : void(reply.refusal = told.error());
    }
  }
  if (!staged_) {
    peers_.SendAnyway(from, reply);
  } else if (peers_.Send(from, reply)) {
    shown_.emplace_back(from, message.id);
  }
}

void Node::On(NodeId from, const ReadReply& message, Time now) {
  Request* const request = FindByWire(message.id);
  auto* const quorum = request == nullptr ? nullptr : std::get_if<ReadQuorum>(&request->quorum);
  if (quorum == nullptr || request->failed) return;
  if (message.refusal == Refusal::kStale) {
    KnowsMore(from);
    if (!quorum->outcome()) return;
  }
  if (message.refusal == Refusal::kLaterTerm) deciders_.Deposed(request->partition, request->term);
  const bool is_paged = request->pages.is_paged || (message.container && message.container->paging);
  if (is_paged && !CatchUp(*request, from, message, now)) return;
  peers_.NoteAnswer(from, now.monotonic_us - request->began_us);
  // Who is the same as something that it was not told, or rebuilds and says so, is not believed.
  const bool in_vain = message.as_known && !(message.complete && request->known);
  if (message.refusal != Refusal::kNone || in_vain) {
    quorum->Lost(from, now.monotonic_us);
  } else {
    const bool is_owner = ring_.Owns(from, request->partition);
    if (is_owner) peers_.LearnActor(from, request->partition, message.actor);
    const Container* container = message.container ? &*message.container : nullptr;
    // A stand-in, and an owner that rebuilds, may hold what was deleted and forgotten (R14).
    const bool may_be_old =
        container != nullptr &&
        (is_owner ? !message.complete : !IsPlanted(Mutation::kBelievesOldHints));
    std::optional<Container> kept;
    if (may_be_old && JudgesForgotten(request->partition)) {
      kept = store_.WithoutForgotten(request->ref(), *container, now.unix_ms);
    } else if (may_be_old && !is_owner && !quorum->outcome() && NoteOldHint(*request, *container)) {
      return Restart(*request, now);
    } else if (is_owner && message.complete && !message.as_known && request->old_hints) {
      kept = request->old_hints->WithDeletions(message.container.value_or(Container()),
                                               message.received);
    }
    if (kept) container = &*kept;
    if (!quorum->outcome() && request->attempt < kMostAttemptsForCleared &&
        DiffersInCleared(container, quorum->merged()))
      return Restart(*request, now);
    if (message.pages && container != nullptr && !ring_.Owns(options_.self, request->partition)) {
      container = &kept.emplace(Sync(*container, message.pages->pages));
    }
    quorum->Answered(from,
                     {.container = container,
                      .complete = message.complete,
                      .actor = message.actor,
                      .received = message.received,
                      .same_as = message.as_known ? options_.self : kNoNode},
                     now.monotonic_us);
  }
  Pump(*request, now);
}

// Returns whether the answer is one for the quorum. If not, the request may be gone.
bool Node::CatchUp(Request& request, NodeId from, const ReadReply& message, Time now) {
  using Next = PageCatchUp::Next;
  auto& quorum = std::get<ReadQuorum>(request.quorum);
  if (request.pages.failures != catch_up_.failures() || request.epoch != EpochNowOf(request)) {
    Restart(request, now);
    return false;
  }
  request.pages.is_too_large |= message.refusal == Refusal::kTooLarge;
  if (message.refusal != Refusal::kNone) return true;
  const PageCatchUp::Taken taken =
      catch_up_.Take(from, request.ref(), request.pages, message, now.unix_ms);
  staged_ |= taken.merged;
  if (staged_ && std::exchange(request.shows_turn, turn_) != turn_)
    read_of_turn_.push_back(request.id);
  for (const auto& [peer, id] : std::exchange(catch_up_.waiting(), {})) {
    Request* const other = FindByWire(id);
    if (other == nullptr || (other == &request && peer == from)) continue;
    const bool is_told =
        peer == from && other->ref() == request.ref() && request.pages.places.empty();
    if (is_told) std::get<ReadQuorum>(other->quorum).Prolong(from, now.monotonic_us);
    if (is_told && taken.next == Next::kCounts) {
      AskForRead(*other, std::get<ReadQuorum>(other->quorum), from, now);
      Pump(*other, now);
    } else {
      catch_up_.waiting().emplace_back(peer, id);
    }
  }
  if (taken.next == Next::kCounts) return true;
  taken.next == Next::kFailed ? quorum.Lost(from, now.monotonic_us)
                              : quorum.Prolong(from, now.monotonic_us);
  if (taken.next == Next::kAsksAgain) AskForRead(request, quorum, from, now);
  if (taken.next == Next::kWaits) catch_up_.waiting().emplace_back(from, request.wire_id());
  Pump(request, now);
  return false;
}

// A replica whose disk is full would take the deletions of a step without its values: it takes
// neither. What the messages set off goes back as a whole, too: requests that begin again, say.
void Node::On(NodeId from, const Together& message, Time now) {
  const Peers::Whole whole(peers_);
  std::vector<Message> messages;
  for (const Frame& frame : FramesOf(message)) messages.push_back(*DecodeMessage(frame));
  const auto brings_value = [](const Message& each) {
    const auto* const copy = std::get_if<Replicate>(&each);
    return copy != nullptr && !copy->container.IsDeleted();
  };
  const bool refuses = is_full() && std::ranges::any_of(messages, brings_value);
  const size_t answers = answers_.size();
  for (const Message& each : messages) {
    const auto* const copy = std::get_if<Replicate>(&each);
    if (refuses && copy != nullptr) {
      AnswerCopy(from, copy->id, PartitionOfKey(copy->ref.key), Refusal::kFull);
    } else {
      OnMessage(from, each, now);
    }
  }
  for (size_t i = answers + 1; i < answers_.size(); ++i) answers_[i].follows = true;
}

void Node::On(NodeId from, const Ping& message, Time) {
  peers_.SendAnyway(from, Pong{.nonce = message.nonce});
}

void Node::On(NodeId from, const Pong& message, Time now) {
  const uint64_t took_us = static_cast<uint64_t>(now.monotonic_us) - message.nonce;
  if (std::cmp_less(took_us, options_.write.patience_us)) peers_.WaitForAgain(from);
}

void Node::On(NodeId from, const Stored& message, Time now) {
  // Other work has pushed the requests out of the cache.
  for (const uint64_t id : message.ids) {
    const auto* const request = reinterpret_cast<const char*>(Find(RequestId{id}));
    constexpr size_t kUsedBytes = sizeof(Request) - sizeof(Request::quorum) + sizeof(WriteQuorum);
    for (size_t at = 0; request != nullptr && at < kUsedBytes; at += 64)
      __builtin_prefetch(request + at);
  }
  const Peers::Whole whole(peers_);
  for (const uint64_t id : message.ids)
    On(from, ReplicateReply{.id = RequestId{id}, .durable = message.durable}, now);
}

void Node::On(NodeId from, const AskNews& message, Time now) {
  lone_reads_.On(from, message, now.monotonic_us);
}

void Node::On(NodeId from, const TellNews& message, Time now) {
  lone_reads_.On(from, message, now.monotonic_us);
}

void Node::On(NodeId from, const AskPromise& message, Time now) {
  const Fence fence = Admit(from, message, ring_.EpochOf(message.partition), now);
  if (fence == Fence::kServe) deciders_.On(from, message, now);
  if (fence == Fence::kStale)
    peers_.Send(from, TellPromise{message.partition, message.term, kNoTerm, Refusal::kStale});
}

void Node::On(NodeId from, const TellPromise& message, Time now) {
  if (message.refusal == Refusal::kStale) KnowsMore(from);
  deciders_.On(from, message, now);
}

void Node::On(NodeId from, const SwimTalk& message, Time now) {
  gossip_.OnTalk(from, message.bytes, now.monotonic_us);
}

void Node::On(NodeId from, const TellReceived& message, Time) {
  if (collector_.Heard(from, message)) staged_ = true;
}

void Node::On(NodeId from, const EvictRequest& message, Time now) {
  staged_ = true;
  eviction_.On(from, message, now);
}

void Node::On(NodeId from, const Evict& message, Time now) {
  staged_ = true;
  eviction_.On(from, message, now);
}

void Node::On(NodeId from, const Used& message, Time now) {
  eviction_.On(from, message, now);
}

void Node::On(NodeId, const UnknownMessage&, Time) {
  ++statistics_.unknown_messages;
}

void Node::On(NodeId from, const ListKeys& message, Time now) {
  const uint64_t own = EpochOfRange(message.from, message.until);
  if (Admit(from, message, own, now) == Fence::kNotYet) return;
  const ListQuorum::Answer answer = AnswerList(message, now);
  const auto& keys = answer.page.keys;
  KeyList reply{.id = message.id,
                .epoch = own,
                .complete = answer.complete,
                .database_keys = answer.database_keys,
                .next = answer.page.next,
                .keys = {keys.begin(), keys.end()}};
  peers_.Send(from, reply);
}

ListQuorum::Answer Node::AnswerList(const ListKeys& asked, Time now) {
  constexpr uint64_t kMostKeys = 65'536;
  ListQuorum::Answer answer;
  answer.page = store_.List(asked.database, asked.from, asked.until,
                            std::min(asked.count, kMostKeys), now.unix_ms);
  answer.database_keys = store_.counts(asked.database).keys;
  const Partition last = PartitionOf(SlotAt(std::max(answer.page.next, asked.from + 1) - 1));
  for (Partition at = PartitionOf(SlotAt(asked.from)); at <= last; ++at) {
    const bool rebuilds = ring_.Owns(options_.self, at) && !store_.IsComplete(at);
    answer.complete = answer.complete && !rebuilds;
  }
  return answer;
}

void Node::On(NodeId from, const KeyList& message, Time now) {
  Request* const request = FindByWire(message.id);
  auto* const quorum = request == nullptr ? nullptr : std::get_if<ListQuorum>(&request->quorum);
  if (quorum == nullptr) return;
  if (message.epoch > request->epoch) return KnowsMore(from);
  quorum->Answered(
      from,
      {.page = {.next = message.next, .keys = {message.keys.begin(), message.keys.end()}},
       .complete = message.complete,
       .database_keys = message.database_keys},
      now.monotonic_us);
  Pump(*request, now);
}

}  // namespace cartwheel::cluster
