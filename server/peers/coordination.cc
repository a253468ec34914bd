#include "server/peers/coordination.h"

#include <algorithm>
#include <variant>

#include "cluster/record/pages.h"
#include "cluster/record/shown_dots.h"
#include "cluster/wire/frame.h"
#include "server/peers/cluster_errors.h"
#include "server/text/damaged_record.h"
#include "storage/mutation.h"

namespace cartwheel::server {
namespace {

using cluster::Change;
using cluster::ReadOutcome;
using cluster::WriteOutcome;

// Of a counter each complete replica may count by itself: increments are added up, so none has to
// be read before.
bool CountsLocally(const OperationRequest& request, const cluster::LocalStore& store) {
  return std::holds_alternative<IncrByOp>(request.operation) &&
         std::ranges::all_of(request.keys, [&store](const cluster::KeyRef& ref) {
           return store.IsComplete(cluster::PartitionOfKey(ref.key));
         });
}

std::string DescribeRefused(const std::variant<WriteOutcome, cluster::Node::Busy>& refusal) {
  const auto* const outcome = std::get_if<WriteOutcome>(&refusal);
  return outcome == nullptr ? std::string(kTooManyRequests) : DescribeFailedWrite(*outcome);
}

bool KnowsAll(const cluster::Container& own, const cluster::Container& merged) {
  if (!own.context.Includes(merged.context)) return false;
  if (!merged.paging) return !own.paging || merged.context.empty();
  return own.paging && merged.paging->pages.empty() &&
         own.paging->cleared == merged.paging->cleared;
}

size_t BytesOf(Args args) {
  size_t bytes = 0;
  for (const std::string_view arg : args) bytes += arg.size();
  return bytes;
}

}  // namespace

// ---- beginning

CallId Coordination::Begin(const Command& command, Args args, const Terms& terms,
                           const cluster::Seen* seen, cluster::Time now) {
  Call& call = Add(command, args, terms);
  const CallId id = call.id;
  if (seen != nullptr) call.seen = std::make_unique<cluster::Seen>(*seen);
  if (BytesOf(args) > kMaxReplicatedBytes) {
    Fail(call, kTooLongToReplicate);
  } else if (IsStep(command)) {
    BeginStep(call, now);
  } else if (Parse(call)) {
    Start(call, now);
  }
  return id;
}

void Coordination::Start(Call& call, cluster::Time now) {
  if (store_.pages().has_any() && (ParkBehindOthers(call) || ParkForWork(call))) {
    if (call.access != Access::kUpdate || CountsLocally(call.request, store_))
      in_order_.insert(call.id);
  } else if (call.access == Access::kBlindWrite || CountsLocally(call.request, store_)) {
    BeginWrites(call, now);
  } else {
    ReadAgain(call, now);
  }
}

Coordination::Call& Coordination::Add(const Command& command, Args args, const Terms& terms) {
  auto call = std::make_unique_for_overwrite<Call>();
  call->id = next_id_++;
  call->command = &command;
  call->terms = terms;
  call->owned.reserve(BytesOf(args));
  for (const std::string_view arg : args) call->owned += arg;
  size_t begin = 0;
  for (const std::string_view arg : args) {
    call->args.push_back(std::string_view(call->owned).substr(begin, arg.size()));
    begin += arg.size();
  }
  return *calls_.emplace(call->id, std::move(call)).first->second;
}

bool Coordination::Parse(Call& call) {
  const auto parsed = executor_.Parse(*call.command, {call.args.data(), call.args.size()},
                                      call.terms.database, call.request);
  if (!parsed) {
    Fail(call, parsed.error());
    return false;
  }
  call.access = AccessOf(call.request.operation);
  return true;
}

bool Coordination::LastWasUpdate() const {
  const auto found = calls_.find(next_id_ - 1);
  return found != calls_.end() && found->second->access == Access::kUpdate &&
         !CountsLocally(found->second->request, store_);
}

void Coordination::Forget(const cluster::SessionContext& session) {
  for (auto& [id, call] : calls_) {
    if (call->terms.session == &session) call->terms.session = nullptr;
    if (call->terms.writes == &session.writes()) call->terms.writes = nullptr;
  }
}

// ---- reading

void Coordination::BeginReads(Call& call, cluster::Time now) {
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
        ref, call.terms.levels, session, now,
        has_pages ? PlacesOf(call.request.operation) : std::vector<cluster::ItemPlace>());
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
  call.is_too_large |= done.is_too_large;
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
  if (call.failed_read) {
    return Fail(call, DescribeFailedRead(*call.failed_read, node_.in_cluster()));
  }
  if (call.found_none_without_owner && !config_.cluster_allow_reads_when_down) {
    return Fail(call, kNoOwner);
  }
  bool is_decided_here = call.access == Access::kUpdate;
  for (size_t i = 0; i < call.request.keys.size(); ++i) {
    Learn(call, i, cluster::SeenOf(MergedOf(call, i)));
    is_decided_here = is_decided_here || (MergedOf(call, i).paging &&
                                          cluster::ShowsPages(MergedOf(call, i), now.unix_ms));
  }
  if (is_decided_here) {
    if (ParkForWork(call) || !ReadOwnValues(call, now)) return;
    const bool shows_turn =
        call.access == Access::kRead && (executor_.uncommitted() || node_.has_staged());
    if (shows_turn && !std::exchange(call.read_uncommitted, true))
      read_uncommitted_.push_back(call.id);
  }
  if (call.access == Access::kUpdate) {
    call.only = nullptr;
    if (IsStep(*call.command)) return ready_.push_back(call.id);
    return BeginWrites(call, now);
  }
  Answer(call, now);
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

// What the quorum knows becomes part of this node's replica, where the update is decided.
bool Coordination::ReadOwnValues(Call& call, cluster::Time now) {
  for (size_t i = 0; i < call.request.keys.size(); ++i) {
    const cluster::Container& merged = MergedOf(call, i);
    if (call.access == Access::kRead && !cluster::ShowsPages(merged, now.unix_ms)) continue;
    if (merged.paging && !store_.Owns(call.request.keys[i]) &&
        !node_.cleanup().IsReleasing(cluster::PartitionOfKey(call.request.keys[i].key)))
      store_.Borrow(call.request.keys[i]);
    const auto own = store_.ReadContainer(call.request.keys[i]);
    if (own && KnowsAll(**own, merged)) continue;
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

// ---- writing

// Reads this node's replica, decides and writes, in one step.
void Coordination::BeginWrites(Call& call, cluster::Time now) {
  if (IsTooLate(call, now)) return;
  resp::ReplyWriter reply(call.reply, call.terms.protocol);
  if (!executor_.Decide(call.request, now, reply)) return Finish(call, false);
  if (executor_.WantsMoreKeys(call.request, 0, reply)) return ReadAgain(call, now);
  NoteDecided(call);
  call.copy = executor_.TakeSlicedCopy();
  if (call.copy != nullptr) return WriteSlice(call, now);
  Plan plan;
  const auto changes = executor_.changes();
  for (size_t i = 0; i < changes.size(); ++i) {
    if (changes[i].kind() != Change::Kind::kNone) plan.push_back({i, changes.subspan(i, 1)});
  }
  WriteChanges(call, plan, now, reply);
}

// Its client has been told that it failed.
bool Coordination::IsTooLate(Call& call, cluster::Time now) {
  if (now.monotonic_us < call.terms.until_us || IsPlanted(Mutation::kRunsLateCommands)) {
    return false;
  }
  ++late_commands_;
  Fail(call, kTooLate);
  return true;
}

// All or none of the keys: a refusal comes before anything is done.
bool Coordination::BeginQuorums(Call& call, const Plan& plan, cluster::Time now,
                                std::vector<cluster::RequestId>& ids) {
  // A full disk takes deletions, but no step of which they are only a part.
  const bool deletes = std::ranges::all_of(plan, [](const Planned& planned) {
    return planned.changes.size() == 1 && planned.changes[0].kind() == Change::Kind::kDelete;
  });
  const bool has_elements = std::ranges::any_of(plan, [](const Planned& planned) {
    return std::ranges::any_of(planned.changes, [](const Change& change) {
      return change.kind() == Change::Kind::kElements;
    });
  });
  if (has_elements && !node_.peers().AllTakeElements()) {
    Fail(call, kOldMembers);
    return false;
  }
  for (const Planned& planned : plan) {
    const auto begun =
        node_.BeginWrite(call.request.keys[planned.key], call.terms.levels, now, deletes);
    if (begun) {
      ids.push_back(*begun);
      continue;
    }
    for (const cluster::RequestId id : ids) node_.Abandon(id);
    Fail(call, DescribeRefused(begun.error()));
    return false;
  }
  return true;
}

void Coordination::WriteChanges(Call& call, const Plan& plan, cluster::Time now,
                                resp::ReplyWriter& reply) {
  std::vector<cluster::RequestId> ids;
  if (!BeginQuorums(call, plan, now, ids)) return;
  const cluster::LocalStore::SameTime same_time(store_, now.unix_ms);
  for (size_t i = 0; i < ids.size(); ++i) {
    const cluster::DotList dots = Make(call, plan[i], now, reply);
    if (dots.empty()) {  // there was nothing to delete
      node_.Abandon(ids[i]);
      continue;
    }
    NoteWritten(call, plan[i].key);
    node_.Written(ids[i], dots, store_.copy(), now, plan.size() > 1 ? call.id : 0, store_.delta());
    parts_.emplace(ids[i], Part{call.id, plan[i].key});
    ++call.waiting;
  }
  if (call.waiting == 0) OnWritesDone(call, executor_.uncommitted() || node_.has_staged(), now);
}

// The writes that it took; the store has the copy.
cluster::DotList Coordination::Make(Call& call, const Planned& planned, cluster::Time now,
                                    resp::ReplyWriter& reply) {
  if (!IsStep(*call.command) && call.copy == nullptr) {
    const auto seen = SeenElsewhere(call, planned.key);
    executor_.Write(call.request, planned.key, seen ? &*seen : nullptr, now, reply);
    return store_.minted();
  }
  cluster::DotList dots;
  for (const Change& change : planned.changes) {
    if (!dots.empty()) store_.FollowWrite();
    const auto& minted = executor_.Make(call.request.keys[planned.key], change, planned.seen, now);
    dots.insert(dots.end(), minted.begin(), minted.end());
  }
  return dots;
}

// What the write of a key replaces besides all that is here. An update has read what is here, and
// replaces nothing else. A plain SET or DEL is the client's own decision: it also replaces what the
// client has seen elsewhere.
std::optional<cluster::Seen> Coordination::SeenElsewhere(const Call& call, size_t key) {
  const Operation& operation = call.request.operation;
  if (KnowsSiblings(operation)) return std::nullopt;  // its context says what
  const bool is_clients = call.access == Access::kBlindWrite ||
                          std::holds_alternative<DelOp>(operation) ||
                          IsPlanted(Mutation::kSupersedesUnread);
  const cluster::Seen* const seen = is_clients ? SeenBy(call, key) : nullptr;
  if (seen == nullptr || executor_.changes()[key].kind() == Change::Kind::kAdd) return std::nullopt;
  const auto own = store_.ReadContainer(call.request.keys[key]);
  if (!own || (*own)->context.Includes(seen->context)) return std::nullopt;
  cluster::Seen both = cluster::SeenOf(**own);
  both.Join(*seen);
  return both;
}

const cluster::Seen* Coordination::SeenBy(const Call& call, size_t key) const {
  if (call.terms.session != nullptr) return call.terms.session->Find(call.request.keys[key]);
  return call.request.keys.size() == 1 ? call.seen.get() : nullptr;
}

void Coordination::OnWrite(Call& call, size_t key, const cluster::Node::WriteDone& done,
                           cluster::Time now) {
  NoteOwnWrites(call, done);
  if (done.outcome.kind != WriteOutcome::Kind::kAcknowledged) {
    if (!call.failed_write) call.failed_write = done.outcome;
  } else {
    Learn(call, key, call.written[key]);
  }
  if (--call.waiting > 0) return;
  if (call.failed_write) return Fail(call, DescribeFailedWrite(*call.failed_write));
  OnWritesDone(call, false, now);  // it was committed before any other node was asked
}

// ---- what became of it

// Its client has seen it once it is acknowledged.
void Coordination::NoteWritten(Call& call, size_t key) {
  call.written.resize(call.request.keys.size());
  call.written[key] = store_.SeenByWriter();
}

// Those too of which it is uncertain who has them: they are made, and on their way.
void Coordination::NoteOwnWrites(Call& call, const cluster::Node::WriteDone& done) {
  if (done.outcome.kind == WriteOutcome::Kind::kNotStored) return;
  cluster::OwnWrites* writes = call.terms.writes;
  if (writes == nullptr && call.seen != nullptr) writes = &call.writes;
  if (writes == nullptr) return;
  for (const cluster::Dot dot : *done.dots) writes->Note(done.partition, dot);
}

void Coordination::Learn(Call& call, size_t key, const cluster::Seen& seen) {
  if (seen.context.empty() && !seen.in_pages) return;
  if (call.terms.session != nullptr) {
    call.terms.session->Learn(call.request.keys[key], seen);
  } else if (call.seen != nullptr && call.request.keys.size() == 1) {
    call.seen->Join(seen);
  }
}

void Coordination::On(const cluster::Node::Event& event, cluster::Time now) {
  const cluster::RequestId id = std::visit([](const auto& done) { return done.id; }, event);
  const auto found = parts_.find(id);
  if (found == parts_.end()) return;
  const Part part = found->second;
  parts_.erase(found);
  const auto call = calls_.find(part.call);
  if (call == calls_.end()) return;
  if (const auto* read = std::get_if<cluster::Node::ReadDone>(&event)) {
    OnRead(*call->second, part.key, *read, now);
  } else {
    OnWrite(*call->second, part.key, std::get<cluster::Node::WriteDone>(event), now);
  }
}

void Coordination::Fail(Call& call, std::string_view error) {
  call.reply.clear();
  resp::ReplyWriter(call.reply, call.terms.protocol).Error(error);
  Finish(call, false);
}

// The call is gone. `uncommitted`: its reply says what only the commit of this turn makes true.
void Coordination::Finish(Call& call, bool uncommitted) {
  finished_.push_back({.id = call.id,
                       .reply = std::move(call.reply),
                       .uncommitted = uncommitted,
                       .seen = std::move(call.seen),
                       .writes = std::move(call.writes)});
  NoteDecided(call);
  calls_.erase(call.id);
}

}  // namespace cartwheel::server
