#include "server/calls/keyspace_calls.h"

#include <array>
#include <functional>
#include <utility>

#include "cluster/base/rendezvous.h"
#include "server/calls/local_walk.h"
#include "server/calls/session_parts.h"
#include "server/execute/block.h"
#include "server/peers/cluster_errors.h"

namespace cartwheel::server {

void KeyspaceCalls::Walk(Session& session, const Command& command, KeyspaceRequest request,
                         Now now) {
  if (member_.tagging().has_pause()) return session.writer().Error(kKeysPaused.text);
  if (request.Flushes()) {
    VoidCaches();
    // The spanning block deletes the keys itself.
    if (session.view != nullptr) return session.writer().Ok();
    if (!IsFlushSloppy(now)) {
      const std::array<std::string_view, 3> args = {kFlushBlock.name, command.name, "0"};
      of_clients_.Begin(session, kFlushBlock, args, &command, now);
      return clients_.Hold(session, AwaitsCalls{kNoReply});
    }
    calls_.NoteFlush(request.kind, session.database, now);
  }
  request.SetBatches(member_.tagging().batches);
  const bool is_summed = request.kind == WalkKind::kDbSize || request.kind == WalkKind::kScan ||
                         request.kind == WalkKind::kKeys;
  const bool is_surveyed =
      request.kind == WalkKind::kDbSize && session.survey == Survey::kKnowsNodes;
  const bool is_of_share = is_surveyed || (is_summed && member_.AddsUp(session));
  if (session.view != nullptr || (!request.Flushes() && !is_of_share && MayListLocally(session))) {
    const KeyspaceWalk walk(request, session.database, session.protocol,
                            cluster::NextRandom(random_state_));
    const auto may_show = [&](cluster::ScanPlace from, cluster::ScanPlace until) {
      return session.view != nullptr ||
             driver_.node().leases().AllowsAll(from, until, session.present_levels(),
                                               now.monotonic_us);
    };
    if (const auto reply =
            WalkHere(walk, replica_, session.view, /*in_cluster=*/true, now, std::cref(may_show)))
      return session.writer().Raw(reply->bytes);
  }
  if (is_of_share) request.share.emplace(member_.MapFor(session));
  fan_out_.BeginWalk(Reserve(session, &command), request, OptionsOf(session),
                     cluster::NextRandom(random_state_), driver_.TimeOf(now));
  clients_.Hold(session, AwaitsCalls{kNoReply});
}

void KeyspaceCalls::CountKeys(Session& session, const Command& command, size_t databases,
                              FanOut::Combiner combiner, Now now) {
  CallOptions options = OptionsOf(session);
  options.levels.r = 1;
  options.levels.pr = 0;
  fan_out_.CountKeys(Reserve(session, &command), databases, options, std::move(combiner),
                     driver_.TimeOf(now));
  clients_.Hold(session, AwaitsCalls{kNoReply});
}

// Whether this replica alone may say which keys exist, as far as its leases reach. It must have the
// client's own writes, in case a lease is being revoked.
bool KeyspaceCalls::MayListLocally(Session& session) {
  const auto is_here = [this](const cluster::WriteRange& range) {
    return replica_.vnodes().HasReceived(range.partition, {range.actor, range.last});
  };
  return session.replies.awaited() == 0 && driver_.node().routing().IsOneTeam() &&
         cluster::ListsOnlyChosenKeys(replica_, session.database) &&
         session.seen.writes().AreAll(is_here);
}

// A member of release 0.4 knows no intent of a flush. A team with a majority of full disks can log
// nothing, and only deletions help it.
bool KeyspaceCalls::IsFlushSloppy(Now now) const {
  const cluster::Node& node = driver_.node();
  if (!node.peers().version().AllSpeak(cluster::kExactProtocol)) return true;
  for (cluster::Partition partition = 0; partition < cluster::kPartitions; ++partition) {
    const cluster::Way way = node.ways().To(partition, now.monotonic_us);
    if (way.lacks_room || (!way.exists && config_.dyn_undecided)) return true;
  }
  return false;
}

// Tells the tracking clients of this node and of its healthy peers to drop their whole caches.
// A flush deletes key by key, so these clients would otherwise get one invalidation for
// each key. A key that a client reads again before its deletion is tracked again.
void KeyspaceCalls::VoidCaches() {
  clients_.tracking().VoidAll();
  cluster::Peers& peers = driver_.node().peers();
  for (const cluster::NodeId peer : peers.Healthy()) peers.SendAnyway(peer, cluster::KeysChanged{});
}

}  // namespace cartwheel::server
