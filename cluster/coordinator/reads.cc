#include "cluster/coordinator/reads.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "cluster/base/slot.h"
#include "cluster/record/pages.h"
#include "cluster/record/shown_dots.h"
#include "cluster/replica/page_answers.h"
#include "storage/check.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {
namespace {

// COPY and RENAME replace all items of a large collection by one write to the root, which changes
// `cleared` (docs/internals/versions.md: R15). If two answers differ in `cleared`, one of them may
// be older than the new pages, so the read begins again. It does so at most this often: a replica
// that still differs then has simply missed the write.
constexpr uint64_t kMostAttemptsForCleared = 2;
bool DiffersInCleared(const Container* answer, const Container& others) {
  return answer != nullptr && answer->paging && others.paging &&
         DecodeCleared(answer->paging->cleared) != DecodeCleared(others.paging->cleared);
}

// A read begins again to ask the complete owners about the dots of one that rebuilds. The old dots
// are in that owner's first answer. A busy key has new ones each time, which must not starve the
// read.
constexpr uint64_t kMostAttemptsForRebuilding = 3;

}  // namespace

Reads::Reads(const NodeContext& context, const Routing& routing, const Horizons& horizons,
             EpochGate& epochs, const ReadQuorum::Options& options)
    : self_(context.self),
      store_(context.store),
      ring_(context.ring),
      peers_(context.peers),
      status_(context.status),
      turn_(context.turn),
      numbers_(context.numbers),
      statistics_(context.statistics),
      routing_(routing),
      horizons_(horizons),
      epochs_(epochs),

      options_(options) {}

// ---- beginning and end

RequestId Reads::Begin(const KeyRef& ref, const Levels& levels, const Context* session, Time now,
                       std::vector<ItemPlace> places, bool needs_majority, bool needs_knowledge) {
  ++statistics_.reads;
  if (!status_.in_cluster) return FailedRead(ref, levels, now);
  const Partition partition = PartitionOfKey(ref.key);
  const Candidates candidates = CandidatesFor(partition);
  Context seen = session == nullptr ? Context() : *session;
  if (!store_.IsComplete(partition)) SeeOwnWrites(ref, partition, seen);
  ReadQuorum::Options options = options_;
  options.needs_majority = needs_majority;
  options.needs_knowledge = needs_knowledge;
  // A read of a majority gets half of the time. If it fails, a plain write still has time left to
  // go on without a majority.
  if (options.needs_majority) options.deadline_us /= 2;
  Request& request =
      Add(std::make_unique<Request>(candidates, levels, seen, options, now.monotonic_us), ref,
          partition);

  request.pages = {.failures = catch_up_.failures(), .places = std::move(places)};
  if (!ring_.Owns(self_, partition)) {
    NoteOwnHint(request, candidates);
  } else if (!store_.IsComplete(partition)) {
    NoteOldCopy(request);
  }
  Pump(request, now);
  return request.id;
}

Reads::Request& Reads::Add(std::unique_ptr<Request> request, const KeyRef& ref,
                           Partition partition) {
  request->epoch = ring_.EpochOf(partition);
  request->database = ref.database;
  request->key = spare_keys_.Take();
  request->key = ref.key;
  request->partition = partition;
  return table_.Add(numbers_.Take(), std::move(request));
}

// Adds a read that has failed from the start. It serves a node that is in no cluster, and so has no
// replica to ask.
RequestId Reads::FailedRead(const KeyRef& ref, const Levels& levels, Time now) {
  const Candidates self = {Candidate{.node = self_, .owner = true}};
  Request& request =
      Add(std::make_unique<Request>(self, levels, Context(), options_, now.monotonic_us), ref,
          PartitionOfKey(ref.key));
  request.failed = true;
  table_.NoteDone(request);
  return request.id;
}

