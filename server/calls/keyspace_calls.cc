#include "server/calls/keyspace_calls.h"

#include <utility>

#include "cluster/base/rendezvous.h"
#include "server/calls/local_walk.h"
#include "server/calls/session_parts.h"
#include "server/peers/cluster_errors.h"

namespace cartwheel::server {

void KeyspaceCalls::Walk(Session& session, const Command& command, KeyspaceRequest request,
                         Now now) {
  if (member_.tagging().has_pause()) return session.writer().Error(kKeysPaused.text);
  // The spanning block deletes the keys itself.
  if (session.view != nullptr && request.Flushes()) return session.writer().Ok();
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

// Whether this replica alone may say which keys exist. As a local read, it then has every
// acknowledged write. It must also have the client's own writes, in case its lease is being
// revoked. A follower lists a deleted large collection until its sweep ends.
bool KeyspaceCalls::MayListLocally(Session& session, Now now) {
  const auto is_here = [this](const cluster::WriteRange& range) {
    return replica_.vnodes().HasReceived(range.partition, {range.actor, range.last});
  };
  return session.replies.awaited() == 0 && driver_.node().routing().IsOneTeam() &&
         replica_.open_keys().empty() && !replica_.pages().has_sweeps() &&
         driver_.node().leases().AllowsAll(session.present_levels(), now.monotonic_us) &&
         session.seen.writes().AreAll(is_here);
}

// Tells the tracking clients of this node and of its healthy peers to drop their whole caches.
// FLUSHDB and FLUSHALL delete key by key, so these clients would otherwise get one invalidation for
// each key. A key that a client reads again before its deletion is tracked again.
void KeyspaceCalls::VoidCaches() {
  clients_.tracking().VoidAll();
  cluster::Peers& peers = driver_.node().peers();
  for (const cluster::NodeId peer : peers.Healthy()) peers.SendAnyway(peer, cluster::KeysChanged{});
}

}  // namespace cartwheel::server
