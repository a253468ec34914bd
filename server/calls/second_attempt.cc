#include "server/calls/second_attempt.h"

#include <algorithm>

#include "cluster/record/retraction.h"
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

}  // namespace

bool MayHaveSecondAttempt(const Command& command, Args args, cluster::Database database,
                          cluster::NodeId coordinator, const cluster::Node& node,
                          const cluster::Replica& store) {
  if (!command.HasTrait(kOverwrites) || OrderingOf(command, args) != Ordering::kLikeKey ||
      node.peers().latency().IsFar(coordinator) ||
      !node.peers().version().AllSpeak(cluster::kExactProtocol))
    return false;
  const size_t end = command.keys.last == 1 ? 2 : args.size();
  for (size_t key = 1; key < end; key += 2) {
    if (!store.Owns(cluster::KeyRef{database, args[key]})) return false;
  }
  return true;
}

CallStage JudgeSecondAttempt(CoordinatedCall& call, cluster::Replica& store) {
  const cluster::KeyRef& ref = call.request.keys[0];
  cluster::AwaitedVersions& awaited = store.merger().awaited_versions();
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