// Returns the nodes in the order in which a read asks them: healthy nodes first, and among these
// the owners before the fallbacks. Among the owners this node is first, since its answer needs no
// message. The other owners follow by how fast they usually answer.
Reads::Candidates Reads::CandidatesFor(Partition partition) const {
  Candidates candidates;
  const size_t owners = ring_.OwnersOf(partition).size();
  for (const NodeId node : ring_.PreferenceList(partition)) {
    candidates.push_back({.node = node,
                          .owner = candidates.size() < owners,
                          .healthy = node == self_ || peers_.IsHealthy(node)});
  }
  // Owners that are equally fast follow the team's ranking. So a command that reads several keys of
  // a team asks the same owners for each key, and sees all writes of an atomic block or none.
  const TeamId& team = ring_.teams().Of(partition).ranked;
  const auto rank = [&](const Candidate& candidate) {
    const int64_t answer =
        candidate.node == self_ ? -1 : peers_.latency().TypicalAnswer(candidate.node);
    const ptrdiff_t place = std::ranges::find(team, candidate.node) - team.begin();
    return std::tuple(!candidate.healthy, !candidate.owner, candidate.owner ? answer : 0,
                      candidate.owner ? place : 0);
  };
  const auto before = [&](const Candidate& a, const Candidate& b) { return rank(a) < rank(b); };
  // An insertion sort: the candidates are few and mostly in order, and equal ones keep their order.
  for (auto at = candidates.begin(); at != candidates.end(); ++at) {
    std::rotate(std::upper_bound(candidates.begin(), at, *at, before), at, at + 1);
  }
  return candidates;
}

// The answer of a rebuilding replica normally does not count. But the read must not miss this
// replica's own recent writes, whose copies may not have reached the other owners yet. So these
// writes are added to `seen`, the writes that the read's result has to include.
void Reads::SeeOwnWrites(const KeyRef& ref, Partition partition, Context& seen) {
  const auto own = store_.LoadContainer(ref, loaded_);
  if (!own) return;
  const ActorId self = store_.vnodes().ActorOf(partition);
  for (const Context::Interval& interval : (*own)->context.intervals()) {
    if (interval.actor != self) continue;
    Context written;
    written.AppendInterval(interval);
    seen.Join(written);
  }
}

// This node is no owner, but may hold a hinted record of the key. The command will see that record
// whichever nodes answer the read, so the owners must be asked whether it is outdated
// (stand_in_record_filter.h). The record's pages are loaded only if there is a healthy owner to ask
// about them.
void Reads::NoteOwnHint(Request& request, const Candidates& candidates) {
  const auto own = store_.LoadContainer(request.ref(), loaded_);
  if (!own) return;
  const auto can_judge = [](const Candidate& each) { return each.owner && each.healthy; };
  const LargeCollection* const large = (*own)->paging && std::ranges::any_of(candidates, can_judge)
                                           ? store_.pages().Find(request.ref())
                                           : nullptr;
  NoteOldHint(request, **own);
  if (large == nullptr) return;
  const auto told = TellPages(store_.pages(), *large, {.at_once = true});
  if (told) NoteOldHint(request, told->pages);
  request.pages.is_too_large = !told && told.error() == Refusal::kTooLarge;
}

// This replica rebuilds. If it is behind the horizon, its record may have values that the other
// owners have deleted and forgotten. So they are asked about it, as about a hint.
void Reads::NoteOldCopy(Request& request) {
  if (!horizons_.IsBehind(request.partition, store_.vnodes().Of(request.partition).received))
    return;
  const auto own = store_.LoadContainer(request.ref(), loaded_);
  if (!own) return;
  request.has_old_copy = (*own)->paging || !(*own)->IsDeleted();
  if (!(*own)->paging) NoteOldHint(request, **own);
}

// Whether the read fails because no complete owner has judged this replica's old copy. None judges
// a large collection, since an owner is not told all pages. The copy is used unjudged only while no
// better one can be reached.
bool Reads::MustRefuseOldCopy(const Request& request) const {
  if (!request.has_old_copy || (request.has_complete_answer && !request.pages.is_paged))
    return false;
  return store_.IsComplete(request.partition) || routing_.NearestOwnerOf(request.ref()) != self_;
}

// Adds the record of a stand-in or of a rebuilding owner to the read's StandInRecordFilter. Returns
// true if the record has new dots, which the owners have to be asked about.
bool Reads::NoteOldHint(Request& request, const Container& record) {
  if ((record.IsDeleted() && !record.paging) || IsPlanted(Mutation::kBelievesOldHints))
    return false;
  if (request.old_hints == nullptr) request.old_hints = std::make_unique<StandInRecordFilter>();
  return request.old_hints->Add(record);
}

