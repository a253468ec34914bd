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

CallPlan Router::PlanFor(const Command& command, Args args, std::span<const size_t> keys,
                         const CallOptions& options, CallHistory history) {
  const CallShape shape = ShapeOf(command, args, keys.size(), history);
  return PlanOf(shape, PlacesOf(shape, command, args, keys, options));
}

inline CallShape Router::ShapeOf(const Command& command, Args args, size_t keys,
                                 CallHistory history) const {
  const Ordering ordering = OrderingOf(command, args);
  return {.history = history,
          .ordering = ordering,
          .keys = keys,
          .only_reads = command.HasFlag(kReadOnly),
          .may_become_block = command.HasFlag(kWrite) && keys <= kMostKeysOfBlock,
          .is_block = IsBlock(command),
          .can_be_split = command.gather != Gather::kNever,
          .stands_in_line = Coordinator::StandsInLine(command, ordering, keys),
          .finds_keys = ReadsByPattern(command, args) || command.HasTrait(kCarriesSwap),
          .has_unnamed_keys = !tagging().empty() && UsesUnnamedKeys(command, args)};
}

inline KeyPlaces Router::PlacesOf(const CallShape& shape, const Command& command, Args args,
                                  std::span<const size_t> keys, const CallOptions& options) {
  const cluster::Routing& routing = node_.routing();
  KeyPlaces places{.self = cluster_.self,
                   .is_one_team = routing.IsOneTeam(),
                   .has_tag_rules = !tagging().empty(),
                   .has_writes_back = coordinator_.has_own_in_line()};
  const cluster::KeyRef first{options.database, keys.empty() ? "" : args[keys[0]]};
  const auto others = keys.subspan(keys.empty() ? 0 : 1);
  if (!places.is_one_team && (!others.empty() || shape.has_unnamed_keys)) {
    places.is_all_well = shape.may_become_block && routing.IsAllWellAtHome();
    places.has_several_teams = !std::ranges::all_of(
        others, [&](size_t index) { return routing.AreOfOneTeam(first.key, args[index]); });
  }
  const bool is_later = shape.history.attempt == CallAttempt::kLater;
  if (shape.wants_term() || is_later)
    places.decider = routing.TowardsHolderOf(first, options.levels);
  if (shape.wants_term()) {
    places.is_moving =
        places.decider != places.self && std::ranges::any_of(keys, [&](size_t index) {
          return node_.ring().IsMovingAnywhere(cluster::PartitionOfKey(args[index]));
        });
  }
  if (shape.wants_term() || is_later || keys.empty()) return places;

  places.of_first_key = CoordinatorOf(command, shape.ordering, first, options.levels);
  places.has_several_nodes = !std::ranges::all_of(others, [&](size_t index) {
    const cluster::KeyRef ref{options.database, args[index]};
    const cluster::Partition partition = cluster::PartitionOfKey(ref.key);
    if (partition == cluster::PartitionOfKey(first.key)) return true;
    const bool needs_own_term =
        !shape.only_reads &&
        !node_.ring().teams().AreOfOne(partition, cluster::PartitionOfKey(first.key));
    return !needs_own_term &&
           CoordinatorOf(command, shape.ordering, ref, options.levels) == places.of_first_key;
  });
  if (shape.only_reads && places.has_several_nodes && !places.has_several_teams)
    places.coordinator = routing.TowardsHolderOf(first);
  if (shape.only_reads && shape.history.is_only_call && others.empty() &&
      places.of_first_key == places.self)
    places.with_index = OwnerWithIndex(command, first);
  return places;
}

// A read of a large sorted set may have to wait until this node has built the set's order index, as
// after a restart. In that case this function begins to build the index, and returns another owner
// that can serve the read. Returns kNoNode if the read need not wait, or no other owner can serve
// it.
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
  const cluster::Routing& routing = node_.routing();
  if (ordering >= Ordering::kInHome || (levels.writes_in_home && ordering != Ordering::kNone))
    return routing.TowardsHolderOf(ref, levels);
  if (ordering > Ordering::kMerges) return routing.TowardsHolderOf(ref);
  const bool only_reads = command.HasFlag(kReadOnly);
  return only_reads && !levels.reads_any_owner() ? routing.ReaderOf(ref)
                                                 : routing.NearestOwnerOf(ref, !only_reads);
}

// ---- beginning a call

bool Router::BeginAt(cluster::NodeId coordinator, const Origin& origin, const Command& command,
                     Args args, const CallOptions& options, cluster::Time now,
                     const cluster::SeenOfKeys* seen) {
  return Send(coordinator, origin, command, args, options, now, seen) ==
         Coordinator::Begun::kUpdatesLater;
}

