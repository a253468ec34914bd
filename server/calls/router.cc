#include "server/calls/router.h"

#include <algorithm>
#include <string>
#include <utility>

#include "server/calls/second_attempt.h"
#include "server/execute/block.h"
#include "server/peers/cluster_errors.h"
#include "storage/mutation.h"

namespace cartwheel::server {

Router::Router(NodeDriver& driver, cluster::Replica& store, Coordinator& coordinator,
               CallResults& results)
    : cluster_(driver.options()),
      node_(driver.node()),
      store_(store),
      coordinator_(coordinator),
      results_(results),
      forwarder_(node_, store, driver.clock(), cluster_) {}

// ---- where a command runs

// A plain write has to go on without a majority, and outside of the home it must not wait for
// another region. So it is a spanning block only while all is well.
Router::Route Router::RouteOf(const Command& command, Args args, std::span<const size_t> keys,
                              const CallOptions& options) {
  Route route = RouteApart(command, args, keys, options);
  const cluster::Routing& routing = node_.routing();
  // The coordinator may find a paused key, so the command is kept for another attempt.
  const bool has_rules = !tagging().empty();
  const bool has_unnamed = has_rules && UsesUnnamedKeys(command, args);
  if (route.kind == Route::Kind::kAtNode && (has_unnamed || (has_rules && IsBlock(command))))
    route = {Route::Kind::kMaySpan, route.node};
  const bool has_one_key = keys.size() <= 1 && !IsBlock(command) && !has_unnamed;
  if (has_one_key || routing.IsOneTeam()) return route;
  const bool has_teams = HasSeveralTeams(args, keys) || ReadsByPattern(command, args) ||
                         has_unnamed || command.HasTrait(kCarriesSwap);
  const bool is_atomic =
      IsBlock(command) || route.kind == Route::Kind::kDecision ||
      (command.HasFlag(kWrite) && keys.size() <= kMostKeysOfBlock && routing.IsAllWellAtHome());
  if (has_teams && is_atomic) return {Route::Kind::kSpans};
  const bool borrows = has_teams && command.gather == Gather::kNever;
  if (route.kind == Route::Kind::kAtNode && (IsBlock(command) || borrows))
    route.kind = Route::Kind::kMaySpan;
  return route;
}

bool Router::HasSeveralTeams(Args args, std::span<const size_t> keys) const {
  const cluster::Routing& routing = node_.routing();
  return keys.size() > 1 && !routing.IsOneTeam() &&
         !std::ranges::all_of(keys.subspan(1), [&](size_t index) {
           return routing.AreOfOneTeam(args[keys[0]], args[index]);
         });
}

Router::Route Router::RouteApart(const Command& command, Args args, std::span<const size_t> keys,
                                 const CallOptions& options) {
  const bool writes = !command.HasFlag(kReadOnly);
  const Ordering ordering = OrderingOf(command, args);
  if (keys.empty()) {
    // A script may use keys that it has not declared. If the cluster is one team, the coordinator
    // of all keys is known, so even a script without keys runs there as a decision.
    const bool decides =
        ordering == Ordering::kLinearizable && IsBlock(command) && node_.routing().IsOneTeam();
    return {decides ? Route::Kind::kDecision : Route::Kind::kAtNode, cluster_.self};
  }
  const cluster::KeyRef first_key{options.database, args[keys[0]]};
  const cluster::NodeId first = CoordinatorOf(command, ordering, first_key, options.levels);
  const bool keeps_order =
      writes && first != cluster_.self && Coordinator::StandsInLine(command, ordering, keys.size());
  if (ordering == Ordering::kLinearizable) {
    // A team refuses decisions when it hands a partition over. Only a decision that has overlapped
    // with no other write can then be tried again.
    const auto moves = [&](size_t index) {
      return node_.ring().IsMovingAnywhere(cluster::PartitionOfKey(args[index]));
    };
    return {Route::Kind::kDecision, first, keeps_order && std::ranges::none_of(keys, moves)};
  }
  const auto goes_with_first = [&](size_t index) {
    const cluster::KeyRef ref{options.database, args[index]};
    const cluster::Partition partition = cluster::PartitionOfKey(ref.key);
    if (partition == cluster::PartitionOfKey(args[keys[0]])) return true;
    const bool needs_own_term =
        ordering == Ordering::kLikeKey &&
        !node_.ring().teams().AreOfOne(partition, cluster::PartitionOfKey(first_key.key)) &&
        store_.IsDecided(ref, partition);
    return !needs_own_term && CoordinatorOf(command, ordering, ref, options.levels) == first;
  };
  if (std::ranges::all_of(keys.subspan(1), goes_with_first))
    return {Route::Kind::kAtNode, first, keeps_order};
  if (command.gather != Gather::kNever) return {Route::Kind::kByKey};
  // The keys have several coordinators, but the command cannot be split. A read runs here. A write
  // goes to the coordinator of its first key, because it may need the term of that key's team, and
  // no other node should take that term away from the coordinator.
  return {Route::Kind::kAtNode, writes ? first : cluster_.self};
}

cluster::NodeId Router::OwnerWithIndex(const Command& command, const cluster::KeyRef& ref) {
  if (command.needs != cluster::Needs::kOrder || !store_.pages().has_any() || !store_.Owns(ref) ||
      store_.page_work().Prepare(ref, command.needs))
    return cluster::kNoNode;
  for (const cluster::NodeId owner : node_.routing().OwnersInOrder(ref)) {
    if (owner != cluster_.self && node_.routing().Serves(owner)) return owner;
  }
  return cluster::kNoNode;
}

cluster::NodeId Router::CoordinatorOf(const Command& command, Ordering ordering,
                                      const cluster::KeyRef& ref, const cluster::Levels& levels) {
  if (ordering == Ordering::kLinearizable || (levels.writes_in_home && ordering != Ordering::kNone))
    return node_.routing().CoordinatorOf(ref, levels);
  const bool at_decider = ordering > Ordering::kMerges && !IsPlanted(Mutation::kWritesAtAnyOwner);
  return at_decider ? node_.routing().CoordinatorOf(ref)
                    : node_.routing().NearestOwnerOf(ref, !command.HasFlag(kReadOnly));
}

// ---- beginning a call

bool Router::BeginAt(cluster::NodeId coordinator, const Origin& origin, const Command& command,
                     Args args, const CallOptions& options, cluster::Time now,
                     const cluster::SeenOfKeys* seen) {
  return Send(coordinator, origin, command, args, options, now, seen) ==
         Coordinator::Begun::kUpdatesLater;
}

Coordinator::Begun Router::BeginDecision(const Origin& client, const Command& command, Args args,
                                         const CallOptions& options, cluster::Time now) {
  const uint64_t decision = Keep(client, command, args, options, now);
  if (FollowsInChain(command, options)) {
    chain_.Extend();
    attempts_.JoinChain(decision, chain_.first_decision(), now.monotonic_us);
  }
  return Attempt(decision, command, args, options, now);
}

// A chain ends with its first reply, so that it fits into one window of the Forwarder.
bool Router::MayExtendChain(ReplyPlace place, const Route& route) const {
  return route.kind == Route::Kind::kDecision && route.node != cluster_.self &&
         chain_.IsNext(NumbersOf(place, route)) &&
         attempts_.Find(chain_.first_decision()) != nullptr && attempts_.are_calm();
}

void Router::BeginLater(const Origin& client, const Command& command, Args args,
                        const CallOptions& options, cluster::Time now) {
  AttemptKept(Keep(client, command, args, options, now), now);
}

void Router::AttemptKept(uint64_t id, cluster::Time now) {
  const DecisionAttempts::Decision& decision = *attempts_.Find(id);
  std::vector<std::string_view> args;
  decision.args.List(args);
  const auto stored = stored_.OfKept(*decision.command, args, decision.options.database);
  if (!stored) return results_.push_back({ForDecision{id}, ErrorReply(kKeysPaused)});
  Attempt(id, *decision.command, *stored, decision.options, now);
}

void Router::BeginKept(const Route& route, const Origin& client, const Command& command, Args args,
                       const CallOptions& options, cluster::Time now) {
  const uint64_t decision = Keep(client, command, args, options, now);
  if (route.kind == Route::Kind::kSpans) return Span(decision);
  Send(route.node, ForDecision{decision}, command, args, options, now);
}

uint64_t Router::Keep(const Origin& client, const Command& command, Args args,
                      const CallOptions& options, cluster::Time now) {
  const int64_t way_us =
      node_.ring().has_regions() ? node_.peers().latency().LongestRoundTrip() : 0;
  return attempts_.Add(client, command, args, options,
                       now.monotonic_us + cluster_.deadline_us + way_us);
}

void Router::Span(uint64_t decision) {
  ++hops_.spanning;
  spanning_.push_back(decision);
}

Coordinator::Begun Router::Attempt(uint64_t decision, const Command& command, Args args,
                                   const CallOptions& options, cluster::Time now) {
  KeyIndexesOf(command, args, key_indexes_);
  if (HasSeveralTeams(args, key_indexes_) && OrderingOf(command, args) == Ordering::kLinearizable) {
    Span(decision);
    return Coordinator::Begun::kUpdatesLater;
  }
  const cluster::KeyRef ref{options.database, key_indexes_.empty() ? "" : args[key_indexes_[0]]};
  return Send(node_.routing().CoordinatorOf(ref, options.levels), ForDecision{decision}, command,
              args, options, now);
}

Coordinator::Begun Router::Send(cluster::NodeId coordinator, const Origin& origin,
                                const Command& command, Args args, const CallOptions& options,
                                cluster::Time now, const cluster::SeenOfKeys* seen) {
  using Begun = Coordinator::Begun;
  if (const std::string_view error = WhyNotSend(args); !error.empty()) {
    results_.push_back({origin, ErrorReply(error)});
    return Begun::kOther;
  }
  if (coordinator != cluster_.self) {
    Forward(coordinator, origin, command, args, options, now);
    return command.HasFlag(kReadOnly) ? Begun::kOther : Begun::kUpdatesLater;
  }
  if (!std::holds_alternative<ForPeer>(origin)) ++hops_.coordinated_here;
  return coordinator_.Begin(origin, command, args, options, seen, now);
}

// Returns the error text if the command cannot be sent to any node, or "" if it can be sent.
std::string_view Router::WhyNotSend(Args args) const {
  // This node may have been taken out of its cluster while the command waited for another node.
  if (cluster_.cluster_id == 0) return kTakenOut;
  size_t bytes = 0;
  for (const std::string_view arg : args) bytes += arg.size();
  return bytes > kMaxLongReplicatedBytes ? kTooLongForLongFrames : "";
}

void Router::Forget(const cluster::SessionContext& session) {
  attempts_.Forget(session);
  forwarder_.Forget(session);
}

// ---- calls at other nodes

void Router::Forward(cluster::NodeId coordinator, const Origin& origin, const Command& command,
                     Args args, const CallOptions& options, cluster::Time now) {
  ++hops_.passed_on;
  // The client's later writes may go to another node, so they have to wait for this read. A script
  // may also read keys that it has not declared.
  if (options.session != nullptr && command.HasFlag(kReadOnly)) {
    auto& asking = options.session->asking();
    if (!asking) asking = cluster::SessionContext::Asking{};
    if (IsBlock(command)) asking->partitions.set();
    KeyIndexesOf(command, args, key_indexes_);
    for (const size_t index : key_indexes_)
      asking->partitions.set(cluster::PartitionOfKey(args[index]));
  }
  if (MayHaveSecondAttempt(command, args, options.database, coordinator, node_, store_)) {
    CallOptions stamped = options;
    stamped.stamp = store_.NextTime(now.unix_ms);
    return forwarder_.Forward(coordinator, origin, command, args, stamped, now.monotonic_us);
  }
  const auto* const place = std::get_if<ReplyPlace>(&origin);
  if (place == nullptr || !command.HasTrait(kLongReply))
    return forwarder_.Forward(coordinator, origin, command, args, options, now.monotonic_us);
  const auto sequence =
      forwarder_.SendUntracked(coordinator, command, args, options, now.monotonic_us);
  if (!sequence) return results_.push_back({origin, ErrorReply(kCoordinatorLost)});
  long_receiver_.Await(*sequence, coordinator, *place, now.monotonic_us);
}

void Router::On(cluster::NodeId from, const cluster::ForwardReply& message, cluster::Time now) {
  if (auto whole = long_receiver_.Take(message.sequence, from, message.reply, now.monotonic_us)) {
    // A reply that came in several parts is a dumped value, and its messages carry no summary. It
    // gets the default summary, which means success.
    const bool is_short = whole->bytes.size() < kLongReplyPart;
    const ReplySummary summary = is_short ? message.summary : ReplySummary{};
    return results_.push_back({whole->place, {std::move(whole->bytes), summary}});
  }
  const ReplySummary summary = message.summary;
  if (const auto origin = forwarder_.OnReply(from, message, summary, now.monotonic_us))
    results_.push_back({*origin, {std::string(message.reply), summary}});
  TakeLost(now);
}

// Handles the calls whose coordinator is lost: a read goes to the next owner, a plain SET may run
// here, and other writes get their error reply. A lost or silent node is not chosen again, so a
// read that no other owner answers finally runs at this node.
void Router::TakeLost(cluster::Time now) {
  for (auto& [call, reply] : forwarder_.TakeLost()) {
    if (reply && call.options.stamp == cluster::Hlc{}) {
      results_.push_back({call.origin, *std::move(reply)});
      continue;
    }
    std::vector<std::string_view> args;
    call.args.List(args);
    if (reply) {
      // With a `seen` that is not nullptr, the Coordinator treats the SET as a forwarded write. The
      // SET then joins the line of its key, so that the SETs of a pipeline keep their order.
      const cluster::SeenOfKeys nothing;
      if (reply->summary.status == Status::kUncertain) {
        call.options.lost_at = call.to;
      } else {  // the first attempt has not run anywhere
        store_.merger().awaited_versions().Forget(call.ref(),
                                                  std::exchange(call.options.stamp, {}));
      }
      call.options.follows = true;
      Send(cluster_.self, call.origin, *call.command, args, call.options, now, &nothing);
      continue;
    }
    const cluster::NodeId next = node_.routing().NearestOwnerOf(call.ref());
    Send(next == call.to ? cluster_.self : next, call.origin, *call.command, args, call.options,
         now);
  }
}

void Router::LoseLongReplies(cluster::Time now, cluster::NodeId down) {
  for (const ReplyPlace place : long_receiver_.TakeLost(now.monotonic_us, down))
    results_.push_back({place, ErrorReply(kCoordinatorLost)});
}

// ---- links and time

void Router::PeerDown(cluster::NodeId peer, cluster::Time now) {
  attempts_.Unsettle();
  LoseLongReplies(now, peer);
  forwarder_.PeerDown(peer, now.monotonic_us);
  TakeLost(now);
}

void Router::PeerGone(cluster::NodeId peer, cluster::Time now) {
  forwarder_.PeerGone(peer, now.monotonic_us);
  TakeLost(now);
}

void Router::Postpone(int64_t by_us) {
  forwarder_.Postpone(by_us);
  attempts_.Postpone(by_us);
}

void Router::OnTime(cluster::Time now) {
  forwarder_.OnTime(now.monotonic_us);
  TakeLost(now);
  while (const auto id = attempts_.TakeDue(now.monotonic_us)) AttemptKept(*id, now);
  LoseLongReplies(now, cluster::kNoNode);
}

int64_t Router::NextDeadline() const {
  if (!spanning_.empty()) return 0;
  return std::min(
      {forwarder_.NextDeadline(), attempts_.NextDeadline(), long_receiver_.NextDeadline()});
}

void Router::Committed(cluster::Time now) {
  forwarder_.Committed(now.monotonic_us);
  TakeLost(now);
}

}  // namespace cartwheel::server