std::optional<ReadDone> Reads::TakeDone() {
  if (Request* const last = table_.TakeLastReported()) RemoveIfOver(*last);
  const Request* const request = table_.TakeDone();
  if (request == nullptr) return std::nullopt;
  const ReadQuorum& quorum = request->quorum;
  if (request->failed) return ReadDone{request->id, kNothingRead, &quorum.merged()};
  storage::Check(quorum.outcome().has_value(), "a read that is done has an outcome");
  return ReadDone{.id = request->id,
                  .outcome = *quorum.outcome(),
                  .merged = &quorum.merged(),
                  .uncommitted = request->shows_turn == turn_.number(),
                  .is_too_large = request->pages.is_too_large,

                  .have_all_answered = quorum.outcome()->session_missed && quorum.HaveAllAnswered(),
                  .is_sloppy = quorum.IsSloppy(),
                  .intent = request->intent};
}

void Reads::RemoveIfOver(Request& request) {
  if (!table_.MayErase(request)) return;
  spare_keys_.Keep(std::move(request.key));
  table_.Erase(request.id);
}

// ---- carrying out the outputs of a ReadQuorum

// Carries out all outputs of the request's quorum, and schedules its next deadline. If the request
// is over, the call may destroy it.
void Reads::Pump(Request& request, Time now) {
  while (request.quorum.HasOutputs()) {
    for (const ReadQuorum::Output& output : request.quorum.TakeOutputs()) {
      if (const auto* send = std::get_if<ReadQuorum::Send>(&output)) {
        Ask(request, send->node, now);
      } else if (const auto* repair = std::get_if<ReadQuorum::Repair>(&output)) {
        RepairReplica(request, repair->node, repair->actor, now);
      } else {
        NoteOutcome(request, std::get<ReadOutcome>(output), now);
      }
    }
  }
  table_.Schedule(request);
  RemoveIfOver(request);
}

// Counts the outcome, and marks the read as done. A node that is taken out of its cluster loses its
// links a moment before it learns why. So if a read fails on a node that owns nothing, the report
// waits for up to a second: the client's error can then name the real cause.
void Reads::NoteOutcome(Request& request, const ReadOutcome& outcome, Time now) {
  constexpr int64_t kWordComesWithinUs = 1'000'000;
  statistics_.degraded_reads += outcome.degraded ? 1 : 0;
  statistics_.ryw_misses += outcome.session_missed ? 1 : 0;
  statistics_.reads_without_owner += outcome.without_owner ? 1 : 0;
  const bool too_few = outcome.kind == ReadOutcome::Kind::kTooFew;
  statistics_.failed_reads += too_few ? 1 : 0;
  request.failed |= !too_few && MustRefuseOldCopy(request);
  if (!too_few || !status_.owns_nothing) return table_.NoteDone(request);
  request.told_at_us = now.monotonic_us + kWordComesWithinUs;
  table_.WakeAt(request, request.told_at_us);
}

void Reads::Ask(Request& request, NodeId node, Time now) {
  ReadQuorum& quorum = request.quorum;
  if (node == self_) return AnswerOwn(request, now);
  auto pages = catch_up_.Question(node, request.ref(), request.pages);
  const bool wants_root = pages && pages->at_once;

  DotList dots = quorum.session_dots();
  if (const auto& hints = request.old_hints)
    dots.insert(dots.end(), hints->dots().begin(), hints->dots().end());
  const bool sent =
      peers_.SendAnyway(node, Read{.id = request.wire_id(),
                                   .ref = request.ref(),
                                   .epoch = request.epoch,
                                   .session_dots = std::move(dots),
                                   .known = wants_root ? std::nullopt : Known(request),
                                   .pages = std::move(pages)});
  if (!sent) quorum.Lost(node, now.monotonic_us);
}

