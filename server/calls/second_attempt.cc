#include "server/calls/second_attempt.h"

#include <algorithm>

#include "cluster/record/retraction.h"
#include "server/peers/cluster_errors.h"
#include "storage/mutation.h"

namespace cartwheel::server {
namespace {

// Whether the first attempt may have been stored and then replaced. That is so if the record's
// context names a write of the lost coordinator that this replica has not received itself. Also
// returns true if the record cannot be read, or if a decision has last written the key.
bool MayHaveBeenReplaced(const cluster::KeyRef& ref, cluster::NodeId coordinator,
                         cluster::Node& node, cluster::Replica& store) {
  const cluster::Partition partition = cluster::PartitionOfKey(ref.key);
  cluster::Loaded loaded;
  const auto record = store.LoadContainer(ref, loaded);
  if (!record || (*record)->IsDecided()) return true;
  const cluster::OwnerWord* const word =
      node.repair().collector().LastWordOf(partition, coordinator);
  const cluster::ReceivedDots received = store.vnodes().ReceivedWithTurn(partition);
  return std::ranges::any_of((*record)->context.intervals(), [&](const auto& each) {
    return (word == nullptr || each.actor == word->actor) &&
           !received.HasAll(each.actor, each.first, each.last);
  });
}

}  // namespace

bool MayHaveSecondAttempt(const Command& command, Args args, cluster::Database database,
                          cluster::NodeId coordinator, const cluster::Node& node,
                          const cluster::Replica& store) {
  if (!command.HasTrait(kOverwrites) || OrderingOf(command, args) != Ordering::kLikeKey ||
      node.peers().latency().IsFar(coordinator))
    return false;
  const size_t end = command.keys.last == 1 ? 2 : args.size();
  for (size_t key = 1; key < end; key += 2) {
    if (!store.Owns(cluster::KeyRef{database, args[key]})) return false;
  }
  return true;
}

CallStage JudgeSecondAttempt(CoordinatedCall& call, cluster::Node& node, cluster::Replica& store) {
  const bool has_come = HasFirstAttemptCome(call, store);
  const bool is_unclear = std::ranges::any_of(call.request.keys, [&](const cluster::KeyRef& ref) {
    cluster::Loaded loaded;
    return !store.Owns(ref) || !store.LoadContainer(ref, loaded) ||
           (!has_come && MayHaveBeenReplaced(ref, call.options.lost_at, node, store));
  });
  return is_unclear ? call.Fail(ErrorReply(kWriteOfLostCoordinator)) : CallStage::kRun;
}

bool HasFirstAttemptCome(const CoordinatedCall& call, cluster::Replica& store) {
  if (!IsSecondAttempt(call)) return false;
  const cluster::KeyRef& ref = call.request.keys[0];
  const auto dot = store.merger().awaited_versions().DotOf(ref, call.options.stamp);
  if (!dot) return false;
  cluster::Loaded loaded;
  const auto record = store.LoadContainer(ref, loaded);
  return (record && (*record)->context.Covers(*dot)) ||
         store.vnodes().HasReceivedInTurn(call.PartitionOf(0), *dot);
}

bool HasSecondAttemptCome(const CoordinatedCall& call, cluster::Replica& store) {
  if (call.options.stamp == cluster::Hlc{} || IsSecondAttempt(call)) return false;
  return std::ranges::any_of(call.request.keys, [&](const cluster::KeyRef& ref) {
    cluster::Loaded loaded;
    const auto record = store.LoadContainer(ref, loaded);
    return record && (*record)->context.Covers(cluster::RetractionOf(call.options.stamp));
  });
}

void PassOnFirstAttempt(const CoordinatedCall& call, const cluster::KeyRef& ref,
                        cluster::Replica& store, cluster::Effect& effect) {
  cluster::Loaded loaded;
  const auto record = store.LoadContainer(ref, loaded);
  if (!record || !store.EncodeCopy(ref, {}, effect.copy)) return;
  for (const cluster::Version& version : (*record)->versions) {
    if (version.hlc == call.options.stamp) effect.dots.push_back(version.dot);
  }
}

std::optional<cluster::Seen> SeenWithFirstAttempt(const CoordinatedCall& call,
                                                  const cluster::KeyRef& ref,
                                                  cluster::Replica& store) {
  cluster::Loaded loaded;
  const auto record = store.LoadContainer(ref, loaded);
  if (!record || IsPlanted(Mutation::kKeepsFirstAttempt)) return std::nullopt;
  cluster::Seen seen = cluster::SeenOf(**record);
  cluster::Context retraction;
  retraction.Append(cluster::RetractionOf(call.options.stamp));
  seen.context.Join(retraction);
  return seen;
}

void EndSecondAttempt(CoordinatedCall& call, cluster::Replica& store) {
  const std::vector<std::string_view>& args = call.args;
  store.merger().awaited_versions().Forget({call.options.database, args[1]}, call.options.stamp);
  const bool is_ill_formed = call.request.keys.empty();
  if (call.stage == CallStage::kHasReply && call.result.reply.summary.is_error() && !is_ill_formed)
    call.result.reply = ErrorReply(kWriteOfLostCoordinator);
}

}  // namespace cartwheel::server
