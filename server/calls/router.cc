#include "server/calls/router.h"

#include <algorithm>
#include <string>
#include <utility>

#include "server/calls/second_attempt.h"
#include "server/execute/block.h"
#include "server/peers/cluster_errors.h"
#include "storage/check.h"
#include "storage/mutation.h"

namespace cartwheel::server {

Router::Router(const Config& config, NodeDriver& driver, cluster::Replica& store,
               Coordinator& coordinator, CallResults& results)
    : config_(config),
      cluster_(driver.options()),
      node_(driver.node()),
      store_(store),
      coordinator_(coordinator),
      results_(results),
      forwarder_(node_, store, driver.clock(), cluster_) {}

// ---- where a command runs

CallPlan Router::PlanFor(const Command& command, Args args, std::span<const size_t> keys,
                         const CallOptions& options, CallHistory history, cluster::Time now) {
  CallShape shape = ShapeOf(command, args, keys.size(), history);
  shape.tracks_reads = options.tracks_reads;
  return PlanOf(shape, PlacesOf(shape, command, args, keys, options, now));
}

inline CallShape Router::ShapeOf(const Command& command, Args args, size_t keys,
                                 CallHistory history) const {
  const Ordering ordering = OrderingOf(command, args);
  return {.history = history,
          .ordering = ordering,
          .keys = keys,
          .only_reads = command.HasFlag(kReadOnly),
          .is_block = IsBlock(command),
          .can_be_split = command.gather != Gather::kNever,
          .finds_keys = ReadsByPattern(command, args) || command.HasTrait(kCarriesSwap),
          .flushes = command.HasTrait(kCarriesFlush),
          .has_unnamed_keys = !tagging().empty() && UsesUnnamedKeys(command, args)};
}

inline KeyPlaces Router::PlacesOf(const CallShape& shape, const Command& command, Args args,
                                  std::span<const size_t> keys, const CallOptions& options,
                                  cluster::Time now) {
  const cluster::Routing& routing = node_.routing();
  KeyPlaces places{.self = cluster_.self,
                   .is_one_team = routing.IsOneTeam(),
                   .has_tag_rules = !tagging().empty()};
  const cluster::KeyRef first{options.database, keys.empty() ? "" : args[keys[0]]};
  const auto others = keys.subspan(keys.empty() ? 0 : 1);
  const auto is_of_first_team = [&](size_t index) {
    return routing.AreOfOneTeam(first.key, args[index]);
  };
  if (!places.is_one_team && !std::ranges::all_of(others, is_of_first_team)) {
    places.has_several_teams = true;
    places.is_cut_off =
        shape.can_be_split && !shape.only_reads && IsCutOff(args, keys, options.levels, now);
    return places;
  }
  if (shape.wants_term() || shape.history.is_later) {
    places.decider = routing.TowardsHolderOf(first, options.levels);
    return places;
  }
  if (keys.empty()) return places;

  places.of_first_key = CoordinatorOf(command, shape.ordering, first, options.levels);
  for (const size_t index : others) {
    const cluster::KeyRef ref{options.database, args[index]};
    const cluster::Partition partition = cluster::PartitionOfKey(ref.key);
    const cluster::Partition of_first = cluster::PartitionOfKey(first.key);
    if (partition == of_first) continue;
    places.may_part |=
        node_.ring().IsMovingAnywhere(partition) || node_.ring().IsMovingAnywhere(of_first);
    places.has_several_nodes |=
        shape.only_reads &&
        CoordinatorOf(command, shape.ordering, ref, options.levels) != places.of_first_key;
  }
  if (places.has_several_nodes) places.coordinator = routing.TowardsHolderOf(first);
  if (shape.only_reads && shape.history.is_only_call && others.empty() &&
      places.of_first_key == places.self)
    places.with_index = OwnerWithIndex(command, first);
  return places;
}

bool Router::IsCutOff(Args args, std::span<const size_t> keys, const cluster::Levels& levels,
                      cluster::Time now) const {
  const size_t majority = cluster::MajorityOf(node_.ring().copies());
  if ((levels.writes_in_home && !node_.ring().is_home()) ||
      (levels.pr >= majority && levels.pw >= majority))
    return false;
  const bool waits = !config_.dyn_undecided && !levels.writes_any_node() &&
                     node_.peers().version().AllSpeak(cluster::kExactProtocol);
  return std::ranges::any_of(keys, [&](size_t index) {
    const cluster::Way way =
        node_.ways(now).To(cluster::PartitionOfKey(args[index]), now.monotonic_us);
    return way.is_cut_off || (!waits && (!way.exists || way.lacks_room));
  });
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

std::optional<Run> Router::Begin(const CallPlan& plan, const Origin& client, const Command& command,
                                 Args args, const CallOptions& options, cluster::Time now) {
  if (plan.way == CallWay::kAtNode) return BeginAt(plan.node, client, command, args, options, now);
  return Attempt(plan, Keep(client, command, args, options, now), command, args, options, now);
}

void Router::BeginLater(const Origin& client, const Command& command, Args args,
                        const CallOptions& options, cluster::Time now) {
  AttemptKept(Keep(client, command, args, options, now), now);
}

void Router::AttemptKept(uint64_t id, cluster::Time now) {
  storage::Check(attempts_.Find(id) != nullptr, "only a kept call has another attempt");
  const DecisionAttempts::Decision& decision = *attempts_.Find(id);
  if (decision.is_abandoned) return results_.push_back({ForDecision{id}, ErrorReply(kNoDecider)});
  std::vector<std::string_view> args;
  decision.args.List(args);
  const auto stored = stored_.OfKept(*decision.command, args, decision.options.database);
  if (!stored) return results_.push_back({ForDecision{id}, ErrorReply(kKeysPaused)});
  KeyIndexesOf(*decision.command, *stored, key_indexes_);
  const CallPlan plan =
      PlanFor(*decision.command, *stored, key_indexes_, decision.options, {.is_later = true}, now);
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
  storage::Check(attempts_.Find(decision) != nullptr, "a spanning block is kept");
  ++hops_.spanning;
  spanning_.push_back(decision);
}

std::optional<Run> Router::Attempt(const CallPlan& plan, uint64_t decision, const Command& command,
                                   Args args, const CallOptions& options, cluster::Time now) {
  if (plan.node != cluster::kNoNode)
    return BeginAt(plan.node, ForDecision{decision}, command, args, options, now);
  plan.way == CallWay::kSpanning ? Span(decision) : to_split_.push_back(decision);
  return std::nullopt;
}

std::optional<Run> Router::BeginAt(cluster::NodeId coordinator, const Origin& origin,
                                   const Command& command, Args args, const CallOptions& options,
                                   cluster::Time now, const cluster::SeenOfKeys* seen) {
  if (const std::string_view error = WhyNotSend(args); !error.empty()) {
    results_.push_back({origin, ErrorReply(error)});
    return std::nullopt;
  }
  if (options.is_exact && !node_.peers().version().AllSpeak(cluster::kExactProtocol)) {
    CallOptions sloppy = options;
    sloppy.is_exact = false;
    if (options.is_at_gateway && OrderingOf(command, args) != Ordering::kLinearizable)
      coordinator_.CountSloppyInUpgrade();
    return BeginAt(coordinator, origin, command, args, sloppy, now, seen);
  }
  if (options.is_exact && options.is_at_gateway && options.levels.n > 1 &&
      (command.HasFlag(kReadOnly) ? options.levels.r == 1 : command.ordering == Ordering::kMerges))
    coordinator_.CountSloppyByWish();
  if (coordinator != cluster_.self) {
    Forward(coordinator, origin, command, args, options, now, seen);
    return std::nullopt;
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
  for (Forwarder::Lost& lost : returned_) lost.call.options.Forget(session);
}

// ---- calls at other nodes

void Router::Forward(cluster::NodeId coordinator, const Origin& origin, const Command& command,
                     Args args, const CallOptions& options, cluster::Time now,
                     const cluster::SeenOfKeys* seen) {
  hops_.passed_on += options.is_at_gateway ? 1 : 0;
  const bool is_relayed = std::holds_alternative<ForRelay>(origin);
  if (const auto stamp = is_relayed ? std::nullopt
                                    : StampOfFirstAttempt(command, args, options.database,
                                                          coordinator, node_, store_, now)) {
    CallOptions stamped = options;
    stamped.stamp = *stamp;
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
  storage::Check(call.stage == CallStage::kIsRelayed, "the call waits for its relay");
  const ForRelay origin{call.id};
  CallOptions options = call.options;
  if (IsSecondAttempt(call)) {
    const auto majority = static_cast<uint8_t>(cluster::MajorityOf(options.levels.n));
    const cluster::Levels levels{
        .n = options.levels.n, .r = majority, .w = majority, .pr = majority, .pw = majority};
    const std::array<std::string_view, 2> args = {"exists", call.request.keys[0].key};
    BeginAt(cluster_.self, origin, *FindCommand(args[0]), args,
            {.database = options.database, .levels = levels}, now);
    return;
  }
  options.LeaveLine();
  options.is_relayed = true;
  options.relays += options.is_at_gateway ? 0 : 1;
  hops_.coordinated_here -= options.is_at_gateway ? 1 : 0;
  BeginAt(call.relay_to, origin, *call.command, call.args, options, now, call.seen.get());
  TakeLost(now);
}

void Router::TakeLost(cluster::Time now) {
  for (Forwarder::Lost& lost : forwarder_.TakeLost()) TakeBack(lost, now);
}

// A call goes again if no other node has run it, if it only reads, or as the second attempt of a
// plain SET. Any other write gets its error, and so does a call whose origin tries again.
void Router::TakeBack(Forwarder::Lost& lost, cluster::Time now) {
  auto& [call, reply] = lost;
  const bool reads = call.command->HasFlag(kReadOnly);
  const auto* const place = std::get_if<ReplyPlace>(&call.origin);
  const bool has_stamp = call.options.stamp != cluster::Hlc{};
  const bool may_have_run = reply.summary.status == Status::kUncertain;
  if (has_stamp && !may_have_run && call.options.is_at_gateway)
    store_.merger().awaited_versions().Forget(call.ref(), std::exchange(call.options.stamp, {}));
  const bool is_for_origin =
      std::holds_alternative<ForRelay>(call.origin)
          ? !reads || call.options.is_exact
          : (std::holds_alternative<ForDecision>(call.origin) && !(may_have_run && has_stamp)) ||
                (place == nullptr && !may_have_run && call.options.place.before != 0);
  std::vector<std::string_view> args;
  call.args.List(args);
  if (is_for_origin || (may_have_run && !has_stamp) ||
      !(reads || IsPlainWrite(OrderingOf(*call.command, args))))
    return results_.push_back({call.origin, std::move(reply)});
  call.options.is_second_attempt = may_have_run;
  place != nullptr && place->line != kNoLine ? returned_.push_back(std::move(lost))
                                             : BeginAgain(call, now);
}

// The call waits here for its way. A lost or silent node is not chosen again, so a sloppy read
// finally runs at this node too.
void Router::BeginAgain(Forwarder::Call& call, cluster::Time now) {
  storage::Check(!call.options.is_second_attempt || call.options.stamp != cluster::Hlc{},
                 "a second attempt has the time of the first");
  const bool may_choose = call.command->HasFlag(kReadOnly) &&
                          (!call.options.is_exact || call.options.levels.reads_any_owner());
  const cluster::NodeId next = may_choose ? node_.routing().NearestOwnerOf(call.ref()) : call.to;
  std::vector<std::string_view> args;
  call.args.List(args);
  call.options.LeaveLine();
  BeginAt(next == call.to ? cluster_.self : next, call.origin, *call.command, args, call.options,
          now);
}

void Router::GiveUpSecondAttempt(const KeptCommand& args, const CallOptions& options) {
  storage::Check(options.is_second_attempt, "only a second attempt awaits a version");
  store_.merger().awaited_versions().Forget({options.database, args.at(1)}, options.stamp);
}

void Router::LoseLongReplies(cluster::Time now, cluster::NodeId down) {
  for (const Origin& origin : long_receiver_.TakeLost(now.monotonic_us, down))
    results_.push_back({origin, ErrorReply(kCoordinatorLost)});
}

// ---- links and time

void Router::PeerDown(cluster::NodeId peer, cluster::Time now) {
  LoseLongReplies(now, peer);
  forwarder_.PeerDown(peer);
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
  if (!spanning_.empty() || has_calls_to_take()) return 0;
  return std::min(
      {forwarder_.NextDeadline(), attempts_.NextDeadline(), long_receiver_.NextDeadline()});
}

void Router::Committed(cluster::Time now) {
  forwarder_.Committed();
  TakeLost(now);
}

}  // namespace cartwheel::server
