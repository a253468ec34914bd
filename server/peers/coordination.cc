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
  call.ordering = OrderingOf(command, args);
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
  } else if (BeginDecision(call, now)) {
    return;
  } else if (call.decision == nullptr &&
             (call.access == Access::kBlindWrite || CountsLocally(call.request, store_))) {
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
  call->request.keys = spare_keys_.Take();
  call->owned = spare_arguments_.Take();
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
  if (found == calls_.end()) return false;
  const Call& call = *found->second;
  return call.decision != nullptr ||
         (call.access == Access::kUpdate && !CountsLocally(call.request, store_));
}

void Coordination::Forget(const cluster::SessionContext& session) {
  for (auto& [id, call] : calls_) {
    if (call->terms.session == &session) call->terms.session = nullptr;
    if (call->terms.writes == &session.writes()) call->terms.writes = nullptr;
  }
}

// ---- writing

// Reads this node's replica, decides and writes, in one step.
void Coordination::BeginWrites(Call& call, cluster::Time now) {
  if (IsTooLate(call, now) || !MayDecide(call, now)) return;
  const auto deciding = Deciding(call);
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
  // An SADD that finds its member writes nothing, so its effect rests on what it has read.
  if (plan.empty() && call.was_read_sloppily && (call.command->flags & kDenyOom) != 0 &&
      !std::exchange(call.needs_knowledge, true)) {
    call.reply.clear();
    return ReadAgain(call, now);
  }
  AddConfirmations(call, plan);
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
bool Coordination::BeginQuorums(Call& call, const Plan& plan, cluster::Time now, RequestIds& ids) {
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
    const auto begun = node_.BeginWrite(call.request.keys[planned.key], call.terms.levels, now,
                                        deletes, TermOf(call, planned.key));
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
  RequestIds ids;
  if (!BeginQuorums(call, plan, now, ids)) return;
  const cluster::LocalStore::SameTime same_time(store_, now.unix_ms);
  for (size_t i = 0; i < ids.size(); ++i) {
    const cluster::DotList dots = Make(call, plan[i], now, reply);
    if (dots.empty() && !plan[i].changes.empty()) {  // there was nothing to delete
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
  if (planned.changes.empty()) return store_.Confirm(call.request.keys[planned.key], now.unix_ms);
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
  if (call.failed_write && call.decision != nullptr && !call.decision->changes)
    return Fail(call, kDeposed);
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
  if (call.decision != nullptr) LeaveTerm(call);
  if (running_ == call.id) running_ = 0;
  spare_arguments_.Keep(std::move(call.owned));
  spare_keys_.Keep(std::move(call.request.keys));
  calls_.erase(call.id);
}

std::optional<Coordination::Finished> Coordination::TakeFinished() {
  if (taken_ < finished_.size()) return std::move(finished_[taken_++]);
  finished_.clear();
  taken_ = 0;
  return std::nullopt;
}

}  // namespace cartwheel::server
