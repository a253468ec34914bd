#include "server/calls/second_attempt.h"

#include <algorithm>

#include "cluster/record/retraction.h"
#include "cluster/record/stamp.h"
#include "server/peers/cluster_errors.h"
#include "storage/mutation.h"

namespace cartwheel::server {
namespace {

// Whether the record's context names a write that this replica has not received itself, or the
// record cannot be read.
bool HasMissedWrite(const cluster::KeyRef& ref, cluster::Replica& store) {
  cluster::Loaded loaded;
  const auto record = store.LoadContainer(ref, loaded);
  if (!record || !store.Owns(ref)) return true;
  const cluster::ReceivedDots received =
      store.vnodes().ReceivedWithTurn(cluster::PartitionOfKey(ref.key));
  return std::ranges::any_of((*record)->context.intervals(), [&](const auto& each) {
    return !received.HasAll(each.actor, each.first, each.last);
  });
}

// The mark is the node's place among the partition's holders in all regions. That place can differ
// from one epoch to the next, so each of the two has half of the marks.
std::optional<uint64_t> MarkOf(cluster::NodeId self, const cluster::Ring& ring,
                               cluster::Partition partition) {
  constexpr uint64_t kMarksOfEpoch = cluster::kStampMarks / 2;
  uint64_t place = 1;
  for (const auto holders : {ring.HoldersOf(partition), ring.FarHoldersOf(partition)}) {
    for (const cluster::NodeId holder : holders) place += holder < self ? 1 : 0;
  }
  if (place >= kMarksOfEpoch) return std::nullopt;
  return ring.EpochOf(partition) % 2 * kMarksOfEpoch + place;
}

}  // namespace

std::optional<cluster::Hlc> StampOfFirstAttempt(const Command& command, Args args,
                                                cluster::Database database,
                                                cluster::NodeId coordinator,
                                                const cluster::Node& node, cluster::Replica& store,
                                                cluster::Time now) {
  if (!command.HasTrait(kOverwrites) || OrderingOf(command, args) != Ordering::kLikeKey ||
      node.peers().latency().IsFar(coordinator) ||
      !node.peers().version().AllSpeak(cluster::kExactProtocol))
    return std::nullopt;
  const cluster::Partition first = cluster::PartitionOfKey(args[1]);
  if (!store.Owns(first)) return std::nullopt;
  const size_t end = command.keys.last == 1 ? 2 : args.size();
  for (size_t key = 3; key < end; key += 2) {
    if (!store.Owns(cluster::KeyRef{database, args[key]})) return std::nullopt;
  }
  return MarkOf(node.self(), node.ring(), first).transform([&](uint64_t mark) {
    return cluster::StampAt(store.NextTime(now.unix_ms), mark);
  });
}

CallStage JudgeSecondAttempt(CoordinatedCall& call, cluster::Replica& store) {
  const cluster::KeyRef& ref = call.request.keys[0];
  cluster::ForwardedSetWatch& awaited = store.merger().awaited_versions();
  const auto [dot, may_be_hidden] = awaited.FateOf(ref, call.options.stamp);
  if (dot && store.vnodes().HasReceived(call.PartitionOf(0), *dot) &&
      !IsPlanted(Mutation::kKeepsFirstAttempt)) {
    if (call.options.writes != nullptr)
      call.options.writes->Note({call.PartitionOf(0), dot->actor, dot->number, dot->number});
    call.result.reply = OkReply();
    return call.Finish(/*uncommitted=*/true);
  }
  if (may_be_hidden || HasMissedWrite(ref, store))
    return call.Fail(ErrorReply(kWriteOfLostCoordinator));
  awaited.Forget(ref, std::exchange(call.options.stamp, {}));
  call.options.is_second_attempt = false;
  return CallStage::kStart;
}

bool HasSecondAttemptCome(const CoordinatedCall& call, cluster::Replica& store) {
  if (call.options.is_exact || call.options.stamp == cluster::Hlc{}) return false;
  return std::ranges::any_of(call.request.keys, [&](const cluster::KeyRef& ref) {
    cluster::Loaded loaded;
    const auto record = store.LoadContainer(ref, loaded);
    return record && (*record)->context.Covers(cluster::RetractionOf(call.options.stamp));
  });
}

void EndSecondAttempt(CoordinatedCall& call, cluster::Replica& store) {
  const std::vector<std::string_view>& args = call.args;
  store.merger().awaited_versions().Forget({call.options.database, args[1]}, call.options.stamp);
  const bool is_ill_formed = call.request.keys.empty();
  if (call.stage == CallStage::kHasReply && call.result.reply.summary.is_error() && !is_ill_formed)
    call.result.reply = ErrorReply(kWriteOfLostCoordinator);
}

}  // namespace cartwheel::server
