#include "server/calls/cluster_calls.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "cluster/base/rendezvous.h"
#include "resp/reply_values.h"
#include "server/calls/local_walk.h"
#include "server/calls/repeated_keys.h"
#include "server/execute/block.h"
#include "server/ops/parsers.h"
#include "server/peers/cluster_errors.h"

namespace cartwheel::server {
namespace {

// When this many calls of one client are under way, the client's next request waits.
constexpr size_t kMostCallsOfClient = 1024;
// So it does behind a delayed reply of this size, which no limit of the client's output counts.
constexpr size_t kLargeDelayedReply = 64UL << 10;
// When this many forwarded writes of one client to one key are under way, the next such write
// waits. The coordinator runs them one after the other, and each may need a round trip of its own.
// The last one still has to meet its deadline.
constexpr uint32_t kMostWritesOfKey = 16;
// An import has a higher limit than kMostWritesOfKey, because it has to keep up with all clients of
// its source. A missed deadline does little harm there: the import then copies the key again.
constexpr uint32_t kMostImportedWritesOfKey = 256;

// The node runs these two commands for itself. Clients never send them.
constexpr Command kDeleteExpired = {.name = "expired",
                                    .arity = 2,
                                    .flags = kWrite,
                                    .keys = {.first = 1, .last = 1, .step = 1, .flags = kKeyRw},
                                    .parse = ParseDeleteExpired,
                                    .ordering = Ordering::kLikeKey,
                                    .group = "generic",
                                    .summary = "Deletes a key that has expired."};

constexpr Command kDeleteExpiredFields = {
    .name = "hexpired",
    .arity = -3,
    .flags = kWrite,
    .keys = {.first = 1, .last = 1, .step = 1, .flags = kKeyRw},
    .parse = ParseDeleteExpiredFields,
    .ordering = Ordering::kAtCoordinator,
    .group = "hash",
    .summary = "Deletes fields that have expired."};

bool FollowsAllCalls(const Command& command, Args args) {
  return command.HasTrait(kAfterEarlierCalls) || ReadsByPattern(command, args);
}

// Whether the command is of a kind that can begin while calls on its keys are under way.
bool CanOverlap(const Session& session, const Command& command, Args args) {
  return command.parse != nullptr && !FollowsAllCalls(command, args) && !MayBlock(command, args) &&
         !session.transaction.is_open && !session.updating.Has(UpdatingKeys::kKeysOfScript);
}

// A forwarded command cannot both name a user and follow another.
bool CanJoinChain(const Session& session, const Command& command) {
  return command.program != Program::kNone && session.user->MayDoAll();
}

CallOptions OptionsOf(Session& session) {
  return {.database = session.database,
          .protocol = session.protocol,
          .levels = session.present_levels(),
          .writes = &session.seen.writes()};
}

ReplyPlace Reserve(Session& session, const Command* counted_as) {
  const ReplyPlace place = session.ReserveReply();
  session.replies.CallOf(place.reply)->command = counted_as;
  return place;
}

// WATCH is sent as DYN.VERSION, whose reply has a digest of the state of each newly watched key.
// This function stores these digests in the transaction, and replaces the reply with OK.
void TakeStates(Transaction& transaction, Reply& reply) {
  if (reply.summary.is_error()) {
    // Without the states EXEC could not detect a change, so it must fail. WATCH returns the error.
    transaction.watched_key_changed = true;
    return;
  }
  resp::ReplyValues states(reply.bytes);
  for (WatchedKey& key : transaction.watched) {
    if (key.state.empty()) key.state = states.TakeText();
  }
  reply = OkReply();
}

// Handles a reply that a pending EXEC waits for. If the reply is only an intermediate result, the
// function notes that result in `exec`. It then empties the reply, so that the client does not get
// it.
void TakeReplyOfPendingExec(RunningExec& exec, Reply& reply) {
  PendingExec& pending = *exec.pending;
  const Status status = reply.summary.status;
  const bool has_rest = pending.in_block.size() < pending.queue.size();
  if (pending.stage == PendingExec::Stage::kChecking) {
    if (status != Status::kDone) pending.refusal = reply.bytes;
  } else if (status == Status::kSpans) {
    pending.stage = PendingExec::Stage::kUnchecked;
  } else if (has_rest && status == Status::kDone) {
    resp::ReplyValues elements(std::string_view(reply.bytes).substr(reply.bytes.find('\n') + 1));
    for (const size_t index : pending.in_block) pending.queue[index].reply = elements.TakeNested();
  } else if (has_rest && pending.watched.empty()) {
    // Later commands on data fail with the block: without its SELECT they would use another
    // database. The others run, since a client counts on such as CLIENT REPLY.
    for (QueuedCommand& queued : pending.queue) {
      const Command& command = *queued.command;
      if (command.HasFlag(kWrite | kReadOnly) || command.parse != nullptr || IsBlock(command))
        queued.reply = reply.bytes;
    }
    for (const size_t index : pending.in_block) pending.queue[index].reply = reply.bytes;
  } else {
    return exec.pending.reset();
  }
  reply.bytes.clear();
}

}  // namespace

ClusterCalls::ClusterCalls(const Config& config, Member& member, cluster::Replica& replica,
                           Executor& executor, Clients& clients, Telemetry& telemetry,
                           uint64_t seed)
    : member_(member),
      driver_(member.node_driver()),
      replica_(replica),
      clients_(clients),
      telemetry_(telemetry),
      random_state_(seed),
      coordinator_(driver_.node(), replica, executor, config, results_),
      fan_out_(driver_.node(), executor, router_, results_) {}

// ---- the order of one client's calls

bool ClusterCalls::HoldIfNeeded(Session& session, const Command& command, Args args) {
  if (holds_until_us_ != INT64_MAX && NeedsPausedKey(session, command, args)) {
    clients_.Hold(session, Postponed{});
    return true;
  }
  if (session.replies.awaited() == 0) return false;
  args = stored_.Of(command, args, session.database).value_or(args);
  // While the reply queue has a barrier, the client's push messages wait behind that barrier. A
  // slow reply between these pushes would delay the later ones. So the command waits, unless it is
  // one that a subscriber may send.
  const bool is_barred = session.replies.has_barrier() && !command.HasTrait(kWhileSubscribed);
  if (!is_barred &&
      (!MustFollowEarlier(session, command, args) ||
       MayFollowAtCoordinator(session, command, args) || PassesProbes(session, command, args)))
    return false;
  AwaitAll(session);
  return true;
}

bool ClusterCalls::NeedsPausedKey(const Session& session, const Command& command, Args args) {
  if (!command.HasTrait(kRunsQueue)) return !stored_.Of(command, args, session.database);
  const auto is_paused = [&](const WatchedKey& watched) {
    return member_.tagging().IsPaused({session.database, watched.key});
  };
  return std::ranges::any_of(session.transaction.watched, is_paused) ||
         std::ranges::any_of(session.transaction.queue, [&](const QueuedCommand& queued) {
           return NeedsPausedKey(session, *queued.command, queued.views());
         });
}

// Commands wait for each step of a batch so long that another member can take it over.
void ClusterCalls::FollowTagging(Now now) {
  const cluster::Tagging& tagging = member_.tagging();
  const int64_t step_us = driver_.LongestRetaggingStep();
  tagging_epoch_ = tagging.epoch;
  holds_until_us_ = tagging.has_pause() ? now.monotonic_us + 3 * step_us : INT64_MAX;
  router_.attempts().SetPatience(tagging.has_pause() ? holds_until_us_
                                                     : now.monotonic_us + step_us);
  clients_.WakeAt(now.monotonic_us);
  blocking_.waits().Follow(tagging);
}

ClusterCalls::Mark ClusterCalls::MarkCalls() const {
  return {coordinator_.calls().next_id(), router_.forwarder().next_number()};
}

bool ClusterCalls::HaveRun(const Mark& mark) const {
  const auto is_before = [&](const auto& call) { return call.first < mark.coordinated; };
  return std::ranges::none_of(coordinator_.calls().all(), is_before) &&
         !router_.forwarder().HasCallBefore(mark.forwarded) && !router_.awaits_long_reply() &&
         !fan_out_.has_walks();
}

// Returns whether the command must wait for the client's earlier calls. As a rule, an update that
// is under way delays only the commands and transactions that use one of its keys.
bool ClusterCalls::MustFollowEarlier(const Session& session, const Command& command, Args args) {
  if (FollowsAllCalls(command, args)) return true;
  const bool updates_any = !session.updating.empty();
  if (command.HasTrait(kRunsQueue)) {
    const auto must_follow = [&](const QueuedCommand& queued) {
      // A script may use keys that it has not declared, so it waits for every update.
      return (IsBlock(*queued.command) && updates_any) ||
             (session.seen.is_asking() && !member_.tagging().empty()) ||  // these are client names
             MustFollowEarlier(session, *queued.command, queued.views());
    };
    return (!session.transaction.watched.empty() && updates_any) ||
           std::ranges::any_of(session.transaction.queue, must_follow);
  }
  const auto names_any = [&](const auto& is_in_the_way) {
    KeyIndexesOf(command, args, key_indexes_);
    return std::ranges::any_of(key_indexes_,
                               [&](size_t index) { return is_in_the_way(args[index]); });
  };
  // A write waits for the client's earlier reads of the same partition that still ask other nodes.
  // Otherwise such a read might show the result of this later write.
  const auto is_being_read = [&](std::string_view key) {
    return session.seen.IsAsking(cluster::PartitionOfKey(key));
  };
  if (session.seen.is_asking() && (command.HasFlag(kWrite) || IsBlock(command)) &&
      names_any(is_being_read))
    return true;
  const bool is_script = command.program != Program::kNone;
  if (is_script && session.seen.is_asking()) return true;
  if (!updates_any) return false;
  // A script may begin while the client's other scripts are under way. But a script waits for the
  // updates of other commands, and another command on keys waits for scripts.
  if ((is_script || command.parse != nullptr) &&
      is_script != session.updating.Has(UpdatingKeys::kKeysOfScript))
    return true;
  if (command.parse == nullptr && !IsBlock(command))
    return command.HasFlag(kWrite | kReadOnly) || command.HasTrait(kWatchesKeys);
  return names_any(
      [&](std::string_view key) { return session.updating.Has(UpdatingKeys::HashOf(key)); });
}

// Returns whether a write may be forwarded while the client's earlier writes of its keys are under
// way. It may if all of them go to the same coordinator, which keeps their order. A refused
// decision among such writes cannot be tried again (MayRetry). So writes overlap with a decision
// only while no recent decision was refused (are_calm). A script follows only in a chain.
bool ClusterCalls::MayFollowAtCoordinator(Session& session, const Command& command, Args args) {
  const bool can_join_chain = CanJoinChain(session, command);
  if (!can_join_chain && !CanOverlap(session, command, args)) return false;
  KeyIndexesOf(command, args, key_indexes_);
  const CallPlan plan = router_.PlanFor(command, args, key_indexes_, OptionsOf(session));
  if (can_join_chain)
    return !key_indexes_.empty() &&
           router_.MayExtendChain({session.id, session.replies.last_id() + 1}, plan);
  if (!plan.keeps_order) return false;
  const bool is_calm = router_.attempts().are_calm();
  if (plan.way == CallWay::kDecision && !is_calm) return false;
  const uint32_t most = session.is_own ? kMostImportedWritesOfKey : kMostWritesOfKey;
  return std::ranges::all_of(key_indexes_, [&](size_t index) {
    if (session.seen.IsAsking(cluster::PartitionOfKey(args[index]))) return false;
    const auto* const updates = session.updating.Find(UpdatingKeys::HashOf(args[index]));
    return updates == nullptr || (updates->ordered_at == plan.node && updates->calls < most &&
                                  (is_calm || !updates->has_decision));
  });
}

// Returns whether the client's calls that are under way on the command's keys are all decisions
// that have run at this node and changed nothing. The command then runs at once. As with forwarded
// decisions, that is so only while none was refused, and they are not tried again after this.
bool ClusterCalls::PassesProbes(Session& session, const Command& command, Args args) {
  if (!CanOverlap(session, command, args) || !router_.attempts().are_calm()) return false;
  KeyIndexesOf(command, args, key_indexes_);
  const auto is_free = [&](size_t index) {
    const auto* const updates = session.updating.Find(UpdatingKeys::HashOf(args[index]));
    return !session.seen.IsAsking(cluster::PartitionOfKey(args[index])) &&
           (updates == nullptr || updates->ordered_at == driver_.options().self);
  };
  if (!std::ranges::all_of(key_indexes_, is_free)) return false;
  for (const size_t index : key_indexes_)
    session.updating.NoteFollower(UpdatingKeys::HashOf(args[index]));
  return true;
}

void ClusterCalls::AwaitAll(Session& session, ReplyId blocking) {
  clients_.Hold(session, AwaitsCalls{blocking});
}

void ClusterCalls::NoteBlockHasRun(const Origin& origin) {
  const auto [session, call] = ClientOf(origin);
  if (call == nullptr) return;
  for (const uint64_t hash : call->updates) session->updating.Remove(hash);
  call->updates.clear();
}

// ---- beginning a call

void ClusterCalls::Run(Session& session, const Command& command, Args args, Now now) {
  Begin(session, command, args, &command, now);
}

void ClusterCalls::RunBlock(Session& session, const Command& block, Args args,
                            const Command* counted_as, Now now) {
  Begin(session, block, args, counted_as, now);
}

void ClusterCalls::Begin(Session& session, const Command& command, Args args,
                         const Command* counted_as, Now now) {
  const std::optional<Args> stored = stored_.Of(command, args, session.database);
  if (!stored) return results_.push_back({Reserve(session, counted_as), ErrorReply(kKeysPaused)});
  args = *stored;
  const cluster::Time time = driver_.TimeOf(now);
  CallOptions options = OptionsOf(session);
  options.session = &session.seen;
  if (IsBlock(command) && !session.user->MayDoAll()) options.user = session.user->name();
  auto& asking = session.seen.asking();
  if (session.replies.awaited() == 0) asking.reset();
  const bool only_reads = command.HasFlag(kReadOnly);
  const size_t begin = session.replies.Begin();
  if (only_reads &&
      router_.ReadLocally(command, args, options, time, session.writer(), local_read_)) {
    if (!local_read_.shown.empty()) DelayReply(session, begin, counted_as, time);
    return;
  }
  const ReplyPlace place = Reserve(session, counted_as);
  if (MayBlock(command, args) && !session.exec.is_running) {
    blocking_.waits().Begin(place, command, args, options, routing(), time);
    return AwaitAll(session, place.reply);
  }
  PendingCall& call = *session.replies.CallOf(place.reply);
  std::vector<std::string_view> each_key_once;
  if (command.gather == Gather::kElements) {
    call.places = WithoutRepeatedKeys(args, ArgsBehindKeys(command, args), each_key_once);
    if (!each_key_once.empty()) args = each_key_once;
  }
  KeyIndexesOf(command, args, key_indexes_);
  CallPlan plan = router_.PlanFor(command, args, key_indexes_, options,
                                  {.is_only_call = session.replies.awaited() == 1});
  const bool can_join_chain = CanJoinChain(session, command) && !key_indexes_.empty();
  if (can_join_chain && session.replies.awaited() == 1) router_.BeginChain(place, plan);
  options.follows = !session.updating.empty() &&
                    (can_join_chain ? router_.MayExtendChain(place, plan) : plan.keeps_order) &&
                    std::ranges::any_of(key_indexes_, [&](size_t index) {
                      return session.updating.Has(UpdatingKeys::HashOf(args[index]));
                    });
  bool is_update = !only_reads;
  switch (plan.way) {
    using enum CallWay;
    case kAtNode:
      is_update = router_.BeginAt(plan.node, place, command, args, options, time);
      break;
    case kDecision: {
      // A decision that has written nothing may still be refused, and would then run again.
      const auto begun = router_.BeginKept(plan, place, command, args, options, time);
      is_update = begun != Coordinator::Begun::kHasWritten;
      plan.keeps_order |= begun == Coordinator::Begun::kHasProbed;
      break;
    }
    case kSpanning:
    case kKept:
      router_.BeginKept(plan, place, command, args, options, time);
      is_update = true;
      break;
    case kByKey: fan_out_.Scatter(place, command, args, options, time); break;
  }
  if (is_update) NoteUpdate(session, call, args, plan, options.follows && !can_join_chain);
  const bool is_ordered = plan.is_detour || ReadsByPattern(command, args) ||
                          (plan.way == CallWay::kSpanning && command.program != Program::kNone) ||
                          (is_update && (session.exec.is_running || call.updates.empty()));
  if (is_update && command.program != Program::kNone)
    session.updating.Add(call.updates.emplace_back(UpdatingKeys::kKeysOfScript));
  // While a client's reads ask other owners, its later reads of these partitions must ask too, even
  // under a lease. In a busy pipeline that would never end. So the client waits until its calls
  // have finished, and its next reads can be local again.
  const bool drains = asking && asking->keeps_from_reading_alone;
  if (is_ordered || drains || session.replies.awaited() >= kMostCallsOfClient) AwaitAll(session);
}

// Takes the reply of a local read that waits for an entry back out of the client's output.
void ClusterCalls::DelayReply(Session& session, size_t begin, const Command* counted_as,
                              cluster::Time now) {
  Reply reply{session.replies.Take(begin), local_read_.summary};
  reply.uncommitted = member_.HasUncommitted();
  const bool is_large = reply.bytes.size() >= kLargeDelayedReply;
  coordinator_.unreleased_reads().Delay({Reserve(session, counted_as), std::move(reply)},
                                        local_read_.shown, now);
  if (is_large || session.replies.awaited() >= kMostCallsOfClient) AwaitAll(session);
}

// An update may wait for other nodes before it writes. This function notes the update's keys, whose
// indexes are in key_indexes_, so that the client's later commands on these keys run after the
// update.
void ClusterCalls::NoteUpdate(Session& session, PendingCall& call, Args args, const CallPlan& plan,
                              bool follows) {
  for (const size_t index : key_indexes_) {
    UpdatingKeys::Updates& updates =
        session.updating.Add(call.updates.emplace_back(UpdatingKeys::HashOf(args[index])));
    const bool is_ordered =
        plan.keeps_order && (updates.calls == 1 || updates.ordered_at == plan.node);
    updates.ordered_at = is_ordered ? plan.node : cluster::kNoNode;
    updates.has_decision |= plan.way == CallWay::kDecision;
    updates.has_follower |= follows;
  }
}

void ClusterCalls::Walk(Session& session, const Command& command, KeyspaceRequest request,
                        Now now) {
  if (member_.tagging().has_pause()) return session.writer().Error(kKeysPaused.text);
  request.SetBatches(member_.tagging().batches);
  const bool is_summed = request.kind == WalkKind::kDbSize || request.kind == WalkKind::kScan ||
                         request.kind == WalkKind::kKeys;
  const bool is_surveyed =
      request.kind == WalkKind::kDbSize && session.survey == Survey::kKnowsNodes;
  const bool is_of_share = is_surveyed || (is_summed && member_.AddsUp(session));
  if (session.view != nullptr ||
      (!request.Flushes() && !is_of_share && MayListLocally(session, now))) {
    const KeyspaceWalk walk(request, session.database, session.protocol,
                            cluster::NextRandom(random_state_));
    return session.writer().Raw(
        WalkHere(walk, replica_, session.view, /*in_cluster=*/true, now).bytes);
  }
  if (request.Flushes()) VoidCaches();
  if (is_of_share) request.share.emplace(member_.MapFor(session));
  fan_out_.BeginWalk(Reserve(session, &command), request, OptionsOf(session),
                     cluster::NextRandom(random_state_), driver_.TimeOf(now));
  AwaitAll(session);
}

void ClusterCalls::CountKeys(Session& session, const Command& command, size_t databases,
                             FanOut::Combiner combiner, Now now) {
  CallOptions options = OptionsOf(session);
  options.levels.r = 1;
  options.levels.pr = 0;
  fan_out_.CountKeys(Reserve(session, &command), databases, options, std::move(combiner),
                     driver_.TimeOf(now));
  AwaitAll(session);
}

// Whether this replica alone may say which keys exist. As a local read, it then has every
// acknowledged write. It must also have the client's own writes, in case its lease is being
// revoked. A follower lists a deleted large collection until its sweep ends.
bool ClusterCalls::MayListLocally(Session& session, Now now) {
  const auto is_here = [this](const cluster::WriteRange& range) {
    return replica_.vnodes().HasReceived(range.partition, {range.actor, range.last});
  };
  return session.replies.awaited() == 0 && routing().IsOneTeam() && replica_.open_keys().empty() &&
         !replica_.pages().has_sweeps() &&
         driver_.node().leases().AllowsAll(session.present_levels(), now.monotonic_us) &&
         session.seen.writes().AreAll(is_here);
}

// Tells the tracking clients of this node and of its healthy peers to drop their whole caches.
// FLUSHDB and FLUSHALL delete key by key, so these clients would otherwise get one invalidation for
// each key. A key that a client reads again before its deletion is tracked again.
void ClusterCalls::VoidCaches() {
  clients_.tracking().VoidAll();
  cluster::Peers& peers = driver_.node().peers();
  for (const cluster::NodeId peer : peers.Healthy()) peers.SendAnyway(peer, cluster::KeysChanged{});
}

// Asks the owners for each key's current state, which EXEC will compare to detect a change.
void ClusterCalls::Watch(Session& session, const Command& command, Args keys, Now now) {
  std::vector<std::string_view> args = {"dyn.version"};
  for (const std::string_view key : keys) {
    if (clients_.watches().Watch(session, {.database = session.database, .key = std::string(key)}))
      args.push_back(key);
  }
  if (args.size() == 1) return session.writer().Ok();
  const std::optional<Args> stored = stored_.Of(*FindCommand(args[0]), args, session.database);
  if (!stored) return results_.push_back({Reserve(session, &command), ErrorReply(kKeysPaused)});
  if (args.size() == 2 && WatchLocally(session, *stored, now)) return;
  const CallOptions options{.database = session.database, .levels = session.present_levels()};
  fan_out_.Scatter(Reserve(session, &command), *FindCommand(args[0]), *stored, options,
                   driver_.TimeOf(now));
  AwaitAll(session);
}

// Reads the state of one key under the lease. Returns false if the owners have to be asked.
bool ClusterCalls::WatchLocally(Session& session, Args args, Now now) {
  CallOptions options = OptionsOf(session);
  options.session = &session.seen;
  Reply state;
  resp::ReplyWriter writer(state.bytes, session.protocol);
  writer.Array(1);
  const size_t head = state.bytes.size();
  if (session.replies.awaited() > 0 ||
      !router_.ReadLocally(*FindCommand(args[0]), args, options, driver_.TimeOf(now), writer,
                           local_read_) ||
      !ErrorTextOf(std::string_view(state.bytes).substr(head)).empty())
    return false;
  TakeStates(session.transaction, state);
  session.writer().Ok();
  return true;
}

// In a transaction, or after the client's input has ended, WAIT and WAITAOF must not block. They
// then ask the owners only once, and reply with the count that they find.
void ClusterCalls::BeginWait(Session& session, cluster::CopiesWait::Terms terms, Now now) {
  const bool is_in_exec = session.exec.is_running;
  const ReplyPlace place = session.ReserveReply();
  terms.once = is_in_exec || session.input_ended;
  checks_.BeginWait(place, session.seen, terms, driver_.TimeOf(now));
  AwaitAll(session,
           !is_in_exec && (terms.replicas > 0 || terms.needs_one) ? place.reply : kNoReply);
}

void ClusterCalls::AwaitCopies(Session& session, size_t replicas, int64_t until_us, Now now) {
  BeginWait(session, {.replicas = replicas, .until_us = until_us}, now);
}

void ClusterCalls::AwaitDisks(Session& session, bool needs_one, size_t replicas, int64_t until_us,
                              Now now) {
  BeginWait(session,
            {.replicas = replicas, .until_us = until_us, .on_disk = true, .needs_one = needs_one},
            now);
}

void ClusterCalls::Verify(Session& session, bool with_keys, Now now) {
  checks_.BeginVerify(session.ReserveReply(), session.protocol, with_keys, driver_.TimeOf(now));
  AwaitAll(session);
}

// An expiry is an entry, and never sloppy: a majority may have renewed the key.
cluster::Levels ClusterCalls::LevelsOfExpiry(cluster::Partition partition) const {
  return driver_.options().levels.OverMajority(driver_.node().ring().OwnersOf(partition).size());
}

// Reads all healthy owners first, since any owner may be the only one that knows of a later expiry.
void ClusterCalls::DeleteExpired(const cluster::Reaper::ExpiredCollection& expired, Now now) {
  cluster::Node& node = driver_.node();
  const cluster::KeyRef ref{expired.database, expired.key};
  const cluster::Partition partition = cluster::PartitionOfKey(ref.key);
  if (!node.regions().HearsAllWriters(partition, 1) ||
      !node.ways().To(partition, now.monotonic_us).exists)
    return replica_.reaper().Keep(expired);
  if (!routing().SpeaksForAllOwners(ref)) return;
  CallOptions options{.database = ref.database, .levels = LevelsOfExpiry(partition)};
  const auto healthy = static_cast<uint8_t>(
      std::ranges::count_if(node.ring().OwnersOf(partition),
                            [&](cluster::NodeId owner) { return routing().IsHealthy(owner); }));
  options.levels.r = options.levels.pr = std::clamp(healthy, options.levels.pr, options.levels.n);
  const std::array<std::string_view, 2> args = {kDeleteExpired.name, ref.key};
  router_.BeginAt(node.self(), ReplyPlace{}, kDeleteExpired, args, options, driver_.TimeOf(now));
}

// A concurrent change of a field's expiry has another dot, so the field survives this deletion. A
// read of R owners is therefore enough. But a surviving field would lose its counter. So fields
// with counters are deleted only when a read can see the writes of all regions (HearsAllWriters).
void ClusterCalls::DeleteExpiredFields(const cluster::FieldReaper::Expired& expired, Now now) {
  cluster::Node& node = driver_.node();
  const cluster::KeyRef ref{expired.database, expired.key};
  const cluster::Partition partition = cluster::PartitionOfKey(ref.key);
  if (!routing().SpeaksForAllOwners(ref) || !node.ways().To(partition, now.monotonic_us).exists)
    return;
  if (expired.has_counts && !node.regions().HearsAllWriters(partition, member_.default_levels().w))
    return;
  std::vector<std::string_view> args = {kDeleteExpiredFields.name, ref.key};
  args.insert(args.end(), expired.fields.begin(), expired.fields.end());
  router_.BeginAt(node.self(), ReplyPlace{}, kDeleteExpiredFields, args,
                  {.database = ref.database, .levels = LevelsOfExpiry(partition)},
                  driver_.TimeOf(now));
}

bool ClusterCalls::Unblock(const Session& session, std::string_view error) {
  return session.Is<AwaitsCalls>() && EndWait(session.id, error);
}

bool ClusterCalls::EndWait(SessionId session, std::string_view error) {
  return blocking_.waits().End(session, error) || checks_.EndWait(session, error);
}

void ClusterCalls::Forget(const Session& session) {
  coordinator_.Forget(session.seen);
  router_.Forget(session.seen);
  fan_out_.Forget(session.seen);
  blocking_.waits().Forget(session.seen);
  checks_.Forget(session.seen);
}

// ---- inputs of the turn

void ClusterCalls::OnMessage(cluster::NodeId from, const cluster::Message& message, Now now) {
  if (std::holds_alternative<cluster::Replicate>(message))
    return;  // most messages are of this kind, and no part of this class needs them
  const cluster::Time time = driver_.TimeOf(now);
  if (const auto* const forward = std::get_if<cluster::Forward>(&message)) {
    forwarded_.On(from, *forward, time);
  } else if (const auto* const reply = std::get_if<cluster::ForwardReply>(&message)) {
    for (const cluster::WriteRange& range : reply->writes) {
      if (!replica_.Owns(range.partition)) ++telemetry_.statistics().changes_elsewhere;
    }
    router_.On(from, *reply, time);
  } else if (const auto* const question = std::get_if<cluster::AwaitWrites>(&message)) {
    coordinator_.dirty_reads().On(from, *question);
  } else if (const auto* const answer = std::get_if<cluster::WritesEnded>(&message)) {
    coordinator_.dirty_reads().On(from, *answer);
  } else if (std::holds_alternative<cluster::Ping>(message)) {
    forwarded_.OnPing(from, time);
  } else {
    if (std::holds_alternative<cluster::Stopping>(message)) router_.attempts().Unsettle();
    blocking_.OnMessage(from, message, time);
  }
}

void ClusterCalls::PeerUp(Now now) {
  router_.attempts().Unsettle();
  blocking_.waits().LookAgain(driver_.TimeOf(now));
}

void ClusterCalls::PeerDown(cluster::NodeId peer, Now now) {
  blocking_.PeerDown(peer);
  forwarded_.PeerDown(peer);
  coordinator_.dirty_reads().PeerDown(peer);
  router_.PeerDown(peer, driver_.TimeOf(now));
}

void ClusterCalls::OnLongTurn(int64_t length_us, int64_t now_us) {
  router_.Postpone(driver_.OnLongTurn(length_us, now_us));
}

void ClusterCalls::OnLongFrame(cluster::NodeId peer, int64_t length_us, Now now) {
  router_.attempts().Postpone(driver_.OnLongFrame(peer, length_us, now));
}

void ClusterCalls::Tick(Now now) {
  if (now.monotonic_us < NextDeadline()) return;
  const cluster::Time time = driver_.TimeOf(now);
  if (now.monotonic_us >= holds_until_us_) {
    holds_until_us_ = INT64_MAX;
    clients_.WakeAt(now.monotonic_us);
  }
  router_.OnTime(time);
  blocking_.OnTime(time);
  forwarded_.OnTime(time);
}

int64_t ClusterCalls::NextDeadline() const {
  if (!results_.empty()) return 0;
  return std::min({router_.NextDeadline(), blocking_.NextDeadline(), forwarded_.NextDeadline(),
                   coordinator_.NextDeadline(), coordinator_.dirty_reads().NextDeadline(),
                   holds_until_us_});
}

void ClusterCalls::Committed(bool committed, Now now) {
  const size_t capacity = std::max(results_.capacity(), delivered_.capacity());
  if (slack_.IsTooMuch(std::exchange(results_of_turn_, 0), capacity)) {
    results_.shrink_to_fit();
    delivered_.shrink_to_fit();
  }
  if (tagging_epoch_ != member_.tagging().epoch) FollowTagging(now);
  coordinator_.OnCommit(committed);
  forwarded_.Committed(committed);
  const cluster::Time time = driver_.TimeOf(now);
  coordinator_.dirty_reads().Committed(committed, time);
  router_.Committed(time);
  driver_.availability().Release(
      [this](cluster::NodeId peer) { return router_.forwarder().Awaits(peer); });
}

bool ClusterCalls::HasDrained() const {
  return under_way() == 0 && router_.attempts().empty() && driver_.availability().Awaited().empty();
}

// ---- replies

void ClusterCalls::TakeReplies(Now now) {
  // End the blocking commands of closed clients, or they would pop items that no client gets.
  for (const SessionId abandoned : clients_.TakeAbandoned()) EndWait(abandoned, "");
  if (const int64_t by_us = driver_.TakeWorkNotices(now); by_us > 0) {
    router_.attempts().Postpone(by_us);
    coordinator_.Postpone(by_us);
  }
  const cluster::Time time = driver_.TimeOf(now);
  // Handling an event or a result may begin another call, which may end at once. So the loop
  // repeats until there is nothing left to handle.
  for (bool goes_on = true; goes_on;) {
    goes_on = TakeEvents(time);
    goes_on = TakeResults(now, time) || goes_on || blocking_.Work(time);
  }
}

// TakeEvents and TakeResults return false if they had nothing to handle.
bool ClusterCalls::TakeEvents(cluster::Time now) {
  bool any = coordinator_.Resume(now);
  any |= TakeRelays(now);
  while (const auto event = driver_.node().NextEvent()) {
    any = true;
    std::visit(
        [&](const auto& done) {
          if constexpr (requires { coordinator_.On(done, now); }) {
            coordinator_.On(done, now);
          } else if constexpr (requires { fan_out_.On(done, now); }) {
            fan_out_.On(done, now);
          } else {
            checks_.On(done);
          }
        },
        *event);
  }
  return any;
}

bool ClusterCalls::TakeRelays(cluster::Time now) {
  bool any = false;
  for (; const CoordinatedCall* const call = coordinator_.NextRelay(); any = true) {
    if (call->relay_to == cluster::kNoNode && call->only_reads()) {
      fan_out_.Scatter(ForRelay{call->id}, *call->command, call->args, call->options, now);
    } else {
      router_.Relay(*call, now);
    }
  }
  return any;
}

bool ClusterCalls::TakeResults(Now now, cluster::Time time) {
  if (results_.empty()) return false;
  telemetry_.Lap();
  results_of_turn_ += results_.size();
  delivered_.swap(results_);
  for (CallResult& result : delivered_) Deliver(result, now, time);
  delivered_.clear();
  return true;
}

void ClusterCalls::Deliver(CallResult& result, Now now, cluster::Time time) {
  if (const auto* const attempt = std::get_if<ForDecision>(&result.origin)) {
    const Status status = result.reply.summary.status;
    if (status == Status::kSpans) return router_.Span(attempt->decision);
    const auto client = router_.attempts().Answered(attempt->decision, status,
                                                    status == Status::kRetry && MayRetry(*attempt),
                                                    now.monotonic_us);
    if (!client) return;
    result.origin = *client;
  }
  if (const auto* const place = std::get_if<ReplyPlace>(&result.origin)) {
    if (Session* const session = clients_.Find(place->session))
      Give(*session, place->reply, std::move(result.reply), now);
  } else if (const auto* const part = std::get_if<ForGatherer>(&result.origin)) {
    fan_out_.On(*part, std::move(result.reply));
  } else if (const auto* const key = std::get_if<ForWalk>(&result.origin)) {
    fan_out_.On(*key, std::move(result.reply), time);
  } else if (const auto* const wait = std::get_if<ForWait>(&result.origin)) {
    blocking_.waits().Tried(wait->wait, std::move(result.reply));
  } else if (const auto* const relay = std::get_if<ForRelay>(&result.origin)) {
    coordinator_.On(ForRelay(*relay), std::move(result), time);
  } else if (std::holds_alternative<ForStep>(result.origin)) {
    step_results_.push_back(std::move(result));
  } else {
    forwarded_.Answer(result);
  }
}

void ClusterCalls::EndSpanning(uint64_t decision, Reply reply, cluster::Time now) {
  const DecisionAttempts::Decision* const found = router_.attempts().Find(decision);
  if (found == nullptr) return;
  if (reply.summary.status != Status::kRetry)
    return results_.push_back({ForDecision{decision}, std::move(reply)});
  const DecisionAttempts::Decision kept = *found;
  router_.attempts().Answered(decision, Status::kRetry, /*may_retry=*/false, now.monotonic_us);
  std::vector<std::string_view> words;
  kept.args.List(words);
  const std::optional<Args> stored = stored_.OfKept(*kept.command, words, kept.options.database);
  if (!stored) return results_.push_back({kept.client, ErrorReply(kKeysPaused)});
  const Args args = *stored;
  KeyIndexesOf(*kept.command, args, key_indexes_);
  const CallPlan plan = router_.PlanFor(*kept.command, args, key_indexes_, kept.options,
                                        {.attempt = CallAttempt::kWithoutBlock});
  if (plan.way == CallWay::kByKey)
    return fan_out_.Scatter(std::get<ReplyPlace>(kept.client), *kept.command, args, kept.options,
                            now);
  router_.BeginAt(plan.node, kept.client, *kept.command, args, kept.options, now);
}

// Returns false if the client has forwarded a write behind another one on a key of this refused
// decision. A second attempt of the decision could then run after a later write of the pipeline.
bool ClusterCalls::MayRetry(const ForDecision& attempt) {
  const auto [session, call] = ClientOf(attempt);
  return call == nullptr || std::ranges::none_of(call->updates, [session](uint64_t hash) {
           return session->updating.Find(hash)->has_follower;
         });
}

// Returns the session and the call that wait for the reply. The call is nullptr if no client of
// this node waits for it.
std::pair<Session*, PendingCall*> ClusterCalls::ClientOf(const Origin& origin) {
  if (const auto* const attempt = std::get_if<ForDecision>(&origin)) {
    const DecisionAttempts::Decision* const decision = router_.attempts().Find(attempt->decision);
    return decision == nullptr ? std::pair<Session*, PendingCall*>() : ClientOf(decision->client);
  }
  const auto* const place = std::get_if<ReplyPlace>(&origin);
  Session* const session = place == nullptr ? nullptr : clients_.Find(place->session);
  return {session, session == nullptr ? nullptr : session->replies.CallOf(place->reply)};
}

void ClusterCalls::LiftBarrier(ReplyPlace barrier, Now now) {
  if (Session* const session = clients_.Find(barrier.session))
    Give(*session, barrier.reply, {}, now);
}

void ClusterCalls::Give(Session& session, ReplyId id, Reply&& reply, Now now) {
  ReplyQueue& replies = session.replies;
  PendingCall* const call = replies.CallOf(id);
  if (call == nullptr) return;
  const auto* const wait = std::get_if<AwaitsCalls>(&session.wait);
  const bool has_blocked = wait != nullptr && wait->blocking == id;
  // The time for which the command was blocked does not count as its duration.
  if (has_blocked) call->began_us = telemetry_.lap_us();
  const auto rests_on =
      reply.uncommitted ? Position::RestsOn::kChanges : Position::RestsOn::kStoredData;
  // Such a plain write has failed as a spanning block before.
  if (reply.summary.status == Status::kSpans && session.exec.pending == nullptr)
    reply = ErrorReply(kLargeNeedsMajorities);
  if (!call->places.empty() && !reply.summary.is_error())
    reply = WithRepeatedValues(reply.bytes, call->places, session.protocol);
  if (replies.IsElement(id) && !session.exec.reply_size.Admit(reply.bytes.size()))
    reply = ErrorReply(ExecReplySize::kLeftOut);
  if (reply.summary.is_error()) telemetry_.statistics().CountError(ErrorTextOf(reply.bytes));
  telemetry_.NoteReply(session, *call, now, reply.summary.is_error());
  for (const uint64_t hash : call->updates) session.updating.Remove(hash);
  if (call->selects && reply.summary.status == Status::kDone) session.database = *call->selects;
  if (call->command != nullptr && call->command->HasTrait(kWatchesKeys))
    TakeStates(session.transaction, reply);
  if (session.exec.pending != nullptr && id >= session.exec.pending->first_reply)
    TakeReplyOfPendingExec(session.exec, reply);
  // `call->command` is nullptr for WAIT, which never finds an item.
  const bool found_item = call->command != nullptr && reply.summary.status == Status::kDone;
  const Command* const served = has_blocked && found_item ? call->command : nullptr;
  replies.Fill(id, std::move(reply.bytes), clients_.PositionOf(rests_on));
  clients_.Send(session);
  if (has_blocked) EndBlocking(session, found_item);
  if (served != nullptr) clients_.tracking().NoteServed(session, *served);
  if (replies.awaited() > 0) return;
  if (session.Is<AwaitsCalls>()) {
    clients_.Hold(session, Resumes{});
    clients_.WakeAt(now.monotonic_us);
  } else if (session.input_ended && !session.held_back()) {
    clients_.Close(session, "", true);
  }
}

// Called when a blocking command has its reply. If the command found no item and the client's input
// has ended, closes the session and drops the requests after the command, as Redis does.
void ClusterCalls::EndBlocking(Session& session, bool found_item) {
  AwaitAll(session);
  if (session.input_ended && !found_item)
    clients_.Close(session, "disconnected while its request waited", true);
}

}  // namespace cartwheel::server
