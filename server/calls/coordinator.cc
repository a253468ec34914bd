#include "server/calls/coordinator.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "cluster/record/pages.h"
#include "cluster/record/shown_dots.h"
#include "cluster/wire/frame.h"
#include "server/client/key_map.h"
#include "server/execute/block.h"
#include "server/execute/stored_items.h"
#include "server/peers/cluster_errors.h"
#include "server/text/damaged_record.h"
#include "server/text/errors.h"
#include "storage/mutation.h"

namespace cartwheel::server {
namespace {

using cluster::Change;
using cluster::kNoTerm;
using cluster::WriteOutcome;

Reply RefusedReply(const std::variant<WriteOutcome, cluster::Node::Busy>& refusal) {
  const auto* const outcome = std::get_if<WriteOutcome>(&refusal);
  return outcome == nullptr ? ErrorReply(kTooManyRequests) : FailedWriteReply(*outcome);
}

// Whether such a write goes to its key's coordinator, and goes on without a majority.
bool IsPlainWrite(Ordering ordering) {
  return ordering == Ordering::kAtCoordinator || ordering == Ordering::kLikeKey;
}

// A source and a destination.
constexpr size_t kMostKeysInLine = 2;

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

void AddTo(OperationRequest& request, std::span<const StoredKey> keys) {
  for (const auto& [database, key] : keys)
    request.keys.push_back({database, request.more_keys.emplace_back(key)});
}

// A script names nearly all of its keys at the first attempt, whether it has declared them or not.
constexpr int kMostRounds = 10;
constexpr std::string_view kAsksForEver =
    "ERR the script uses other keys each time it runs; in a cluster it has to declare them";

}  // namespace

Coordinator::Coordinator(cluster::Node& node, cluster::Replica& store, Executor& executor,
                         const Config& config, CallResults& results)
    : node_(node), store_(store), executor_(executor), config_(config), results_(results) {}

Coordinator::~Coordinator() = default;

// ---- beginning

bool Coordinator::StandsInLine(const Command& command, Ordering ordering, size_t keys) {
  if (IsPlainWrite(ordering)) return keys == 1;
  return ordering == Ordering::kLinearizable && command.parse != nullptr &&
         (!command.HasFlag(kBlocking) || command.keys.streams_at != 0) &&
         !command.keys.by_patterns && keys <= kMostKeysInLine;
}

Coordinator::Begun Coordinator::Begin(const Origin& origin, const Command& command, Args args,
                                      const CallOptions& options, const cluster::Seen* seen,
                                      cluster::Time now) {
  node_.writes().KeepDoubts(!config_.dyn_undecided);
  Call& call = Add(origin, command, args, options);
  const CallId id = call.id;
  if (seen != nullptr && !seen->empty()) call.seen = std::make_unique<cluster::Seen>(*seen);
  call.ordering = OrderingOf(command, args);
  bool may_be_overtaken = false;
  if (IsBlock(command)) {
    BeginBlock(call, now);
  } else if (Parse(call)) {
    may_be_overtaken = command.HasTrait(kOverwrites) && MayBeOvertaken(call);
    // The parser may have added a key, as that of MOVE does.
    const size_t keys = IsPlainWrite(call.ordering) ? 1 : call.request.keys.size();
    const bool stands_in_line = seen != nullptr && StandsInLine(command, call.ordering, keys);
    stands_in_line ? StartInLine(call, now) : Start(call, now);
  }
  if (last_written_ == id) return may_be_overtaken ? Begun::kUpdatesLater : Begun::kHasWritten;
  const bool updates_later =
      calls_.contains(id) && !call.has_run && (call.decision || call.access != Access::kRead);
  return updates_later ? Begun::kUpdatesLater : Begun::kOther;
}

// The client's next command on the key leaves for its coordinator behind the copy of this plain
// SET. That keeps their order, unless the coordinator refuses the copy as meant for another actor.
bool Coordinator::MayBeOvertaken(const Call& call) const {
  return std::ranges::any_of(call.request.keys, [this](const cluster::KeyRef& ref) {
    const cluster::NodeId decider = node_.routing().DeciderOf(ref);
    return decider != node_.self() &&
           !node_.peers().HasToldActor(decider, cluster::PartitionOfKey(ref.key));
  });
}

// A gateway does not wait for the reply to a write before it forwards the client's next write of
// that key (Router::Route). Nearly all writes run at once, and never get into a line.
void Coordinator::StartInLine(Call& call, cluster::Time now) {
  const CallId id = call.id;
  const std::vector<cluster::KeyRef>& keys = call.request.keys;
  size_t count = std::min(keys.size(), kMostKeysInLine);
  if (count == 2 && keys[0].key == keys[1].key) count = 1;
  const auto has_line = [this](const cluster::KeyRef& ref) { return lines_.Has(ref.key); };
  const bool follows =
      call.options.follows && std::ranges::any_of(std::span(keys).first(count), has_line);
  if (!follows) Start(call, now);
  if (!calls_.contains(id) || call.has_run) return;
  call.line = follows ? Call::Line::kFollows : Call::Line::kStarted;
  call.line_keys = static_cast<uint8_t>(count);
  for (size_t i = 0; i < count; ++i) lines_.Add(keys[i].key, id);
}

// The call has run or has failed, so those that wait behind it may go on.
void Coordinator::NoteDecided(Call& call) {
  call.has_run = true;
  resumes_ |= !in_order_.empty() && in_order_.erase(call.id) > 0;
  if (std::exchange(call.line, Call::Line::kNone) != Call::Line::kNone) LeaveLines(call);
}

void Coordinator::LeaveLines(Call& call) {
  for (const cluster::KeyRef& left : std::span(call.request.keys).first(call.line_keys)) {
    const auto first = lines_.Remove(left.key, call.id);
    if (!first) continue;
    Call& next = *calls_.at(*first);
    const auto is_first = [&](const cluster::KeyRef& ref) {
      return lines_.IsFirst(ref.key, next.id);
    };
    if (next.line != Call::Line::kFollows ||
        !std::ranges::all_of(std::span(next.request.keys).first(next.line_keys), is_first))
      continue;
    next.line = Call::Line::kStarted;
    parked_.insert(next.id);
    resumes_ = true;
  }
}

// Increments are added up, so a complete replica need not read those that it may lack.
bool Coordinator::CountsLocally(const Call& call) {
  if (!std::holds_alternative<IncrByOp>(call.request.operation)) return false;
  const cluster::Partition partition = call.PartitionOf(0);
  return store_.IsComplete(partition) && HasReceived(SeenBy(call, 0), partition);
}

// A record that seems to be missing may stand under a damaged store key, until building the
// partition's Merkle tree has met it. Only the other owners' answers show that.
bool Coordinator::IsTrusted(const cluster::KeyRef& ref, cluster::Partition partition) {
  return store_.reader().TreeOf(partition) != nullptr || store_.RecordBytes(ref) > 0;
}

// With the lease this replica has all that a read quorum would bring.
bool Coordinator::MaySkipRead(const Call& call, cluster::Time now) {
  if (!IsPlainWrite(call.ordering) || call.request.keys.size() != 1) return false;
  const cluster::Partition partition = call.PartitionOf(0);
  return node_.lone_reads().Allows(partition, call.options.levels, now.monotonic_us) &&
         HasReceived(SeenBy(call, 0), partition) && IsTrusted(call.request.keys[0], partition);
}

void Coordinator::Start(Call& call, cluster::Time now) {
  if (store_.pages().has_any() &&
      (ParkBehindOthers(call) || ParkForWork(call) || ParkBehindCatchUp(call, now))) {
    if (call.access != Access::kUpdate || CountsLocally(call)) in_order_.insert(call.id);
    if (call.access != Access::kRead || call.options.session == nullptr) return;
    for (const cluster::KeyRef& ref : call.request.keys)
      NoteAsking(*call.options.session, cluster::PartitionOfKey(ref.key));
  } else if (BeginDecision(call, now)) {
    return;
  } else if (!call.decision && (call.access == Access::kBlindWrite || CountsLocally(call))) {
    BeginWrites(call, now);
  } else if (!call.decision && MaySkipRead(call, now)) {
    call.skips_read = true;
    BeginWrites(call, now);
  } else {
    ReadAgain(call, now);
  }
}

Coordinator::Call& Coordinator::Add(const Origin& origin, const Command& command, Args args,
                                    const CallOptions& options) {
  if (spare_calls_.empty()) spare_calls_.push_back(std::make_unique<Call>());
  Call& call = *calls_.emplace(next_id_, std::move(spare_calls_.back())).first->second;
  spare_calls_.pop_back();
  call.id = next_id_++;
  call.command = &command;
  call.options = options;
  call.result.origin = origin;
  call.kept.Assign(args);
  call.kept.List(call.args);
  return call;
}

// The call is gone.
void Coordinator::Remove(Call& call) {
  constexpr size_t kMostSpares = 64;
  constexpr size_t kMostSpareBytes = 16UL << 10;
  NoteDecided(call);
  if (running_ == call.id) running_ = 0;
  const auto found = calls_.find(call.id);
  std::unique_ptr<Call> ended = std::move(found->second);
  calls_.erase(found);
  const size_t bytes = call.kept.bytes() + call.args.size() * sizeof(call.args[0]) +
                       call.request.keys.size() * sizeof(cluster::KeyRef);
  if (spare_calls_.size() == kMostSpares || bytes > kMostSpareBytes) return;
  static_cast<Progress&>(call) = {};
  call.request.keys.clear();
  call.request.more_keys.clear();
  call.request.operation = {};
  spare_calls_.push_back(std::move(ended));
}

bool Coordinator::Parse(Call& call) {
  const auto parsed =
      executor_.Parse(*call.command, call.args, call.options.database, call.request);
  if (!parsed) {
    Fail(call, parsed.error());
    return false;
  }
  call.access = AccessOf(call.request.operation);
  return true;
}

void Coordinator::Forget(const cluster::SessionContext& session) {
  for (auto& [id, call] : calls_) call->options.Forget(session);
  pending_.Forget(session);
}

bool Coordinator::HasCallOf(cluster::NodeId gateway, int64_t arrived_by_us) const {
  const auto is_meant = [=](const Origin& origin) {
    const auto* const peer = std::get_if<ForPeer>(&origin);
    return peer != nullptr && peer->gateway == gateway && peer->arrived_us <= arrived_by_us;
  };
  return pending_.HasAny(is_meant) || std::ranges::any_of(calls_, [&](const auto& each) {
           return is_meant(each.second->result.origin);
         });
}

// ---- writing

// Reads this node's replica, decides and writes, in one go.
void Coordinator::BeginWrites(Call& call, cluster::Time now) {
  if (IsTooLate(call, now) || !MayDecide(call, now)) return;
  const RunOptions options{.now = now,
                           .only_decides = true,
                           .may_slice = store_.pages().has_any() && !store_.is_alone(),
                           .decision = DrawDecision(call, 0)};
  resp::ReplyWriter reply(call.result.reply.bytes, call.options.protocol);
  Outcome outcome = executor_.Run(call.request, {}, options, reply);
  call.result.reply.summary = outcome.summary;
  if (std::exchange(call.skips_read, false)) {
    const auto writes = [](const Change& change) { return change.kind() != Change::Kind::kNone; };
    if (std::ranges::none_of(outcome.changes, writes)) {
      if (!MayAnswerUnchanged(call, outcome)) {
        call.result.reply = {};
        return ReadAgain(call, now);
      }
      ++counts_.updates_without_read;
      if (WriteChanges(call, {{.key = 0, .changes = {}, .is_probe = true}}, {}, false, now))
        executor_.Announce(std::move(outcome.notices));
      return;
    }
    ++counts_.updates_without_read;
  }
  if (outcome.is_unreadable) return Finish(call, false);
  if (outcome.wants_more_keys) return ReadAgain(call, now);
  call.copy = std::move(outcome.copy);
  if (call.copy != nullptr) {
    NoteDecided(call);
    return WriteSlice(call, now);
  }
  Plan plan;
  const auto changes = outcome.changes;
  for (size_t i = 0; i < changes.size(); ++i) {
    if (changes[i].kind() != Change::Kind::kNone)
      plan.push_back({.key = i, .changes = changes.subspan(i, 1), .is_loaded = outcome.is_loaded});
  }
  // An SADD that finds its member writes nothing, so its effect rests on what it has read.
  if (plan.empty() && call.was_read_sloppily && (call.command->flags & kDenyOom) != 0 &&
      !std::exchange(call.needs_knowledge, true)) {
    call.result.reply = {};
    return ReadAgain(call, now);
  }
  NoteDecided(call);
  const bool has_changes = !plan.empty();
  AddConfirmations(call, plan);
  if (WriteChanges(call, plan, options.decision, has_changes, now))
    executor_.Announce(std::move(outcome.notices));
}

// An update under the lease has changed nothing, as SADD of a member. Its reply may rest on a write
// that only this node has so far, so it waits for a probe behind that write in the stream. If the
// record is damaged, other owners may have a sound copy.
bool Coordinator::MayAnswerUnchanged(const Call& call, const Outcome& outcome) const {
  return !outcome.is_unreadable && !outcome.wants_more_keys && outcome.copy == nullptr &&
         !outcome.summary.is_error() &&
         node_.writes().Streams(call.PartitionOf(0), call.options.levels);
}

// Its client has been told that it failed.
bool Coordinator::IsTooLate(Call& call, cluster::Time now) {
  if (now.monotonic_us < call.options.until_us || IsPlanted(Mutation::kRunsLateCommands)) {
    return false;
  }
  ++late_commands_;
  Fail(call, ErrorReply(kTooLate));
  return true;
}

// All or none of the keys: a refusal comes before anything is done.
bool Coordinator::BeginQuorums(Call& call, const Plan& plan, cluster::Time now, RequestIds& ids) {
  // A full disk takes deletions, but no block of which they are only a part.
  const bool deletes = std::ranges::all_of(plan, [](const Planned& planned) {
    return planned.is_probe ||
           (planned.changes.size() == 1 && planned.changes[0].kind() == Change::Kind::kDelete);
  });
  // The call may have begun before the option was set, or at a node that did not know it yet.
  if (config_.dyn_read_only &&
      std::ranges::any_of(plan, [](const Planned& planned) { return !planned.changes.empty(); })) {
    Fail(call, kOnlyReads);
    return false;
  }
  for (const Planned& planned : plan) {
    const auto begun = node_.BeginWrite(call.request.keys[planned.key], call.options.levels, now,
                                        deletes, TermOf(call, planned.key));
    if (begun) {
      ids.push_back(*begun);
      continue;
    }
    for (const cluster::RequestId id : ids) node_.writes().Abandon(id);
    Fail(call, RefusedReply(begun.error()));
    return false;
  }
  return true;
}

// Returns false if the call has failed, and nothing was written.
bool Coordinator::WriteChanges(Call& call, const Plan& plan, cluster::Decision decision,
                               bool changes, cluster::Time now) {
  RequestIds ids;
  if (!BeginQuorums(call, plan, now, ids)) return false;
  cluster::WriteOptions options{
      .now_ms = now.unix_ms, .time = store_.NextTime(now.unix_ms), .decision = decision};
  const auto writes = [](const Planned& planned) { return !planned.is_probe; };
  const cluster::Writes::Block block{.id = plan.size() > 1 ? call.id : 0,
                                     .writes_several = std::ranges::count_if(plan, writes) > 1};
  PendingWrites::Call* pending = nullptr;
  for (size_t i = 0; i < ids.size(); ++i) {
    options.may_be_in_place = !block.writes_several && plan[i].changes.size() == 1 &&
                              store_.Owns(call.request.keys[plan[i].key]);
    // Each partition numbers its own decisions.
    const bool is_of_first =
        decision.number == 0 || call.PartitionOf(plan[i].key) == decision.partition;
    options.decision = is_of_first ? decision : DrawDecision(call, plan[i].key);
    Make(call, plan[i], options);
    if (effect_.dots.empty() && !plan[i].changes.empty()) {  // there was nothing to delete
      if (TermOf(call, plan[i].key) == kNoTerm || call.decision->has_read) {
        node_.writes().Abandon(ids[i]);
        continue;
      }
      Make(call, {.key = plan[i].key, .changes = {}, .is_probe = true}, options);
    }
    node_.writes().Written(ids[i], effect_, block, now);
    if (pending == nullptr) pending = &pending_.Add(call.options);
    PendingWrites::AddWrite(*pending, ids[i], call.request.keys[plan[i].key], effect_);
  }
  pending == nullptr ? OnWritesDone(call, executor_.uncommitted() || node_.has_staged(), now)
                     : AwaitWrites(call, *pending, changes);
  return true;
}

// The call is gone, unless it has more slices to write.
void Coordinator::AwaitWrites(Call& call, PendingWrites::Call& pending, bool changes) {
  pending.has_one_key = call.request.keys.size() == 1;
  pending.is_block = IsBlock(*call.command);
  pending.changes = changes;
  pending.result = std::move(call.result);
  if (call.copy != nullptr) {
    pending.goes_on = call.id;
    return;
  }
  if (changes) last_written_ = call.id;
  if (call.decision) {
    for (const auto& [partition, term] : call.decision->terms) {
      if (term != kNoTerm) pending.terms.push_back(partition);
    }
  }
  Remove(call);
}

// Fills effect_.
void Coordinator::Make(Call& call, const Planned& planned, cluster::WriteOptions options) {
  const cluster::KeyRef& ref = call.request.keys[planned.key];
  if (planned.is_probe) {
    effect_ = {};
    effect_.is_confirmation = true;
    // Without a read, the client has not learnt yet what the reply rests on.
    if (!call.decision && store_.Load(ref, options.now_ms, loaded_, cluster::Items::kMayStayPacked))
      effect_.seen = cluster::SeenOf(loaded_.container());
    return;
  }
  if (planned.changes.empty()) return store_.Confirm(ref, options, effect_);
  if (IsBlock(*call.command) || call.copy != nullptr) {
    options.seen = planned.seen;
    return executor_.Write(ref, planned.changes, options, effect_);
  }
  const auto seen = SeenElsewhere(call, planned);
  options.seen = seen ? &*seen : nullptr;
  options.is_loaded = planned.is_loaded;
  resp::ReplyWriter reply(call.result.reply.bytes, call.options.protocol);
  executor_.WriteDecided(call.request, planned.key, options, effect_, reply);
}

// What the write of a key replaces besides all that is here. An update has read what is here, and
// replaces nothing else. A plain SET or DEL is the client's own decision: it also replaces what the
// client has seen elsewhere.
std::optional<cluster::Seen> Coordinator::SeenElsewhere(const Call& call, const Planned& planned) {
  const size_t key = planned.key;
  const Operation& operation = call.request.operation;
  if (KnowsSiblings(operation)) return std::nullopt;  // its context says what
  const bool is_clients = call.access == Access::kBlindWrite ||
                          std::holds_alternative<DelOp>(operation) ||
                          IsPlanted(Mutation::kSupersedesUnread);
  const cluster::Seen* const seen = is_clients ? SeenBy(call, key) : nullptr;
  if (seen == nullptr || planned.changes[0].kind() == Change::Kind::kAdd) return std::nullopt;
  const auto own = store_.LoadContainer(call.request.keys[key], loaded_);
  if (!own || (*own)->context.Includes(seen->context)) return std::nullopt;
  cluster::Seen both = cluster::SeenOf(**own);
  both.Join(*seen);
  return both;
}

const cluster::Seen* Coordinator::SeenBy(const Call& call, size_t key) const {
  if (call.options.session != nullptr) return call.options.session->Find(call.request.keys[key]);
  return call.request.keys.size() == 1 ? call.seen.get() : nullptr;
}

// ---- what became of it

// The writes were committed here before any other node was asked.
void Coordinator::On(const cluster::WriteDone& done, cluster::Time now) {
  PendingWrites::Call* const pending = pending_.On(done);
  if (pending == nullptr) return;
  for (const cluster::Partition partition : pending->terms) node_.deciders().Leave(partition);
  Reply& reply = pending->result.reply;
  if (pending->failure && (pending->changes || pending->terms.empty())) {
    reply = FailedWriteReply(*pending->failure);
  } else if (pending->failure) {  // a script may have published, and must not run twice
    reply = pending->is_block ? ErrorReply(kDeposed) : ErrorReply(kNoDecider);
  }
  if (pending->goes_on == 0) return results_.push_back(std::move(pending->result));
  Call& call = *calls_.at(pending->goes_on);
  call.result = std::move(pending->result);
  pending->failure ? Finish(call, false) : OnWritesDone(call, false, now);
}

void Coordinator::On(const cluster::ReadDone& done, cluster::Time now) {
  const auto found = parts_.find(done.id);
  if (found == parts_.end()) return;
  const Part part = found->second;
  parts_.erase(found);
  const auto call = calls_.find(part.call);
  if (call != calls_.end()) OnRead(*call->second, part.key, done, now);
}

void Coordinator::Fail(Call& call, Reply error) {
  call.result.reply = std::move(error);
  Finish(call, false);
}

// The call is gone. `uncommitted`: its reply says what only the commit of this turn makes true.
void Coordinator::Finish(Call& call, bool uncommitted) {
  call.result.reply.uncommitted = uncommitted;
  results_.push_back(std::move(call.result));
  if (call.decision) LeaveTerms(call);
  Remove(call);
}

// ---- reads under the lease

bool Coordinator::ReadLocally(const Command& command, Args args, const CallOptions& options,
                              cluster::Time now, resp::ReplyWriter& reply) {
  const KeyPositions& keys = command.keys;
  const bool has_one_key = keys.first == 1 && (keys.last == 1 || args.size() == 2);
  const bool has_only_keys = command.gather == Gather::kElements || command.gather == Gather::kSum;
  if (!(has_one_key || has_only_keys) || keys.by_patterns || !in_order_.empty()) return false;
  const Args names = args.subspan(1, has_one_key ? 1 : args.size() - 1);
  for (const std::string_view name : names) {
    if (!MayReadLocally({options.database, name}, command.needs, options, now)) return false;
  }
  if (!executor_.Parse(command, args, options.database, local_request_)) return false;
  const auto learn = [this, &options](const cluster::KeyRef& ref, const cluster::Container& read) {
    if (!node_.lone_reads().IsEverywhere(cluster::PartitionOfKey(ref.key), read.context))
      options.session->Learn(ref, cluster::SeenOf(read));
  };
  const RunOptions::OnLoad on_load = learn;
  const size_t reply_began = reply.size();
  const Outcome outcome = executor_.Run(
      local_request_, {},
      {.now = now, .only_decides = true, .on_load = has_one_key ? nullptr : &on_load}, reply);
  // Other owners may have a sound record or page.
  if (outcome.is_unreadable || (outcome.summary.is_error() && outcome.last_read->paging)) {
    reply.TakeBack(reply_began, reply.size());
    return false;
  }
  counts_.lone_reads += names.size();
  if (has_one_key) learn({options.database, args[1]}, *outcome.last_read);
  return true;
}

bool Coordinator::MayReadLocally(const cluster::KeyRef& ref, cluster::Needs needs,
                                 const CallOptions& options, cluster::Time now) {
  const cluster::Partition partition = cluster::PartitionOfKey(ref.key);
  return node_.lone_reads().Allows(partition, options.levels, now.monotonic_us) &&
         !options.session->IsAsking(partition) &&
         (!store_.pages().has_any() || store_.page_work().Prepare(ref, needs)) &&
         HasReceived(options.session->Find(ref), partition);
}

// Whether this replica has the writes that a client has seen. With nullptr it has seen none.
bool Coordinator::HasReceived(const cluster::Seen* seen, cluster::Partition partition) {
  if (seen == nullptr) return true;
  const cluster::Dot in_pages = seen->in_pages.value_or(cluster::Dot{});
  return (in_pages == cluster::Dot{} || store_.HasReceived(partition, in_pages)) &&
         std::ranges::all_of(seen->context.intervals(),
                             [&](const cluster::Context::Interval& each) {
                               return store_.HasReceived(partition, {each.actor, each.last});
                             });
}

// With the lease this replica has every acknowledged plain write, and once it has caught up in its
// term every acknowledged decision. So a read would bring nothing.
bool Coordinator::NeedsNoRead(const Call& call, size_t key, cluster::Time now) {
  const cluster::Term term = TermOf(call, key);
  if (term == kNoTerm || call.options.levels.r == 1) return false;
  const cluster::KeyRef& ref = call.request.keys[key];
  const cluster::Partition partition = cluster::PartitionOfKey(ref.key);
  const bool is_current =
      node_.lone_reads().AllowsSoon(partition, call.options.levels, now.monotonic_us) &&
      node_.deciders().CaughtUpTerm(partition, now) == term;
  if (!(is_current || IsPlanted(Mutation::kRunsBeforeCaughtUp)) ||
      !HasReceived(SeenBy(call, key), partition) ||
      !store_.Load(ref, now.unix_ms, loaded_, cluster::Items::kMayStayPacked))
    return false;
  // A pop changes no key that seems to be missing.
  const bool only_pops = call.command->HasFlag(kBlocking) && call.command->keys.flags_of_rest == 0;
  return only_pops || IsTrusted(ref, partition);
}

// A quorum of one begins with this replica, and asks on only if the session has seen more.
cluster::Levels Coordinator::LevelsOfRead(const Call& call, size_t key, cluster::Time now) {
  cluster::Levels levels = call.options.levels;
  if (call.access != Access::kRead) return levels;
  const cluster::Partition partition = call.PartitionOf(key);
  cluster::SessionContext* const session = call.options.session;
  const bool is_allowed = node_.lone_reads().Allows(partition, levels, now.monotonic_us);
  if (is_allowed && (session == nullptr || !session->IsAsking(partition))) {
    ++counts_.lone_reads;
    levels.r = 1;
    return levels;
  }
  ++counts_.asked_reads;
  if (session == nullptr) return levels;
  NoteAsking(*session, partition);
  session->asking()->keeps_from_reading_alone |= is_allowed;
  return levels;
}

// The client's later writes of the partition wait for its read, also those that other nodes run.
void Coordinator::NoteAsking(cluster::SessionContext& session, cluster::Partition partition) {
  auto& asking = session.asking();
  if (!asking) asking = cluster::SessionContext::Asking{};
  asking->partitions.set(partition);
}

// ---- a quorum

// With dyn-undecided the operator has chosen to let decisions go on with whatever nodes there are.
bool Coordinator::NeedsKnowledge(const Call& call) const {
  if (call.access == Access::kRead || IsPlanted(Mutation::kCountsBlankStandIns)) return false;
  if (config_.dyn_undecided && OrderingOf(*call.command, call.args) == Ordering::kLinearizable)
    return false;
  return call.needs_knowledge || IsBlock(*call.command) ||
         !MergesWithUnread(call.request.operation);
}

void Coordinator::BeginReads(Call& call, cluster::Time now) {
  if (call.decision) call.decision->has_read = true;
  call.dropped_before = node_.writes().doubt_resolver().dropped();
  call.needs_knowledge = NeedsKnowledge(call);
  call.missed = Call::Missed::kNothing;
  const CallId id = call.id;
  const size_t keys = call.request.keys.size();
  if (keys > 1) call.merged.resize(keys);
  // Each replica answers for all keys from one state of its own.
  const cluster::Peers::Whole whole(node_.peers());
  for (size_t i = 0; i < keys; ++i) {
    // The read of the first key shows that a majority still follows this node.
    if (i > 0 && NeedsNoRead(call, i, now)) continue;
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
    if (has_pages && call.access == Access::kRead && node_.reads().ReadsPages(*request))
      in_order_.insert(id);
    parts_.emplace(*request, Part{id, i});
    ++call.waiting;
  }
}

void Coordinator::OnRead(Call& call, size_t key, const cluster::ReadDone& done, cluster::Time now) {
  // Nodes that stand in know what was written since the owners were lost, and nothing from before.
  if (done.outcome.without_owner && done.merged->IsDeleted()) call.found_none_without_owner = true;
  const bool may_look_missing = config_.cluster_allow_reads_when_down && done.outcome.without_owner;
  if (done.outcome.session_missed && !may_look_missing) {
    call.missed = std::max(call.missed, done.have_all_answered ? Call::Missed::kByAllNodes
                                                               : Call::Missed::kBySomeNodes);
  }
  call.was_read_sloppily |= done.is_sloppy;
  call.is_too_large |= done.is_too_large;
  if (call.decision)
    call.decision->agreed[key] = done.is_agreed ? done.merged->context : cluster::Context();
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

void Coordinator::OnReadsDone(Call& call, cluster::Time now) {
  if (call.is_too_large) return Fail(call, ErrorReply(kTooLargeToBorrow));
  if (call.decision && !HasMajority(call, now)) return;
  // What this replica answered for one of the keys may have been dropped since.
  if (call.dropped_before != node_.writes().doubt_resolver().dropped()) return ReadAgain(call, now);
  if (call.failed_read) {
    // A key that a copy has begun to hold takes no pages from the other owners.
    if (ParkForWork(call)) return;
    return Fail(call, DescribeFailedRead(*call.failed_read, node_.in_cluster()));
  }
  if (call.found_none_without_owner && !config_.cluster_allow_reads_when_down) {
    return Fail(call, kNoOwner);
  }
  if (AwaitsCopy(call, now) || !KnowsSession(call, now)) return;
  bool runs_here = call.access != Access::kRead;
  for (size_t i = 0; i < call.request.keys.size(); ++i) {
    const cluster::KeyRef& ref = call.request.keys[i];
    if (store_.pages().has_any() && store_.Owns(ref) &&
        store_.IsComplete(cluster::PartitionOfKey(ref.key)) &&
        IsAheadOfQuorum(store_.pages().Find(ref), MergedOf(call, i)))
      return ReadAgain(call, now);
    const cluster::Seen seen = cluster::SeenOf(MergedOf(call, i));
    NoteSeen(ref, seen, call.options.session, call.request.keys.size() == 1, call.result);
    if (call.result.seen != nullptr) {
      if (call.seen == nullptr) call.seen = std::make_unique<cluster::Seen>();
      call.seen->Join(seen);
    }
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
    if (IsBlock(*call.command)) return ready_.push_back(call.id);
    return BeginWrites(call, now);
  }
  Answer(call, now);
}

// What the client has seen in another region is on its way here: the decision that it got from the
// home, or at the home its earlier writes. Returns true if the call is going to read again.
bool Coordinator::AwaitsCopy(Call& call, cluster::Time now) {
  if (call.missed == Call::Missed::kNothing || !node_.ring().has_regions() ||
      !node_.regions().ReachesAnother(call.PartitionOf(0)))
    return false;
  // A write that merges is right without the copy, and only its reply is better with it.
  constexpr int64_t kPatienceOfWriteUs = 20'000;
  if (call.awaits_copy_until_us == 0) {
    call.awaits_copy_until_us = call.access == Access::kRead || call.needs_knowledge
                                    ? EndOfWaitForTerms(now)
                                    : now.monotonic_us + kPatienceOfWriteUs;
  }
  if (now.monotonic_us >= call.awaits_copy_until_us) return false;
  call.only = nullptr;
  awaiting_copies_.push_back(call.id);
  return true;
}

int64_t Coordinator::NextDeadline() const {
  int64_t next_us = INT64_MAX;
  for (const CallId id : awaiting_copies_)
    next_us = std::min(next_us, calls_.at(id)->awaits_copy_until_us);
  return next_us;
}

bool Coordinator::ResumeAfterCopies(cluster::Time now) {
  const uint64_t applied = node_.statistics().copies_applied;
  const bool has_news = std::exchange(copies_applied_, applied) != applied;
  bool any = false;
  for (const CallId id : std::exchange(awaiting_copies_, {})) {
    Call& call = *calls_.at(id);
    const bool goes_on = has_news || now.monotonic_us >= call.awaits_copy_until_us;
    goes_on ? ReadAgain(call, now) : awaiting_copies_.push_back(id);
    any |= goes_on;
  }
  return any;
}

// Returns false if the call has failed, or reads again. A hint may pass from a stand-in to an owner
// between their answers. A write that all nodes lack twice is lost, and no waiting brings it back.
bool Coordinator::KnowsSession(Call& call, cluster::Time now) {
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

void Coordinator::Answer(Call& call, cluster::Time now) {
  known_.clear();
  for (size_t i = 0; i < call.request.keys.size(); ++i) known_.push_back(&MergedOf(call, i));
  resp::ReplyWriter reply(call.result.reply.bytes, call.options.protocol);
  const Outcome outcome =
      executor_.Run(call.request, {.merged = known_}, {.now = now, .only_decides = true}, reply);
  if (outcome.wants_more_keys) return ReadAgain(call, now);
  call.result.reply.summary = outcome.summary;
  Finish(call, call.read_uncommitted);
}

void Coordinator::ReadAgain(Call& call, cluster::Time now) {
  call.only = nullptr;
  call.merged.clear();
  BeginReads(call, now);
}

// What a call that waits for more keys was told of the turn is not so.
void Coordinator::OnCommit(bool committed) {
  loaded_.Trim();
  effect_.Trim();
  pending_.Trim();
  for (const CallId id : std::exchange(read_uncommitted_, {})) {
    const auto call = calls_.find(id);
    if (call == calls_.end()) continue;
    call->second->read_uncommitted = false;
    if (!committed)
      call->second->failed_read = ReadOutcome{.kind = ReadOutcome::Kind::kTooFew, .needed = 1};
  }
}

// Records from the time when this node was an owner stay until HandoffCleanup has seen to them.
void Coordinator::Borrow(const cluster::KeyRef& ref, const cluster::Container& merged) {
  const bool is_left_over =
      node_.repair().cleanup().IsReleasing(cluster::PartitionOfKey(ref.key)) &&
      store_.RecordBytes(ref) > 0;
  if (!is_left_over && (merged.paging || !IsPlanted(Mutation::kKeepsBorrowed))) store_.Borrow(ref);
}

// What the quorum knows becomes part of this node's replica, where the update is decided.
bool Coordinator::ReadOwnValues(Call& call, cluster::Time now) {
  for (size_t i = 0; i < call.request.keys.size(); ++i) {
    const cluster::Container& merged = MergedOf(call, i);
    if (call.access == Access::kRead && !cluster::ShowsPages(merged, now.unix_ms)) continue;
    if (!store_.Owns(call.request.keys[i])) Borrow(call.request.keys[i], merged);
    const auto own = store_.LoadContainer(call.request.keys[i], loaded_);
    // What a node that is no owner has may be deleted without any dot that it lacks (R14).
    const bool may_be_old = own && !store_.Owns(call.request.keys[i]) && !(*own)->IsDeleted();
    if (own && KnowsAll(**own, merged) && !may_be_old) continue;
    executor_.NoteChange();
    node_.Stage();
    const auto applied = store_.MergeCopy(
        call.request.keys[i], merged, cluster::DotsOfVersions(merged), now.unix_ms,
        store_.Owns(call.request.keys[i]) ? cluster::Cause::kRepair : cluster::Cause::kMove);
    if (!applied) {
      Fail(call, std::string("CLUSTERDOWN this node cannot take what the others know: ")
                     .append(cluster::Describe(applied.error())));
      return false;
    }
  }
  return true;
}

// ---- calls under a term

// Returns false if the call is no decision, or is one already.
bool Coordinator::BeginDecision(Call& call, cluster::Time now) {
  if (call.decision || call.ordering < Ordering::kLikeKey || call.request.keys.empty())
    return false;
  const auto is_decided = [this](const cluster::KeyRef& ref) {
    return store_.IsDecided(ref, cluster::PartitionOfKey(ref.key));
  };
  const std::span<const cluster::KeyRef> keys = call.request.keys;
  const bool looks_at_all = keys.size() > 1 && node_.routing().HasOneCoordinator();
  if (call.ordering != Ordering::kLinearizable &&
      std::ranges::none_of(looks_at_all ? keys : keys.first(1), is_decided))
    return false;
  if (store_.is_alone() || !node_.in_cluster()) return false;
  call.decision = Decision{.until_us = EndOfWaitForTerms(now)};
  AskForTerms(call, now);
  return true;
}

// The read may take half of the deadline. This leaves time to go on without a term after both.
int64_t Coordinator::EndOfWaitForTerms(cluster::Time now) const {
  return now.monotonic_us + config_.dyn_deadline * 1000 * 2 / 5;
}

bool Coordinator::MayDecideHere(const Call& call) const {
  return node_.ring().is_home() || call.options.levels.decides_locally ||
         IsPlanted(Mutation::kDecidesOutsideHome);
}

void Coordinator::AskForTerms(Call& call, cluster::Time now) {
  LeaveTerms(call);
  call.failed_read.reset();
  Decision& decision = *call.decision;
  decision.agreed.clear();
  const cluster::Partition first = call.PartitionOf(0);
  decision.terms.emplace(first, kNoTerm);
  // A gateway may count on one coordinator though this node does not.
  const bool may_be_of_one = !node_.ring().owners_of_all().empty() &&
                             (IsBlock(*call.command) || call.command->HasFlag(kBlocking));
  if (call.request.keys.size() > 1 && (may_be_of_one || node_.routing().HasOneCoordinator())) {
    for (const cluster::KeyRef& ref : call.request.keys) {
      const cluster::Partition partition = cluster::PartitionOfKey(ref.key);
      if (store_.Owns(partition)) decision.terms.emplace(partition, kNoTerm);
    }
  }
  const bool is_plain = call.ordering != Ordering::kLinearizable;
  if (!is_plain && !MayDecideHere(call)) {
    const bool is_lost = node_.ring().former_home() == nullptr &&
                         !std::holds_alternative<ForPeer>(call.result.origin);
    return GoOnUndecided(call, is_lost ? kNoHome : kHomeMoves, now);
  }
  if (!ReachesMajorities(call) || (is_plain && node_.is_full()))
    return GoOnUndecided(call, kNoMajority, now);
  // The gateway knows other owners than this node does.
  if (!is_plain && !store_.Owns(first)) return Fail(call, ErrorReply(kNoDecider));
  for (auto& [partition, term] : decision.terms) {
    term = node_.deciders().Enter(partition, call.id, decision.until_us, now);
    if (term == kNoTerm) ++decision.awaited_terms;
  }
  if (decision.awaited_terms == 0) ReadOrRun(call, now);
}

// Of a decision that has its terms. If it does not read, it learns afterwards whether they still
// hold, by one copy for each partition. Of many partitions a read is cheaper.
void Coordinator::ReadOrRun(Call& call, cluster::Time now) {
  constexpr size_t kMostProbes = 8;
  bool runs = call.access != Access::kRead && call.decision->terms.size() <= kMostProbes &&
              node_.writes().MayDecideUnread(now);
  for (size_t key = 0; runs && key < call.request.keys.size(); ++key)
    runs = NeedsNoRead(call, key, now);
  if (!runs) return ReadAgain(call, now);
  if (ParkForWork(call)) return;
  call.decision->has_read = false;
  IsBlock(*call.command) ? ready_.push_back(call.id) : BeginWrites(call, now);
}

bool Coordinator::TakeAdmitted(cluster::Time now) {
  const auto admitted = node_.deciders().TakeAdmitted();
  for (const auto& [id, partition, term] : admitted) {
    Call& call = *calls_.at(id);
    Decision& decision = *call.decision;
    decision.terms.at(partition) = term;
    if (--decision.awaited_terms > 0) continue;
    const bool has_all = std::ranges::all_of(
        decision.terms, [](const auto& each) { return each.second != kNoTerm; });
    has_all ? ReadOrRun(call, now) : GoOnUndecided(call, kNoDecider, now);
  }
  return !admitted.empty();
}

void Coordinator::LeaveTerms(Call& call) {
  for (const auto& [partition, term] : call.decision->terms) {
    if (term != kNoTerm) node_.deciders().Leave(partition);
  }
  call.decision->terms.clear();
}

// Extends a block's decision to the keys that MayUse has allowed. Returns false if this node has
// lost one of their terms since.
bool Coordinator::JoinTerms(Call& call, std::span<const StoredKey> keys) {
  if (call.ordering != Ordering::kLinearizable || store_.is_alone()) return true;
  return std::ranges::all_of(keys, [&](const StoredKey& key) {
    const cluster::Partition partition = cluster::PartitionOfKey(key.second);
    if (!call.decision) call.decision = Decision{};
    cluster::Term& term = call.decision->terms[partition];
    if (term == kNoTerm) term = node_.deciders().Join(partition);
    return term != kNoTerm;
  });
}

bool Coordinator::HoldsTerms(const Decision& decision) {
  return std::ranges::all_of(decision.terms, [this](const auto& each) {
    return node_.deciders().Holds(each.first, each.second);
  });
}

bool Coordinator::ReachesMajorities(const Call& call) const {
  return std::ranges::all_of(call.decision->terms, [&](const auto& each) {
    return node_.deciders().ReachesMajority(each.first, call.ordering != Ordering::kLinearizable);
  });
}

// A paused script has read its keys, and is going to write them. With one coordinator these may be
// in any partition.
bool Coordinator::IsPausedBlockInTheWay(const Call& call) const {
  if (running_ == 0 || IsBlock(*call.command)) return false;
  const Call& paused = *calls_.at(running_);
  if (paused.ordering == Ordering::kLinearizable && node_.routing().HasOneCoordinator())
    return true;
  return paused.decision && std::ranges::any_of(call.decision->terms, [&](const auto& each) {
           return paused.decision->terms.contains(each.first);
         });
}

// Plain writes never depend on a majority.
void Coordinator::GoOnUndecided(Call& call, const Failure& failure, cluster::Time now) {
  if (call.ordering == Ordering::kLinearizable && !config_.dyn_undecided)
    return Fail(call, ErrorReply(failure));
  ++counts_.undecided_writes;
  LeaveTerms(call);
  call.decision.reset();
  call.ordering = Ordering::kMerges;
  call.failed_read.reset();
  Start(call, now);
}

// Looks at a decision whose reads are over. If this or MayDecide returns false, the call has begun
// again or is gone.
bool Coordinator::HasMajority(Call& call, cluster::Time now) {
  if (!HoldsTerms(*call.decision)) {
    AskForTerms(call, now);
    return false;
  }
  const bool is_clients_level =
      call.failed_read && call.access == Access::kUpdate &&
      std::cmp_greater(call.failed_read->needed, cluster::MajorityOf(call.options.levels.n));
  if (!call.failed_read || is_clients_level) return true;
  GoOnUndecided(call, kNoDecider, now);
  return false;
}

bool Coordinator::MayDecide(Call& call, cluster::Time now) {
  if (!call.decision) return true;
  const auto is_overdue = [this](const auto& each) {
    return store_.doubts().IsOverdue(each.first);
  };
  if (std::ranges::any_of(call.decision->terms, is_overdue)) {
    AskForTerms(call, now);
    return false;
  }
  if (!HasMajority(call, now)) return false;
  const bool is_plain = call.ordering != Ordering::kLinearizable;
  const bool is_busy = IsPausedBlockInTheWay(call);
  if (!is_plain && (is_busy || MayBeHeldStill(call, now))) {
    Fail(call, ErrorReply(kNoDecider));
    return false;
  }
  if (is_busy || !ReachesMajorities(call)) {
    GoOnUndecided(call, kNoMajority, now);
    return false;
  }
  ++counts_.decisions;
  return true;
}

bool Coordinator::MayBeHeldStill(const Call& call, cluster::Time now) {
  for (size_t key = 0; key < call.request.keys.size(); ++key) {
    const cluster::Term term = TermOf(call, key);
    if (term != kNoTerm && MayBeHeldStill(call.request.keys[key], term, now)) return true;
  }
  return false;
}

// Whether a lock has expired by this clock, but perhaps not by that of the decider that gave it.
bool Coordinator::MayBeHeldStill(const cluster::KeyRef& ref, cluster::Term term,
                                 cluster::Time now) {
  const auto is_in_doubt = [&](const cluster::Version& version) {
    return version.is_decided() && !cluster::IsMadeIn(term, version.value_dot.number) &&
           cluster::IsExpired(version.expire_at, now.unix_ms) &&
           !cluster::IsExpired(version.expire_at, now.unix_ms - cluster::HybridClock::kMaxOffsetMs);
  };
  const auto* const record = store_.LoadIfDecided(ref, cluster::PartitionOfKey(ref.key), loaded_);
  return record != nullptr && std::ranges::any_of(record->versions, is_in_doubt);
}

// A reply also rests on the keys that stay as they are. Their last decision may be in doubt still,
// or of an earlier term. And without a read, nothing has shown yet that their terms still hold.
void Coordinator::AddConfirmations(Call& call, Plan& plan) {
  if (!call.decision) return;
  const Decision& decision = *call.decision;
  if (!decision.has_read) ++counts_.updates_without_read;
  if (plan.size() == call.request.keys.size() || IsPlanted(Mutation::kSaysNoAtOnce)) return;
  std::set<cluster::KeyRef, KeyBefore> planned;
  cluster::PartitionSet fenced;
  for (const Planned& each : plan) {
    planned.insert(call.request.keys[each.key]);
    fenced.set(call.PartitionOf(each.key));
  }
  for (size_t key = 0; key < call.request.keys.size(); ++key) {
    const cluster::KeyRef& ref = call.request.keys[key];
    const cluster::Term term = TermOf(call, key);
    if (term == kNoTerm || !planned.insert(ref).second) continue;
    const cluster::Partition partition = cluster::PartitionOfKey(ref.key);
    if (!IsSettled(call, key, term)) {
      plan.push_back({key, {}});
    } else if ((!decision.has_read && !fenced[partition]) ||
               store_.doubts().LastOf(partition, ref) != nullptr) {
      plan.push_back({.key = key, .changes = {}, .is_probe = true});
    } else {
      continue;
    }
    fenced.set(partition);
  }
}

// Whether the last decision on a string need not be stored by a majority once more.
bool Coordinator::IsSettled(const Call& call, size_t key, cluster::Term term) {
  const cluster::KeyRef& ref = call.request.keys[key];
  const auto* const record = store_.LoadIfDecided(ref, cluster::PartitionOfKey(ref.key), loaded_);
  if (record == nullptr) return true;
  if (cluster::TermOf(record->decision) != term) return false;
  const auto agreed = call.decision->agreed.find(key);
  if (agreed != call.decision->agreed.end()) return agreed->second == record->context;
  return node_.writes().keeps_doubts();
}

cluster::Term Coordinator::TermOf(const Call& call, size_t key) {
  if (!call.decision) return kNoTerm;
  const auto found = call.decision->terms.find(call.PartitionOf(key));
  return found == call.decision->terms.end() ? kNoTerm : found->second;
}

cluster::Decision Coordinator::DrawDecision(const Call& call, size_t key) {
  // A number from outside the home would depose the home's decider, and outdate its decisions.
  if (TermOf(call, key) == kNoTerm || !node_.ring().is_home()) return {};
  const cluster::Partition partition = call.PartitionOf(key);
  return {partition, store_.promises().Draw(partition)};
}

// ---- atomic blocks

void Coordinator::BeginBlock(Call& call, cluster::Time now) {
  call.access = Access::kUpdate;
  std::vector<size_t> indexes;
  KeyIndexesOf(*call.command, call.args, indexes);
  for (const size_t index : indexes) {
    call.request.keys.push_back({call.options.database, call.args[index]});
  }
  indexes.empty() ? ready_.push_back(call.id) : Start(call, now);
}

std::optional<Coordinator::Block> Coordinator::NextBlock(cluster::Time now) {
  while (!ready_.empty()) {
    const auto found = calls_.find(ready_.front());
    ready_.pop_front();
    if (found == calls_.end() || IsTooLate(*found->second, now) || !MayDecide(*found->second, now))
      continue;
    const Call& call = *found->second;
    if (running_ == 0) running_ = call.id;
    const auto* const peer = std::get_if<ForPeer>(&call.result.origin);
    return Block{.id = call.id,
                 .command = call.command,
                 .args = call.args,
                 .database = call.options.database,
                 .protocol = call.options.protocol,
                 .keys = call.request.keys,
                 .user = call.options.user,
                 .gateway = peer == nullptr ? node_.self() : peer->gateway};
  }
  return std::nullopt;
}

// As NeedsNoRead, for a key whose term the block has not entered.
bool Coordinator::MayUse(CallId id, const cluster::KeyRef& ref, cluster::Time now) {
  const Call& call = *calls_.at(id);
  const cluster::Partition partition = cluster::PartitionOfKey(ref.key);
  const bool needs_term = call.ordering == Ordering::kLinearizable && !store_.is_alone();
  const bool is_of_first = !call.request.keys.empty() && call.PartitionOf(0) == partition;
  if (needs_term && !is_of_first) node_.PrepareAllPartitions(now);
  // A decision has to read one key from a majority. With R=1 no lease stands for the other reads.
  if (needs_term &&
      (call.request.keys.empty() || call.options.levels.r == 1 || !MayDecideHere(call)))
    return false;
  if (!node_.lone_reads().AllowsSoon(partition, call.options.levels, now.monotonic_us) ||
      store_.page_work().IsHeld(ref) || !store_.LoadContainer(ref, loaded_))
    return false;
  // A record under a damaged store key seems to be missing, until building the partition's Merkle
  // tree has met it. Only the first run asks, or a script that makes new keys might never end.
  const bool may_be_misplaced =
      loaded_.record.bytes == 0 && store_.reader().TreeOf(partition) == nullptr;
  if (may_be_misplaced && call.rounds == 0) return false;
  if (!needs_term) return true;
  const cluster::Term term = node_.deciders().CaughtUpTerm(partition, now);
  return term != kNoTerm && node_.deciders().ReachesMajority(partition, false) &&
         !store_.doubts().IsOverdue(partition) && !MayBeHeldStill(ref, term, now);
}

void Coordinator::EndBlock(CallId id, Reply reply, const KeyView& view,
                           std::span<const StoredKey> undeclared, cluster::Time now) {
  const auto found = calls_.find(id);
  if (found == calls_.end()) return;
  Call& call = *found->second;
  running_ = 0;
  AddTo(call.request, undeclared);
  if (!JoinTerms(call, undeclared) || (call.decision && !HoldsTerms(*call.decision)))
    return Fail(call, kDeposed);
  const cluster::Decision decision = DrawDecision(call, 0);
  call.result.reply = std::move(reply);
  Plan plan;
  if (view.has_changes()) {
    std::map<cluster::KeyRef, size_t, KeyBefore> keys;
    for (size_t i = 0; i < call.request.keys.size(); ++i) keys.emplace(call.request.keys[i], i);
    for (const KeyView::Changed& changed : view.changes()) {
      const auto key = keys.emplace(changed.ref, call.request.keys.size());
      if (key.second) {  // COPY to another database
        call.request.keys.push_back(
            {changed.ref.database, call.request.more_keys.emplace_back(changed.ref.key)});
      }
      plan.push_back({key.first->second, changed.changes, changed.seen});
    }
  }
  const bool has_changes = !plan.empty();
  AddConfirmations(call, plan);
  if (WriteChanges(call, plan, decision, has_changes, now)) executor_.Announce(view.notices());
}

void Coordinator::FailBlock(CallId id, std::string_view error) {
  const auto found = calls_.find(id);
  if (found != calls_.end()) Fail(*found->second, error);
}

void Coordinator::AddKeys(CallId id, std::span<const StoredKey> keys, cluster::Time now) {
  const auto found = calls_.find(id);
  if (found == calls_.end()) return;
  Call& call = *found->second;
  running_ = 0;
  if (++call.rounds > kMostRounds) return Fail(call, kAsksForEver);
  const bool has_no_key = call.request.keys.empty();
  AddTo(call.request, keys);
  // A script that has declared no key runs where its client is, and only an owner can decide.
  if (has_no_key && !store_.Owns(call.PartitionOf(0))) {
    ++counts_.undecided_writes;
    call.ordering = Ordering::kMerges;
  }
  if (call.decision) {
    call.decision->until_us = EndOfWaitForTerms(now);
    AskForTerms(call, now);
  } else if (!BeginDecision(call, now)) {
    ReadAgain(call, now);
  }
}

// ---- work on large collections

// Returns whether it has parked the call, as the next one does. A parked call starts anew.
bool Coordinator::ParkForWork(Call& call) {
  if (!store_.pages().has_any()) return false;
  const cluster::Needs needs = call.command->needs;
  if (needs == cluster::Needs::kNothing && !store_.page_work().is_busy()) return false;
  const bool is_ready = std::ranges::all_of(call.request.keys, [&](const cluster::KeyRef& ref) {
    return !store_.Owns(ref) || store_.page_work().Prepare(ref, needs);
  });
  if (!is_ready) parked_.insert(call.id);
  return !is_ready;
}

// A read of pages sees the replica as it is when the read ends. So a later write of its pipeline
// has to wait. The clients of other gateways cannot be told apart here, and count as one.
bool Coordinator::ParkBehindOthers(Call& call) {
  const auto is_in_the_way = [&](CallId id) {
    const Call& earlier = *calls_.at(id);
    const auto& keys = earlier.request.keys;
    return (earlier.access != Access::kRead || call.access != Access::kRead) &&
           earlier.options.session == call.options.session &&
           std::ranges::find_first_of(keys, call.request.keys) != keys.end();
  };
  if (call.access == Access::kRead && parked_.empty()) return false;
  if (std::none_of(in_order_.begin(), in_order_.lower_bound(call.id), is_in_the_way)) return false;
  parked_.insert(call.id);
  return true;
}

// Without the lease, a read has a peer look at all pages that have changed since the last read.
// Other reads of the key wait for that, once, or each of them would have it look at the same pages.
bool Coordinator::ParkBehindCatchUp(Call& call, cluster::Time now) {
  constexpr size_t kManySlices = 16;
  if (call.access != Access::kRead || call.has_followed_read || in_order_.empty()) return false;
  const cluster::KeyRef& ref = call.request.keys[0];
  const cluster::LargeCollection* const large = store_.pages().Find(ref);
  if (large == nullptr || large->directory.pages() <= kManySlices * store_.pages().slice() ||
      node_.lone_reads().Allows(large->partition(), call.options.levels, now.monotonic_us))
    return false;
  const auto catches_up = [&](CallId id) {
    const Call& earlier = *calls_.at(id);
    return earlier.request.keys[0] == ref && earlier.waiting > 0;
  };
  if (std::none_of(in_order_.begin(), in_order_.lower_bound(call.id), catches_up)) return false;
  call.has_followed_read = true;
  parked_.insert(call.id);
  return true;
}

bool Coordinator::Resume(cluster::Time now) {
  if (!awaiting_copies_.empty() && ResumeAfterCopies(now)) return true;
  if (!std::exchange(resumes_, false) || parked_.empty()) return false;
  for (const CallId id : std::exchange(parked_, {})) {
    Call& call = *calls_.at(id);
    call.failed_read.reset();
    call.copy != nullptr ? WriteSlice(call, now) : Start(call, now);
  }
  return true;
}

// Each slice is a write with a quorum of its own.
void Coordinator::WriteSlice(Call& call, cluster::Time now) {
  if (call.copy->MustWait()) {
    parked_.insert(call.id);
    return;
  }
  const SlicedCopy::Slice slice = call.copy->Next(now.unix_ms);
  Plan plan;
  for (const auto& [key, change] : slice) plan.push_back({key, std::span(&change, 1)});
  Notices notices =
      call.copy->is_over() && !call.copy->has_failed() ? call.copy->notices() : Notices();
  if (WriteChanges(call, plan, {}, true, now)) executor_.Announce(std::move(notices));
}

void Coordinator::OnWritesDone(Call& call, bool uncommitted, cluster::Time now) {
  if (call.copy != nullptr && call.copy->has_failed()) return Fail(call, kCopyFailed);
  call.copy == nullptr || call.copy->is_over() ? Finish(call, uncommitted) : WriteSlice(call, now);
}

}  // namespace cartwheel::server