// Returns the digest of this node's own answer, or nullopt if that answer is missing or not usable.
// The digest goes with the question, so that a replica with the same copy need not send it.
const std::optional<ContainerDigest>& Reads::Known(Request& request) {
  const ReadQuorum& quorum = request.quorum;
  if (!request.known && quorum.Knows(self_)) {
    request.known = DigestOf(quorum.merged(), encoded_);
  }
  return request.known;
}

void Reads::AnswerOwn(Request& request, Time now) {
  ReadQuorum& quorum = request.quorum;
  const auto container = store_.LoadContainer(request.ref(), loaded_);
  const bool is_open =
      store_.open_keys().Has(request.ref()) && !IsPlanted(Mutation::kShowsOpenKeys);
  if (!container || is_open) return quorum.Lost(self_, now.monotonic_us);
  if ((*container)->paging) request.pages.is_paged = true;
  if (store_.Owns(request.partition))
    request.intent = std::max(request.intent, store_.block_records().IntentOn(request.ref()));

  const DotList received = store_.vnodes().ReceivedOf(request.partition, quorum.session_dots());
  if (turn_.has_staged()) {
    read_of_turn_.push_back(request.id);
    request.shows_turn = turn_.number();
  }
  quorum.Answered(self_,
                  {.container = *container,
                   .complete = store_.IsComplete(request.partition),
                   .actor = store_.vnodes().ActorOf(request.partition),
                   .received = received},
                  now.monotonic_us);
}

void Reads::RepairReplica(Request& request, NodeId node, ActorId actor, Time now) {
  const ReadQuorum& quorum = request.quorum;
  // A merge with several pages is not sent as a repair: hints and comparisons repair pages. The
  // merge has that many only on a coordinator that is no owner, and has fetched the whole
  // collection.
  const OptionalPaging& paging = quorum.merged().paging;
  if (paging && paging->pages.size() > 1) return;

  if (!std::exchange(request.has_repaired, true)) ++statistics_.divergent_reads;
  ++statistics_.repairs;
  const DotList dots = DotsOfVersions(quorum.merged());
  if (node == self_) {
    std::ignore = store_.merger().MergeCopy(request.ref(), quorum.merged(), dots, now.unix_ms,
                                            Cause::kRepair);
    turn_.NoteUncommitted();
    return;
  }
  peers_.Send(node, Replicate{.ref = request.ref(),
                              .epoch = request.epoch,
                              .target = actor,
                              .dots = dots,
                              .container = quorum.merged()});
}

// ---- answers

void Reads::On(NodeId from, const ReadReply& message, Time now) {
  Request* const request = table_.FindByWire(message.id);
  if (request == nullptr || request->failed) {
    if (message.pages) WakePageReads(from, nullptr, now);
    return;
  }
  if (message.refusal == Refusal::kStale) {
    epochs_.NoteAhead(from);
    // Without an outcome, the read waits. RingChanged begins it again when this node learns the new
    // epoch too.
    if (!request->quorum.outcome()) return;
  }

  request->intent = std::max(request->intent, message.intent);
  const bool is_paged = request->pages.is_paged || (message.container && message.container->paging);
  if (is_paged && !CatchUp(*request, from, message, now)) return;
  peers_.latency().NoteAnswer(from, now.monotonic_us - request->began_us);
  // `as_known` says that the replica has the same copy as this node. That is valid only if this
  // node has sent a digest and the replica is complete. Otherwise the answer is treated like a
  // refusal.
  const bool in_vain = message.as_known && !(message.complete && request->known);
  if (message.refusal != Refusal::kNone || in_vain) {
    request->quorum.Lost(from, now.monotonic_us);
  } else if (!TakeAnswer(*request, from, message, now)) {
    return Restart(*request, now);
  }
  Pump(*request, now);
}