Coordinator::Begun Router::BeginKept(const CallPlan& plan, const Origin& client,
                                     const Command& command, Args args, const CallOptions& options,
                                     cluster::Time now) {
  const uint64_t decision = Keep(client, command, args, options, now);
  if (plan.way == CallWay::kDecision && FollowsInChain(command, options)) {
    chain_.Extend();
    attempts_.JoinChain(decision, chain_.first_decision(), now.monotonic_us);
  }
  return Attempt(plan, decision, command, args, options, now);
}

// A chain ends with its first reply, so that it fits into one window of the Forwarder.
bool Router::MayExtendChain(ReplyPlace place, const CallPlan& plan) const {
  return plan.way == CallWay::kDecision && plan.node != cluster_.self &&
         chain_.IsNext(NumbersOf(place, plan)) &&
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
  KeyIndexesOf(*decision.command, *stored, key_indexes_);
  const CallPlan plan = PlanFor(*decision.command, *stored, key_indexes_, decision.options,
                                {.attempt = CallAttempt::kLater});
  Attempt(plan, id, *decision.command, *stored, decision.options, now);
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

Coordinator::Begun Router::Attempt(const CallPlan& plan, uint64_t decision, const Command& command,
                                   Args args, const CallOptions& options, cluster::Time now) {
  storage::Check(plan.way != CallWay::kByKey, "a call that is kept is not split");
  if (plan.way != CallWay::kSpanning)
    return Send(plan.node, ForDecision{decision}, command, args, options, now);
  Span(decision);
  return Coordinator::Begun::kUpdatesLater;
}

Coordinator::Begun Router::Send(cluster::NodeId coordinator, const Origin& origin,
                                const Command& command, Args args, const CallOptions& options,
                                cluster::Time now, const cluster::SeenOfKeys* seen) {
  using Begun = Coordinator::Begun;
  if (const std::string_view error = WhyNotSend(args); !error.empty()) {
    results_.push_back({origin, ErrorReply(error)});
    return Begun::kOther;
  }
  if (options.is_exact && !node_.peers().version().AllSpeak(cluster::kExactProtocol)) {
    CallOptions sloppy = options;
    sloppy.is_exact = false;
    if (options.is_at_gateway && OrderingOf(command, args) != Ordering::kLinearizable)
      coordinator_.CountSloppyInUpgrade();
    return Send(coordinator, origin, command, args, sloppy, now, seen);
  }
  if (options.is_exact && options.is_at_gateway && options.levels.n > 1 &&
      (command.HasFlag(kReadOnly) ? options.levels.r == 1 : command.ordering == Ordering::kMerges))
    coordinator_.CountSloppyByWish();
  if (coordinator != cluster_.self) {
    Forward(coordinator, origin, command, args, options, now, seen);
    return command.HasFlag(kReadOnly) ? Begun::kOther : Begun::kUpdatesLater;
  }
  hops_.coordinated_here += options.is_at_gateway ? 1 : 0;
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
                     Args args, const CallOptions& options, cluster::Time now,
                     const cluster::SeenOfKeys* seen) {
  hops_.passed_on += options.is_at_gateway ? 1 : 0;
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
  const bool is_relayed = std::holds_alternative<ForRelay>(origin);
  if (!is_relayed &&
      MayHaveSecondAttempt(command, args, options.database, coordinator, node_, store_)) {
    CallOptions stamped = options;
    stamped.stamp = store_.NextTime(now.unix_ms);
    return forwarder_.Forward(coordinator, origin, command, args, stamped, now.monotonic_us);
  }
  if (!command.HasTrait(kLongReply) || !(is_relayed || std::holds_alternative<ReplyPlace>(origin)))
    return forwarder_.Forward(coordinator, origin, command, args, options, now.monotonic_us, seen);
  const auto sequence =
      forwarder_.SendUntracked(coordinator, command, args, options, now.monotonic_us);
  if (!sequence) return results_.push_back({origin, ErrorReply(kCoordinatorLost)});
  long_receiver_.Await(*sequence, coordinator, origin, now.monotonic_us);
}

void Router::On(cluster::NodeId from, const cluster::ForwardReply& message, cluster::Time now) {
  if (auto whole = long_receiver_.Take(message.sequence, from, message.reply, now.monotonic_us)) {
    // A reply that came in several parts is a dumped value, and its messages carry no summary. It
    // gets the default summary, which means success.
    const bool is_short = whole->bytes.size() < kLongReplyPart;
    const ReplySummary summary = is_short ? message.summary : ReplySummary{};
    return results_.push_back({whole->origin, {std::move(whole->bytes), summary}});
  }
  const ReplySummary summary = message.summary;
  if (const auto origin = forwarder_.OnReply(from, message, summary, now.monotonic_us)) {
    CallResult& result = results_.emplace_back(*origin, Reply{std::string(message.reply), summary});
    if (std::holds_alternative<ForRelay>(*origin)) {
      result.seen = std::make_unique<cluster::SeenOfKeys>(message.seen);
      result.writes.assign(message.writes.begin(), message.writes.end());
    }
  }
  TakeLost(now);
}

// The fence of a first attempt is a read that only the holder answers, and that is never sloppy.
void Router::Relay(const CoordinatedCall& call, cluster::Time now) {
  const ForRelay origin{call.id};
  CallOptions options = call.options;
  if (IsSecondAttempt(call)) {
    const auto majority = static_cast<uint8_t>(cluster::MajorityOf(options.levels.n));
    const cluster::Levels levels{
        .n = options.levels.n, .r = majority, .w = majority, .pr = majority, .pw = majority};
    const std::array<std::string_view, 2> args = {"exists", call.request.keys[0].key};
    Send(cluster_.self, origin, *FindCommand(args[0]), args,
         {.database = options.database, .levels = levels}, now);
    return;
  }
  options.follows = false;
  options.is_alone_in_line = true;
  options.relays += options.is_at_gateway ? 0 : 1;
  hops_.coordinated_here -= options.is_at_gateway ? 1 : 0;
  Send(call.relay_to, origin, *call.command, call.args, options, now, call.seen.get());
  TakeLost(now);
}

void Router::TakeLost(cluster::Time now) {
  for (Forwarder::Lost& lost : forwarder_.TakeLost()) TakeBack(lost, now);
}

// A call that no other node has run begins again here, where it waits for its way. So does a plain
// SET as its second attempt. Any other write gets its error, and so does a call whose origin tries
// again.
void Router::TakeBack(Forwarder::Lost& lost, cluster::Time now) {
  auto& [call, reply] = lost;
  if (std::holds_alternative<ForRelay>(call.origin) && (reply || call.options.is_exact))
    return results_.push_back(
        {call.origin, reply ? *std::move(reply) : ErrorReply(kCoordinatorLost, Status::kRetry)});
  std::vector<std::string_view> args;
  call.args.List(args);
  if (!reply) {
    // A lost or silent node is not chosen again, so a sloppy read finally runs at this node.
    const bool is_exact = call.options.is_exact && !call.options.levels.reads_any_owner();
    const cluster::NodeId next = is_exact ? call.to : node_.routing().NearestOwnerOf(call.ref());
    Send(next == call.to ? cluster_.self : next, call.origin, *call.command, args, call.options,
         now);
    return;
  }
  const bool has_stamp = call.options.stamp != cluster::Hlc{};
  const bool may_have_run = reply->summary.status == Status::kUncertain;
  if (!IsPlainWrite(OrderingOf(*call.command, args)) || (may_have_run && !has_stamp))
    return results_.push_back({call.origin, *std::move(reply)});
  if (has_stamp && !may_have_run)
    store_.merger().awaited_versions().Forget(call.ref(), std::exchange(call.options.stamp, {}));
  call.options.is_second_attempt = may_have_run;
  // With a `seen` that is not nullptr, the Coordinator treats the write as a forwarded one. It then
  // joins the line of its key, so that the writes of a pipeline keep their order.
  const cluster::SeenOfKeys nothing;
  call.options.follows = true;
  Send(cluster_.self, call.origin, *call.command, args, call.options, now, &nothing);
}

void Router::LoseLongReplies(cluster::Time now, cluster::NodeId down) {
  for (const Origin& origin : long_receiver_.TakeLost(now.monotonic_us, down))
    results_.push_back({origin, ErrorReply(kCoordinatorLost)});
}

// ---- links and time

void Router::PeerDown(cluster::NodeId peer, cluster::Time now) {
  attempts_.Unsettle();
  LoseLongReplies(now, peer);
  forwarder_.PeerDown(peer, now.monotonic_us);
  TakeLost(now);
}

void Router::Postpone(int64_t by_us) {
  forwarder_.Postpone(by_us);
  attempts_.Postpone(by_us);
  coordinator_.Postpone(by_us);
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
