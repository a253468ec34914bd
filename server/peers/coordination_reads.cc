// What a call reads: this replica alone, or a quorum.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "cluster/record/pages.h"
#include "cluster/record/shown_dots.h"
#include "server/data/step.h"
#include "server/peers/cluster_errors.h"
#include "server/peers/coordination.h"
#include "storage/mutation.h"

namespace cartwheel::server {
namespace {

using cluster::ReadOutcome;

bool KnowsAll(const cluster::Container& own, const cluster::Container& merged) {
  if (!own.context.Includes(merged.context) || own.decision < merged.decision) return false;
  if (!merged.paging) return !own.paging || merged.context.empty();
  return own.paging && merged.paging->pages.empty() &&
         own.paging->cleared == merged.paging->cleared;
}

// A peer that has told only a part of its pages has brought a root that replaces the items. The
// answers that count may be older than that root, and lack pages that belong to it (R15).
bool IsAheadOfQuorum(const cluster::LargeCollection* own, const cluster::Container& merged) {
  const auto is_partial = [](const auto& told) { return told.second.began != 0; };
  return own != nullptr && std::ranges::any_of(own->told, is_partial) &&
         !cluster::DecodeCleared(merged.paging ? merged.paging->cleared : "")
              .Includes(own->cleared);
}

}  // namespace

// ---- alone

bool Coordination::ReadAlone(const Command& command, Args args, const Terms& terms,
                             cluster::Time now, resp::ReplyWriter& reply) {
  const KeyPositions& keys = command.keys;
  const bool has_one_key = keys.first == 1 && (keys.last == 1 || args.size() == 2);
  if (!has_one_key || keys.by_patterns || !in_order_.empty()) return false;
  const cluster::KeyRef ref{terms.database, args[1]};
  const cluster::Partition partition = cluster::PartitionOfKey(ref.key);
  cluster::SessionContext& session = *terms.session;
  if (!node_.lone_reads().Allows(partition, terms.levels, now.monotonic_us) ||
      session.IsAsking(partition))
    return false;
  if (store_.pages().has_any() &&
      (store_.page_work().IsHeld(ref) || store_.pages().Find(ref) != nullptr))
    return false;
  if (const cluster::Seen* const seen = session.Find(ref)) {
    const auto is_here = [&](const cluster::Context::Interval& each) {
      return store_.HasReceived(partition, {each.actor, each.last});
    };
    if (seen->in_pages || !std::ranges::all_of(seen->context.intervals(), is_here)) return false;
  }
  if (!executor_.Parse(command, args, terms.database, lone_request_)) return false;
  const size_t reply_began = reply.size();
  if (!executor_.Decide(lone_request_, now, reply)) {  // other owners may have a sound record
    reply.TakeBack(reply_began, reply.size());
    return false;
  }
  ++counts_.lone_reads;
  if (!node_.lone_reads().IsEverywhere(partition, store_.container().context))
    session.Learn(ref, cluster::SeenOf(store_.container()));
  return true;
}

// A quorum of one begins with this replica, and asks on only if the session has seen more.
cluster::Levels Coordination::LevelsOfRead(const Call& call, size_t key, cluster::Time now) {
  cluster::Levels levels = call.terms.levels;
  if (call.access != Access::kRead) return levels;
  const cluster::Partition partition = cluster::PartitionOfKey(call.request.keys[key].key);
  cluster::SessionContext* const session = call.terms.session;
  const bool is_allowed = node_.lone_reads().Allows(partition, levels, now.monotonic_us);
  if (is_allowed && (session == nullptr || !session->IsAsking(partition))) {
    ++counts_.lone_reads;
    levels.r = 1;
    return levels;
  }
  ++counts_.asked_reads;
  if (session == nullptr) return levels;
  auto& asking = session->asking();
  if (!asking) asking = cluster::SessionContext::Asking{};
  asking->partitions.set(partition);
  asking->keeps_from_reading_alone |= is_allowed;
  return levels;
}

// ---- a quorum

// With dyn-undecided the operator has chosen to let decisions go on with whatever nodes there are.
bool Coordination::NeedsKnowledge(const Call& call) const {
  if (call.access == Access::kRead || IsPlanted(Mutation::kCountsBlankStandIns)) return false;
  if (config_.dyn_undecided &&
      OrderingOf(*call.command, {call.args.data(), call.args.size()}) == Ordering::kLinearizable)
    return false;
  return call.needs_knowledge || IsStep(*call.command) || !MergesWithUnread(call.request.operation);
}

void Coordination::BeginReads(Call& call, cluster::Time now) {
  call.needs_knowledge = NeedsKnowledge(call);
  call.missed = Call::Missed::kNothing;
  const CallId id = call.id;
  const size_t keys = call.request.keys.size();
  if (keys > 1) call.merged.resize(keys);
  // Each replica answers for all keys from one state of its own.
  const cluster::Peers::Whole whole(node_.peers());
  for (size_t i = 0; i < keys; ++i) {
    const cluster::KeyRef& ref = call.request.keys[i];
    const cluster::Seen* const seen = SeenBy(call, i);
    const cluster::Context* session = seen == nullptr ? nullptr : &seen->context;
    cluster::Context with_pages;
    if (seen != nullptr && seen->in_pages.value_or(cluster::Dot{}) != cluster::Dot{}) {
      with_pages.Append(*seen->in_pages);
      with_pages.Join(*std::exchange(session, &with_pages));
    }
    const bool has_pages = store_.pages().has_any();
    const auto request = node_.BeginRead(
        ref, LevelsOfRead(call, i, now), session, now,
        has_pages ? PlacesOf(call.request.operation) : std::vector<cluster::ItemPlace>(),
        TermOf(call, i), call.needs_knowledge);
    if (!request) {
      boost::unordered::erase_if(parts_, [id](const auto& part) { return part.second.call == id; });
      return Fail(call, kTooManyRequests);
    }
    if (has_pages && call.access == Access::kRead && node_.ReadsPages(*request))
      in_order_.insert(id);
    parts_.emplace(*request, Part{id, i});
    ++call.waiting;
  }
}

void Coordination::OnRead(Call& call, size_t key, const cluster::Node::ReadDone& done,
                          cluster::Time now) {
  // Nodes that stand in know what was written since the owners were lost, and nothing from before.
  if (done.outcome.without_owner && done.merged->IsDeleted()) call.found_none_without_owner = true;
  const bool may_look_missing = config_.cluster_allow_reads_when_down && done.outcome.without_owner;
  if (done.outcome.session_missed && !may_look_missing) {
    call.missed = std::max(call.missed, done.have_all_answered ? Call::Missed::kByAllNodes
                                                               : Call::Missed::kBySomeNodes);
  }
  call.was_read_sloppily |= done.is_sloppy;
  call.is_too_large |= done.is_too_large;
  if (done.is_agreed) call.decision->agreed[key] = done.merged->context;
  if (done.uncommitted && !std::exchange(call.read_uncommitted, true)) {
    read_uncommitted_.push_back(call.id);
  }
  if (done.outcome.kind == ReadOutcome::Kind::kTooFew) {
    call.failed_read = done.outcome;
  } else if (call.request.keys.size() == 1) {
    call.only = done.merged;
  } else {
    call.merged[key] = cluster::OwnedContainer(*done.merged);
  }
  if (--call.waiting == 0) OnReadsDone(call, now);
}

void Coordination::OnReadsDone(Call& call, cluster::Time now) {
  if (call.is_too_large) return Fail(call, kTooLargeToBorrow);
  if (call.decision != nullptr && !HasMajority(call, now)) return;
  if (call.failed_read) {
    return Fail(call, DescribeFailedRead(*call.failed_read, node_.in_cluster()));
  }
  if (call.found_none_without_owner && !config_.cluster_allow_reads_when_down) {
    return Fail(call, kNoOwner);
  }
  if (!KnowsSession(call, now)) return;
  bool runs_here = call.access != Access::kRead;
  for (size_t i = 0; i < call.request.keys.size(); ++i) {
    const cluster::KeyRef& ref = call.request.keys[i];
    if (store_.pages().has_any() && store_.Owns(ref) &&
        store_.IsComplete(cluster::PartitionOfKey(ref.key)) &&
        IsAheadOfQuorum(store_.pages().Find(ref), MergedOf(call, i)))
      return ReadAgain(call, now);
    Learn(call, i, cluster::SeenOf(MergedOf(call, i)));
    runs_here = runs_here ||
                (MergedOf(call, i).paging && cluster::ShowsPages(MergedOf(call, i), now.unix_ms));
  }
  if (runs_here) {
    if (ParkForWork(call) || !ReadOwnValues(call, now)) return;
    const bool shows_turn =
        call.access == Access::kRead && (executor_.uncommitted() || node_.has_staged());
    if (shows_turn && !std::exchange(call.read_uncommitted, true))
      read_uncommitted_.push_back(call.id);
  }
  if (call.access != Access::kRead) {
    call.only = nullptr;
    if (BeginDecision(call, now)) return;  // only other owners knew that the key is decided
    if (IsStep(*call.command)) return ready_.push_back(call.id);
    return BeginWrites(call, now);
  }
  Answer(call, now);
}

// Returns false if the call has failed, or reads again. A hint may pass from a stand-in to an owner
// between their answers. A write that all nodes lack twice is lost, and no waiting brings it back.
bool Coordination::KnowsSession(Call& call, cluster::Time now) {
  const bool rests_on_read = call.access == Access::kRead || call.needs_knowledge;
  if (call.missed == Call::Missed::kNothing || !rests_on_read ||
      IsPlanted(Mutation::kAnswersWithoutSession))
    return true;
  if (call.missed == Call::Missed::kBySomeNodes) {
    Fail(call, kBehindSession);
    return false;
  }
  if (std::exchange(call.has_asked_twice, true)) return true;
  ReadAgain(call, now);
  return false;
}

void Coordination::Answer(Call& call, cluster::Time now) {
  known_.clear();
  for (size_t i = 0; i < call.request.keys.size(); ++i) known_.push_back(&MergedOf(call, i));
  resp::ReplyWriter reply(call.reply, call.terms.protocol);
  executor_.Answer(call.request, known_, now, reply);
  if (executor_.WantsMoreKeys(call.request, 0, reply)) return ReadAgain(call, now);
  Finish(call, call.read_uncommitted);
}

void Coordination::ReadAgain(Call& call, cluster::Time now) {
  call.only = nullptr;
  call.merged.clear();
  BeginReads(call, now);
}

// What a call that waits for more keys was told of the turn is not so.
void Coordination::OnCommit(bool committed) {
  for (const CallId id : std::exchange(read_uncommitted_, {})) {
    const auto call = calls_.find(id);
    if (call == calls_.end()) continue;
    call->second->read_uncommitted = false;
    if (!committed)
      call->second->failed_read = ReadOutcome{.kind = ReadOutcome::Kind::kTooFew, .needed = 1};
  }
}

// Records from the time when this node was an owner stay until HandoffCleanup has seen to them.
// Returns false if this node owes pages of a collection that the owners know nothing of: they may
// have deleted it, and forgotten that.
bool Coordination::Borrow(const cluster::KeyRef& ref, const cluster::Container& merged) {
  const bool is_left_over =
      node_.cleanup().IsReleasing(cluster::PartitionOfKey(ref.key)) && store_.RecordBytes(ref) > 0;
  if (!is_left_over && (merged.paging || !IsPlanted(Mutation::kKeepsBorrowed))) store_.Borrow(ref);
  const cluster::LargeCollection* const own = merged.paging ? nullptr : store_.pages().Find(ref);
  return own == nullptr || own->directory.items() == 0;
}

// What the quorum knows becomes part of this node's replica, where the update is decided.
bool Coordination::ReadOwnValues(Call& call, cluster::Time now) {
  for (size_t i = 0; i < call.request.keys.size(); ++i) {
    const cluster::Container& merged = MergedOf(call, i);
    if (call.access == Access::kRead && !cluster::ShowsPages(merged, now.unix_ms)) continue;
    if (!store_.Owns(call.request.keys[i]) && !Borrow(call.request.keys[i], merged)) {
      Fail(call, kOwesUnknownPages);
      return false;
    }
    const auto own = store_.ReadContainer(call.request.keys[i]);
    // What a node that is no owner has may be deleted without any dot that it lacks (R14).
    const bool may_be_old = own && !store_.Owns(call.request.keys[i]) && !(*own)->IsDeleted();
    if (own && KnowsAll(**own, merged) && !may_be_old) continue;
    executor_.NoteChange();
    node_.Stage();
    const auto applied = store_.MergeCopy(call.request.keys[i], merged,
                                          cluster::DotsOfVersions(merged), now.unix_ms);
    if (!applied) {
      Fail(call, std::string("CLUSTERDOWN this node cannot take what the others know: ")
                     .append(cluster::Describe(applied.error())));
      return false;
    }
  }
  return true;
}

}  // namespace cartwheel::server