// Passes the answer to the read's quorum, without the values that the owners have deleted and
// forgotten. Returns false if the read has to begin again instead.
bool Reads::TakeAnswer(Request& request, NodeId from, const ReadReply& message, Time now) {
  ReadQuorum& quorum = request.quorum;
  const bool is_owner = ring_.Owns(from, request.partition);
  const bool owns = ring_.Owns(self_, request.partition);
  if (is_owner) peers_.status().LearnActor(from, request.partition, message.actor);
  const Container* container = message.container ? &*message.container : nullptr;
  // On a new link, evictions that this node has missed come before the answer, but may come after
  // this node's own. The other owner may have no tombstone that would take the evicted value out.
  if (owns && container == nullptr && !message.as_known && request.known && !quorum.outcome() &&
      !quorum.merged().IsDeleted()) {
    const auto own = store_.LoadContainer(request.ref(), loaded_);
    if (own && (*own)->IsDeleted() && request.attempt == 0 &&
        DigestOf(**own, encoded_) != *request.known)
      return false;
  }
  std::optional<Container> with_pages;
  if (message.pages && container != nullptr && !owns)
    container = &with_pages.emplace(Sync(*container, message.pages->pages));
  // A stand-in, and an owner that rebuilds, may hold values that the other owners have deleted, and
  // whose tombstones they have forgotten (docs/internals/versions.md: R14).
  const bool may_be_old = container != nullptr &&
                          (is_owner ? !message.complete : !IsPlanted(Mutation::kBelievesOldHints));
  // If this node is an owner, it gets only the pages that it lacks, and `container` is just the
  // root. A root has no items, so it cannot show which items the answering owner has deleted.
  const bool has_all_items = container == nullptr || !container->paging || with_pages;
  std::optional<Container> kept;
  if (may_be_old && owns && store_.IsComplete(request.partition)) {
    kept = store_.merger().WithoutForgotten(request.ref(), *container, now.unix_ms);
    // That look may have found damage. This replica then no longer knows what it has deleted, and
    // its own answer must not count as that of a complete owner.
    if (!store_.IsComplete(request.partition)) return false;
  } else if (may_be_old && !quorum.outcome() && NoteOldHint(request, *container)) {
    if (!is_owner || request.attempt < kMostAttemptsForRebuilding) return false;
  } else if (is_owner && message.complete && !message.as_known && request.old_hints &&
             has_all_items) {
    kept = request.old_hints->WithDeletions(container == nullptr ? Container() : *container,
                                            message.received);
  }
  if (kept) container = &*kept;
  if (!quorum.outcome() && request.attempt < kMostAttemptsForCleared &&
      DiffersInCleared(container, quorum.merged()))
    return false;
  request.has_complete_answer |= is_owner && message.complete;
  quorum.Answered(from,
                  {.container = container,
                   .complete = message.complete,
                   .actor = message.actor,
                   .received = message.received,
                   .same_as = message.as_known ? self_ : kNoNode},
                  now.monotonic_us);
  return true;
}

// Handles the pages in an answer about a large collection (page_catch_up.h). Returns true if the
// caller should now pass the answer to the quorum. If it returns false, `request` may have been
// destroyed.
bool Reads::CatchUp(Request& request, NodeId from, const ReadReply& message, Time now) {
  using Next = PageCatchUp::Next;
  ReadQuorum& quorum = request.quorum;
  if (request.pages.failures != catch_up_.failures() ||
      request.epoch != ring_.EpochOf(request.partition)) {
    WakePageReads(from, &request, now);
    Restart(request, now);
    return false;
  }
  request.pages.is_too_large |= message.refusal == Refusal::kTooLarge;
  if (message.refusal != Refusal::kNone) {
    WakePageReads(from, &request, now);
    return true;
  }
  const PageCatchUp::Taken taken =
      catch_up_.Take(from, request.ref(), request.pages, message, now.unix_ms);
  turn_.NoteUncommitted(taken.merged);
  if (turn_.has_staged() && std::exchange(request.shows_turn, turn_.number()) != turn_.number())
    read_of_turn_.push_back(request.id);
  const bool is_over = taken.next == Next::kCounts || taken.next == Next::kFailed;
  if (is_over && request.pages.places.empty()) WakePageReads(from, &request, now);
  std::erase_if(catch_up_.waiting(), [&](const auto& each) {
    Request* const other = table_.FindByWire(each.second);
    if (other == nullptr || (other == &request && each.first == from)) return true;
    if (each.first == from && other->ref() == request.ref() && request.pages.places.empty())
      other->quorum.Prolong(from, now.monotonic_us);
    return false;
  });
  if (taken.next == Next::kCounts) return true;
  taken.next == Next::kFailed ? quorum.Lost(from, now.monotonic_us)
                              : quorum.Prolong(from, now.monotonic_us);
  if (taken.next == Next::kAsksAgain) Ask(request, from, now);
  if (taken.next == Next::kWaits) catch_up_.waiting().emplace_back(from, request.wire_id());
  Pump(request, now);
  return false;
}

