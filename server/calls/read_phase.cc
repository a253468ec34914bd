#include "server/calls/read_phase.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <ranges>
#include <string>
#include <utility>

#include "cluster/record/pages.h"
#include "cluster/record/shown_dots.h"
#include "server/calls/second_attempt.h"
#include "server/execute/block.h"
#include "server/execute/stored_items.h"
#include "server/peers/cluster_errors.h"
#include "storage/mutation.h"

namespace cartwheel::server {
namespace {

constexpr int64_t kLookAtLeasesUs = 2'000;

bool KnowsAll(const cluster::Container& own, const cluster::Container& merged) {
  if (!own.context.Includes(merged.context) || own.decision < merged.decision) return false;
  if (!merged.paging) return !own.paging || merged.context.empty();
  return own.paging && merged.paging->pages.empty() &&
         own.paging->cleared == merged.paging->cleared;
}

// Whether this replica has a newer root than `merged`, one that replaces the collection's items,
// while some peer has sent only a part of its pages. The quorum's answers may then lack pages that
// belong to the new root, so the read has to begin again (docs/internals/versions.md: R15).
bool IsAheadOfQuorum(const cluster::LargeCollection* own, const cluster::Container& merged) {
  const auto is_partial = [](const auto& told) { return told.second.began != 0; };
  return own != nullptr && std::ranges::any_of(own->told, is_partial) &&
         !cluster::DecodeCleared(merged.paging ? merged.paging->cleared : "")
              .Includes(own->cleared);
}

}  // namespace

// ---- reads under the lease

// Fills local_request_. Returns false unless this replica can answer it at once.
inline bool ReadPhase::ParseLocalRead(const Command& command, Args args, const CallOptions& options,
                                      cluster::Time now) {
  if (command.parse == nullptr || ReadsByPattern(command, args) || MayBlock(command, args) ||
      !executor_.Parse(command, args, options.database, local_request_, options.no_touch) ||
      parts_.freshness.MayShowGap(command, local_request_.keys, options.levels))
    return false;
  return std::ranges::all_of(local_request_.keys, [&](const cluster::KeyRef& ref) {
    return parts_.freshness.MayReadLocally(ref, command.needs, options, now);
  });
}

bool ReadPhase::ReadLocally(const Command& command, Args args, const CallOptions& options,
                            cluster::Time now, resp::ReplyWriter& reply, LocalRead& read) {
  if (!ParseLocalRead(command, args, options, now)) return false;
  read.shown.clear();
  const auto learn = [&](const cluster::KeyRef& ref, const cluster::Loaded& record) {
    return parts_.freshness.NoteLocalRead(ref, record, options, now, read.shown);
  };
  const size_t reply_began = reply.size();
  const auto summary = RunOnReplica(local_request_, learn, now, reply);
  if (!summary) return false;
  if (!read.shown.empty()) {
    // While it waits for a release in one team, its keys in another one could change.
    if (!IsOfOneTeam(local_request_)) {
      reply.TakeBack(reply_began, reply.size());
      return false;
    }
    read.partition = read.shown[0].partition;
  }
  read.summary = *summary;
  parts_.counts.lone_reads += local_request_.keys.size();
  parts_.counts.sloppy_by_wish += options.levels.reads_any_owner() ? 1 : 0;
  return true;
}

bool ReadPhase::IsOfOneTeam(const OperationRequest& request) const {
  const cluster::Partition first = cluster::PartitionOfKey(request.keys[0].key);
  return std::ranges::all_of(std::span(request.keys).subspan(1), [&](const cluster::KeyRef& ref) {
    return node_.routing().HaveOneTeam(first, cluster::PartitionOfKey(ref.key));
  });
}

bool ReadPhase::ReadForPeer(const Command& command, Args args, const CallOptions& options,
                            const cluster::SeenOfKeys& seen, cluster::Time now, bool names_keys,
                            CallResult& result, ShownEntries& shown) {
  if (!ParseLocalRead(command, args, options, now)) return false;
  const auto& keys = local_request_.keys;
  const auto has_seen = [&](const cluster::KeyRef& ref) {
    return parts_.freshness.HasReceived(seen.named.empty() ? &seen.of_only_key : seen.Find(ref),
                                        cluster::PartitionOfKey(ref.key));
  };
  if (!seen.empty() && !std::ranges::all_of(keys, has_seen)) return false;
  // The second round of a validated read counts keys, and shows its client nothing.
  const bool only_confirms = options.wants_version && command.gather == Gather::kSum;
  const bool tells_gateway = !only_confirms && options.session == nullptr;
  const bool is_only_key = keys.size() == 1 && !names_keys;
  const auto learn = [&](const cluster::KeyRef& ref, const cluster::Loaded& record) {
    if (tells_gateway)
      NoteSeen(ref, cluster::SeenOf(record.container()), nullptr, is_only_key, result);
    return parts_.freshness.NoteLocalRead(ref, record, options, now, shown);
  };
  resp::ReplyWriter reply(result.reply.bytes, options.protocol);
  const auto summary = RunOnReplica(local_request_, learn, now, reply);
  if (!summary) return false;
  result.reply.summary = *summary;
  if (options.wants_version) {
    result.reply.summary.version = VersionOf(keys, store_);
    result.reply.summary.is_snapshot = shown.empty();
  }
  result.reply.uncommitted = executor_.uncommitted() || node_.has_staged();
  parts_.counts.lone_reads += keys.size();
  return true;
}

// Runs a read on this replica's records as they are stored, and calls `learn` with each. Returns
// nullopt if `learn` returns false, or if a record or one of its pages may be damaged here. The
// reply is taken back then, and the caller asks the holder.
template <typename Learn>
std::optional<ReplySummary> ReadPhase::RunOnReplica(OperationRequest& request, const Learn& learn,
                                                    cluster::Time now, resp::ReplyWriter& reply) {
  const bool has_one_key = request.keys.size() == 1;
  bool may_show = true;
  const auto learn_each = [&](const cluster::KeyRef& ref, const cluster::Loaded& record) {
    may_show &= learn(ref, record);
  };
  const RunOptions::OnLoad on_load = std::cref(learn_each);
  const size_t reply_began = reply.size();
  const Outcome outcome = executor_.Run(
      request, {}, {.now = now, .only_plans = true, .on_load = has_one_key ? nullptr : &on_load},
      reply);
  const auto may_be_of_page = [&] {
    return has_one_key ? outcome.last_read->is_root()
                       : outcome.summary.status != Status::kWrongType;
  };
  if (outcome.is_unreadable || (outcome.summary.is_error() && may_be_of_page()) ||
      !(has_one_key ? learn(request.keys[0], *outcome.last_read) : may_show)) {
    reply.TakeBack(reply_began, reply.size());
    return std::nullopt;
  }
  return outcome.summary;
}

// The lease has to cover all keys. If only some were read here, the reply could show a part of an
// atomic block: the keys read here from before the block, and the others from after it.
bool ReadPhase::MayReadLocally(CoordinatedCall& call, cluster::Time now) {
  const CallOptions options{.levels = call.options.levels};
  bool has_leases = true;  // each call asks for a lease
  for (const cluster::KeyRef& ref : call.request.keys)
    has_leases &= parts_.freshness.MayReadLocally(ref, call.command->needs, options, now);
  return has_leases && parts_.freshness.HasAllSeen(call);
}

bool ReadPhase::IsLeaseComing(const CoordinatedCall& call, cluster::Time now) const {
  return std::ranges::any_of(
      std::views::iota(size_t{0}, call.request.keys.size()), [&](size_t key) {
        return node_.teams().IsLeaseComing(call.PartitionOf(key), now.monotonic_us);
      });
}

void ReadPhase::AwaitLease(const CoordinatedCall& call, cluster::Time now) {
  awaiting_leases_.push_back(call.id);
  look_at_leases_us_ = std::min(look_at_leases_us_, now.monotonic_us + kLookAtLeasesUs);
}

std::vector<CallId> ReadPhase::TakeAfterLeases(cluster::Time now) {
  std::vector<CallId> due;
  for (const CallId id : std::exchange(awaiting_leases_, {}))
    (IsLeaseComing(parts_.calls.at(id), now) ? awaiting_leases_ : due).push_back(id);
  look_at_leases_us_ = awaiting_leases_.empty() ? INT64_MAX : now.monotonic_us + kLookAtLeasesUs;
  return due;
}

// The lease takes one round trip, and a probe at the holder two.
std::optional<CallStage> ReadPhase::ReadCallLocally(CoordinatedCall& call, cluster::Time now) {
  if (call.options.needs_entry && !call.options.levels.reads_any_owner()) return std::nullopt;
  const auto learn = [&](const cluster::KeyRef& ref, const cluster::Loaded& read) {
    return parts_.freshness.NoteLocalRead(call, ref, read, now);
  };
  resp::ReplyWriter reply(call.result.reply.bytes, call.options.protocol);
  const auto summary = !ReadsByPattern(*call.command, call.args) && MayReadLocally(call, now)
                           ? RunOnReplica(call.request, learn, now, reply)
                           : std::nullopt;
  if (!summary && IsLeaseComing(call, now)) return CallStage::kAwaitsLease;
  (summary ? parts_.counts.lone_reads : parts_.counts.asked_reads) += call.request.keys.size();
  if (!summary) {
    call.reads.shown.clear();
    return std::nullopt;
  }
  call.result.reply.summary = *summary;
  if (call.options.wants_version && call.options.is_exact) {
    call.result.reply.summary.version = VersionOf(call.request.keys, store_);
    call.result.reply.summary.is_snapshot = call.reads.shown.empty();
  }
  return call.Finish(executor_.uncommitted() || node_.has_staged());
}

bool ReadPhase::ReadsBlockLocally(CoordinatedCall& call, cluster::Time now) {
  const auto may_read = [&](const cluster::KeyRef& ref) {
    return parts_.freshness.MayReadLocally(ref, call.command->needs, call.options, now) &&
           !store_.IsDamaged(ref) && !store_.IsDue(ref, now.unix_ms);
  };
  if (!IsBlock(*call.command) || !call.command->HasFlag(kReadOnly) ||
      call.options.session == nullptr || call.options.needs_entry ||
      !std::ranges::all_of(call.request.keys, may_read))
    return false;
  for (const cluster::KeyRef& ref : call.request.keys) {
    if (store_.Load(ref, now.unix_ms, loaded_, cluster::Items::kMayStayPacked))
      parts_.freshness.NoteLocalRead(call, ref, loaded_, now);
  }
  parts_.counts.lone_reads += call.request.keys.size();
  return true;
}

// ---- asking the replicas

// Whether the call's changes depend on what it reads, so that the empty answer of a stand-in must
// not count (docs/internals/versions.md: R14). With `dyn-undecided` a decision does not need this:
// the operator has chosen to let decisions go on with whatever nodes can be reached.
bool ReadPhase::NeedsKnowledge(const CoordinatedCall& call) const {
  if (call.access == Access::kRead || IsPlanted(Mutation::kCountsBlankStandIns)) return false;
  if (config_.dyn_undecided && OrderingOf(*call.command, call.args) == Ordering::kLinearizable)
    return false;
  return call.reads.needs_knowledge || IsBlock(*call.command) ||
         !MergesWithUnread(call.request.operation);
}

// The old copy of an owner that was absent makes no quorum with a blank stand-in, as long as
// another owner may be well and only its link is not back yet. Writes go on, since they merge.
bool ReadPhase::DoubtsOwnCopy(const CoordinatedCall& call, size_t key, cluster::Time now) const {
  const cluster::Partition partition = call.PartitionOf(key);
  return call.access == Access::kRead && store_.Owns(partition) &&
         std::ranges::any_of(node_.ring().OwnersOf(partition), [&](cluster::NodeId owner) {
           return node_.peers().IsUnreached(owner, now.monotonic_us);
         });
}

CallStage ReadPhase::Begin(CoordinatedCall& call, cluster::Time now) {
  CallReads& reads = call.reads;
  storage::Check(reads.awaited == 0, "a call has one round of reads under way");
  if (const auto next = parts_.holds.CheckBeforeRead(call, now)) return *next;
  const size_t keys = call.request.keys.size();
  // A call under a term reads only the keys for which this replica may not be current, but at least
  // one key. Other calls read all their keys.
  boost::container::small_vector<size_t, 4> wanted;
  for (size_t key = 0; key < keys; ++key) {
    if (!parts_.terms.IsLogged(call, key) || !parts_.freshness.NeedsNoRead(call, key))
      wanted.push_back(key);
  }
  if (wanted.empty()) wanted.push_back(0);
  if (!std::ranges::all_of(
          wanted, [&](size_t key) { return node_.quiet().Allows(call.request.keys[key]); }))
    return parts_.quiet.Await(call, CallStage::kStart);
  if (call.under_term) call.under_term->has_read = true;
  reads.only = nullptr;
  reads.merged.clear();

  reads.needs_knowledge = NeedsKnowledge(call);
  reads.missed = CallReads::Missed::kNothing;
  if (keys > 1) reads.merged.resize(keys);
  // With R=1 the read begins with this replica. It asks other replicas only if the client has seen
  // a write that this replica lacks.
  cluster::Levels levels = Freshness::LevelsToRead(call);
  // A blind write asks only for the lost writes that its client's session has left out. All owners
  // had these, so any complete one will do.
  if (IsSloppyBlindWrite(call)) levels.r = 1;
  // The requests for all keys travel to each peer in one message. So the peer answers for all keys
  // from the same state of its replica.
  const cluster::Outbox::Whole whole(node_.peers().outbox());
  for (const size_t i : wanted) {
    const cluster::Seen* const seen = call.SeenOf(i);
    const cluster::Context* session = seen == nullptr ? nullptr : &seen->context;
    cluster::Context with_pages;
    if (seen != nullptr && seen->in_pages.value_or(cluster::Dot{}) != cluster::Dot{}) {
      with_pages.Append(*seen->in_pages);
      with_pages.Join(*std::exchange(session, &with_pages));
    }
    const bool has_pages = store_.pages().has_any();
    const auto request = node_.BeginRead(
        call.request.keys[i], levels, session, now,
        has_pages ? PlacesOf(call.request.operation) : std::vector<cluster::ItemPlace>(),
        parts_.terms.IsLogged(call, i) || IsSecondAttempt(call),
        reads.needs_knowledge || DoubtsOwnCopy(call, i, now));
    if (!request) {
      boost::unordered::erase_if(awaited_,
                                 [&](const auto& part) { return part.second.call == call.id; });
      return call.Fail(kTooManyRequests);
    }
    if (has_pages && call.access == Access::kRead && node_.reads().ReadsPages(*request))
      parts_.queue.NoteCatchUp(call);
    awaited_.emplace(*request, Part{call.id, i});
    ++reads.awaited;
  }
  return CallStage::kAwaitsReads;
}

CoordinatedCall* ReadPhase::On(const cluster::ReadDone& done) {
  const auto found = awaited_.find(done.id);
  if (found == awaited_.end()) return nullptr;
  const auto [id, key] = found->second;
  awaited_.erase(found);
  CoordinatedCall& call = parts_.calls.at(id);
  storage::Check(call.stage == CallStage::kAwaitsReads, "a read ends for a call that waits for it");
  CallReads& reads = call.reads;
  // Stand-ins know only what was written since the owners were lost. So if no owner has answered, a
  // key that seems to be missing may still exist.
  reads.found_none_without_owner |= done.outcome.without_owner && done.merged->IsDeleted();
  const bool may_look_missing = config_.cluster_allow_reads_when_down && done.outcome.without_owner;
  if (done.outcome.session_missed && !may_look_missing) {
    reads.missed = std::max(reads.missed, done.have_all_answered ? CallReads::Missed::kByAllNodes
                                                                 : CallReads::Missed::kBySomeNodes);
  }
  reads.is_sloppy |= done.is_sloppy;
  reads.intent = std::max(reads.intent, done.intent);
  reads.is_too_large |= done.is_too_large;

  if (done.uncommitted) NoteUncommitted(call);
  if (done.outcome.kind == cluster::ReadOutcome::Kind::kTooFew) {
    reads.failure = done.outcome;
  } else if (call.request.keys.size() == 1) {
    reads.only = done.merged;
  } else {
    reads.merged[key] = cluster::OwnedContainer(*done.merged);
  }
  return --reads.awaited == 0 ? &call : nullptr;
}

void ReadPhase::NoteUncommitted(CoordinatedCall& call) {
  if (!std::exchange(call.reads.is_uncommitted, true)) read_uncommitted_.push_back(call.id);
}

// If the commit has failed, reads that have shown changes of this turn count as failed.
void ReadPhase::OnCommit(bool committed) {
  loaded_.Trim();
  for (const CallId id : std::exchange(read_uncommitted_, {})) {
    CoordinatedCall* const call = parts_.calls.Find(id);
    if (call == nullptr) continue;
    call->reads.is_uncommitted = false;
    if (!committed) call->reads.failure = cluster::kNothingRead;
  }
}

// ---- what the replicas have answered

CallStage ReadPhase::OnHasRead(CoordinatedCall& call, cluster::Time now) {
  if (const auto next = CheckOutcome(call, now)) return *next;
  // An exact read runs on the holder's replica, and its reply waits for a probe.
  const bool shows_answers = call.access == Access::kRead && !call.under_term;
  bool runs_here = !shows_answers;
  for (size_t i = 0; i < call.request.keys.size(); ++i) {
    const cluster::KeyRef& ref = call.request.keys[i];
    const cluster::Container& merged = call.reads.MergedOf(i);
    if (store_.pages().has_any() && store_.Owns(ref) && store_.IsComplete(call.PartitionOf(i)) &&
        IsAheadOfQuorum(store_.pages().Find(ref), merged))
      return CallStage::kRead;
    if (call.command->HasFlag(kReadOnly) && !call.under_term)
      parts_.dirty.NoteMerged(ref, merged, call.options.levels, call.reads.writers);
    const cluster::Seen seen = cluster::SeenOf(merged);
    NoteSeen(ref, seen, call.options.session, call.has_one_key(), call.result);
    if (call.result.seen != nullptr && call.has_one_key()) {
      if (call.seen == nullptr) call.seen = std::make_unique<cluster::SeenOfKeys>();
      call.seen->of_only_key.Join(seen);
    }
    runs_here = runs_here || (merged.paging && cluster::ShowsPages(merged, now.unix_ms));
  }
  if (runs_here) {
    if (parts_.queue.MustWaitForWork(call)) return CallStage::kParked;
    if (MeetsOpenKey(call, now)) {
      if (const cluster::Container* const only = std::exchange(call.reads.only, nullptr))
        call.reads.merged.emplace_back(*only);
      return parts_.quiet.Await(call, CallStage::kHasRead);
    }
    if (const auto next = TakeIntoReplica(call, now)) return *next;
    if (shows_answers && (executor_.uncommitted() || node_.has_staged())) NoteUncommitted(call);
  }
  if (shows_answers) return Answer(call, now);
  call.reads.only = nullptr;
  if (IsSecondAttempt(call)) return JudgeSecondAttempt(call, store_);
  // The merged answers may show that a decision has last written the key, which this replica did
  // not know before. A sloppy write may then need a term after all.
  if (parts_.terms.BeginWait(call, now)) return CallStage::kAskForTerm;
  return IsBlock(*call.command) ? CallStage::kBlockIsReady : CallStage::kRun;
}

// Returns nullopt if the call can go on with what it has read. Otherwise returns the call's next
// stage, in which it fails, waits or tries again.
std::optional<CallStage> ReadPhase::CheckOutcome(CoordinatedCall& call, cluster::Time now) {
  const CallReads& reads = call.reads;
  if (reads.is_too_large) return call.Fail(ErrorReply(kTooLargeToBorrow));
  if (const auto next = call.under_term ? parts_.terms.CheckMajority(call, now) : std::nullopt)
    return next;

  if (reads.failure) {
    // While a sliced write holds a key, this replica takes no pages
    // of the key from other owners. The read may have failed for that reason, so the call waits.
    if (parts_.queue.MustWaitForWork(call)) return CallStage::kParked;
    return call.Fail(DescribeFailedRead(*reads.failure, node_.in_cluster()));
  }
  // A command that adds data to one key may go on even if no owner has answered and the stand-ins
  // lack the key. What the command adds is merged later with whatever the owners have.
  const bool adds = call.command->HasFlag(kDenyOom) && call.request.keys.size() == 1;
  if (reads.found_none_without_owner && !adds && !config_.cluster_allow_reads_when_down)
    return call.Fail(kNoOwner);
  if (const auto next = parts_.holds.CheckAfterRead(call, now)) return next;
  if (AwaitsCopy(call, now)) return CallStage::kAwaitsCopy;
  if (const auto next = CheckSession(call)) return next;
  const bool is_behind = reads.missed != CallReads::Missed::kNothing && node_.ring().has_regions();
  parts_.counts.sloppy_behind_region += is_behind ? 1 : 0;
  return std::nullopt;
}

// Whether the call has to wait for a copy from another region, because the answers lack a write
// that its client has seen. Outside the home region, that write is a decision that the home has
// made. In the home, it is an earlier write of the client in its own region.
bool ReadPhase::AwaitsCopy(CoordinatedCall& call, cluster::Time now) {
  CallReads& reads = call.reads;
  if (reads.missed == CallReads::Missed::kNothing || !node_.ring().has_regions() ||
      !node_.regions().ReachesAnother(call.PartitionOf(0)))
    return false;
  if (reads.awaits_copy_until_us == 0)
    reads.awaits_copy_until_us = now.monotonic_us + config_.dyn_deadline * 1000 * 2 / 5;
  const std::string_view key = call.request.keys[0].key;
  if (now.monotonic_us < reads.awaits_copy_until_us && !given_up_.Has(key, now.monotonic_us))
    return true;
  given_up_.Add(key, now.monotonic_us);
  return false;
}

std::vector<CallId> ReadPhase::TakeAfterCopies(cluster::Time now) {
  std::vector<CallId> due;
  if (awaiting_copies_.empty()) return due;
  const uint64_t applied = node_.statistics().copies_applied;
  const bool has_news = std::exchange(copies_applied_, applied) != applied;
  for (const CallId id : std::exchange(awaiting_copies_, {})) {
    const bool is_due =
        has_news || now.monotonic_us >= parts_.calls.at(id).reads.awaits_copy_until_us;
    (is_due ? due : awaiting_copies_).push_back(id);
  }
  return due;
}

int64_t ReadPhase::NextDeadline() const {
  int64_t next_us = look_at_leases_us_;
  for (const CallId id : awaiting_copies_)
    next_us = std::min(next_us, parts_.calls.at(id).reads.awaits_copy_until_us);
  return next_us;
}

// Handles answers that lack a write that the client has seen. If some nodes have not answered, the
// call fails. If all nodes lack the write, the call reads again: a stand-in may have handed the
// write to an owner between their two answers. A write that all nodes lack twice is lost or in
// another region, and the call goes on without it.
std::optional<CallStage> ReadPhase::CheckSession(CoordinatedCall& call) {
  CallReads& reads = call.reads;
  const bool rests_on_read = call.access == Access::kRead || reads.needs_knowledge;
  if (reads.missed == CallReads::Missed::kNothing || !rests_on_read ||
      IsPlanted(Mutation::kAnswersWithoutSession))
    return std::nullopt;
  if (reads.missed == CallReads::Missed::kBySomeNodes) return call.Fail(kBehindSession);
  if (std::exchange(reads.has_asked_twice, true)) return std::nullopt;
  return CallStage::kRead;
}

CallStage ReadPhase::Answer(CoordinatedCall& call, cluster::Time now) {
  known_.clear();
  for (size_t i = 0; i < call.request.keys.size(); ++i) known_.push_back(&call.reads.MergedOf(i));
  resp::ReplyWriter reply(call.result.reply.bytes, call.options.protocol);
  const Outcome outcome =
      executor_.Run(call.request, {.merged = known_}, {.now = now, .only_plans = true}, reply);
  if (outcome.wants_more_keys) return CallStage::kRead;
  call.result.reply.summary = outcome.summary;
  return call.Finish(call.reads.is_uncommitted);
}

// Marks the key as borrowed: this node is no owner, and keeps the record only for the call. A
// record that is left from the time when this node was an owner is not marked. That record has to
// stay until HandoffCleanup deletes it.
void ReadPhase::Borrow(const cluster::KeyRef& ref, const cluster::Container& merged) {
  const bool is_left_over =
      node_.repair().cleanup().IsReleasing(cluster::PartitionOfKey(ref.key)) &&
      store_.RecordBytes(ref) > 0;
  if (!is_left_over && (merged.paging || !IsPlanted(Mutation::kKeepsBorrowed)))
    store_.foreign().Borrow(ref);
}

// Whether the answers for the key have to be merged into this node's record. On a node that is no
// complete owner, a live record always needs the merge: the owners may have deleted the key, even
// though their answers name no dot that this node lacks (docs/internals/versions.md: R14).
bool ReadPhase::NeedsMerge(const CoordinatedCall& call, size_t key) {
  const cluster::KeyRef& ref = call.request.keys[key];
  const auto own = store_.LoadContainer(ref, loaded_);
  if (!own || !KnowsAll(**own, call.reads.MergedOf(key))) return true;
  const bool is_complete_owner = store_.Owns(ref) && store_.IsComplete(call.PartitionOf(key));
  return !is_complete_owner && !(*own)->IsDeleted();
}

// Whether one of the call's keys is open, and the call would merge answers into that key or show
// its pages. A decision may have opened the key since the reads began.
bool ReadPhase::MeetsOpenKey(const CoordinatedCall& call, cluster::Time now) {
  for (size_t key = 0; key < call.request.keys.size(); ++key) {
    if (!store_.open_keys().Has(call.request.keys[key])) continue;
    if (call.access == Access::kRead && !call.under_term
            ? cluster::ShowsPages(call.reads.MergedOf(key), now.unix_ms)
            : NeedsMerge(call, key))
      return true;
  }
  return false;
}

// Merges the quorum's answers into this node's replica, on which the call is going to run. Returns
// nullopt on success, or the call's next stage if a merge is refused.
std::optional<CallStage> ReadPhase::TakeIntoReplica(CoordinatedCall& call, cluster::Time now) {
  for (size_t i = 0; i < call.request.keys.size(); ++i) {
    const cluster::Container& merged = call.reads.MergedOf(i);
    if (call.access == Access::kRead && !call.under_term &&
        !cluster::ShowsPages(merged, now.unix_ms))
      continue;
    if (!store_.Owns(call.request.keys[i])) Borrow(call.request.keys[i], merged);
    if (!NeedsMerge(call, i)) continue;
    executor_.NoteChange();
    node_.NoteUncommitted();
    const auto applied = store_.merger().MergeCopy(
        call.request.keys[i], merged, cluster::DotsOfVersions(merged), now.unix_ms,
        store_.Owns(call.request.keys[i]) ? cluster::Cause::kRepair : cluster::Cause::kMove);
    if (!applied) return WithoutMerge(call, applied.error());
  }
  return std::nullopt;
}

// A node with a full disk cannot store even a value that the call would delete. So a sloppy call
// goes to the next owner, which may have the value already.
CallStage ReadPhase::WithoutMerge(CoordinatedCall& call, cluster::Refusal refusal) {
  if (refusal == cluster::Refusal::kFull && !call.under_term && !IsSecondAttempt(call) &&
      call.options.relays < cluster::Forward::kMostRelays) {
    std::vector<cluster::NodeId> owners = node_.routing().OwnersInOrder(call.request.keys[0]);
    std::ranges::rotate(owners, std::ranges::find(owners, node_.self()));
    for (const cluster::NodeId owner : owners) {
      if (owner == node_.self() || !node_.routing().Serves(owner)) continue;
      call.relay_to = owner;
      return CallStage::kIsRelayed;
    }
  }
  return call.Fail(std::string("CLUSTERDOWN this node cannot take what the others know: ")
                       .append(cluster::Describe(refusal)));
}

}  // namespace cartwheel::server