// Call when `leader`, the read that was fetching pages from `peer`, has stopped doing so. The other
// reads of its key that have waited for it now ask the peer themselves. If that read no longer
// exists, `leader` is nullptr, and the waiting reads of all keys ask the peer.
void Reads::WakePageReads(NodeId peer, const Request* leader, Time now) {
  for (const auto& [asked, id] : std::exchange(catch_up_.waiting(), {})) {
    Request* const other = table_.FindByWire(id);
    if (other == nullptr) continue;
    if (asked != peer || other == leader || (leader != nullptr && other->ref() != leader->ref())) {
      catch_up_.waiting().emplace_back(asked, id);
      continue;
    }
    other->quorum.Prolong(peer, now.monotonic_us);
    Ask(*other, peer, now);
    Pump(*other, now);
  }
}

// ---- links, owners, time and the end of a turn

void Reads::PeerDown(NodeId peer, Time now) {
  table_.ForEach([&](Request& request) {
    request.quorum.Lost(peer, now.monotonic_us);
    Pump(request, now);
  });
}

void Reads::RingChanged(Time now) {
  table_.ForEach([&](Request& request) {
    if (!status_.in_cluster || ring_.EpochOf(request.partition) != request.epoch)
      Restart(request, now);
  });
}

void Reads::FailIn(const PartitionSet& partitions) {
  table_.ForEach([&](Request& request) {
    if (!partitions[request.partition] || request.quorum.outcome() || request.failed) return;
    request.failed = true;
    table_.NoteDone(request);
  });
}

std::optional<KeyRef> Reads::KeyOf(const ReadReply& message) {
  const Request* const request = table_.FindByWire(message.id);
  return request == nullptr ? std::nullopt : std::optional(request->ref());
}

// Call when this node's own answer showed changes whose commit has failed. The read begins again,
// or fails if it has an outcome already. If the read has been reported, the Node's caller deals
// with the failure (ReadDone::uncommitted).
void Reads::ReadAgain(Request& request, Time now) {
  if (request.stage == RequestHead::Stage::kReported) return;
  request.quorum.outcome() ? void(request.failed = true) : Restart(request, now);
}

// Begins the read again with the current owners. A read that has an outcome already does not begin
// again; if its report was delayed, it is reported now.
void Reads::Restart(Request& request, Time now) {
  if (std::exchange(request.told_at_us, 0) != 0) return table_.NoteDone(request);
  if (request.quorum.outcome() || request.failed) return;
  if (!status_.in_cluster) {
    request.failed = true;
    return table_.NoteDone(request);
  }
  ++statistics_.restarted;
  request.BeginAttempt(ring_.EpochOf(request.partition));
  request.known.reset();
  request.has_complete_answer = false;
  request.pages.failures = catch_up_.failures();
  request.quorum.Restart(CandidatesFor(request.partition), now.monotonic_us);
  Pump(request, now);
}

void Reads::OnTime(Time now) {
  while (Request* const request = table_.TakeDue(now.monotonic_us)) {
    if (request->told_at_us != 0 && now.monotonic_us >= request->told_at_us) {
      request->told_at_us = 0;
      table_.NoteDone(*request);
    }
    request->quorum.OnTime(now.monotonic_us);
    Pump(*request, now);
  }
}

void Reads::Committed(bool committed, Time now) {
  constexpr size_t kScratchKept = 1 << 20;
  if (encoded_.capacity() > kScratchKept) std::string().swap(encoded_);
  loaded_.Trim();
  table_.DropNeedlessDeadlines();
  if (committed) return read_of_turn_.clear();
  catch_up_.OnFailedCommit();
  const Outbox::Whole whole(peers_.outbox());
  for (const RequestId id : std::exchange(read_of_turn_, {})) {
    if (Request* const request = table_.Find(id)) ReadAgain(*request, now);
  }
}

}  // namespace cartwheel::cluster
