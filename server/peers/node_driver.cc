#include "server/peers/node_driver.h"

#include <algorithm>
#include <utility>

#include "server/peers/node_options.h"
#include "server/text/log.h"

namespace cartwheel::server {
namespace {

cluster::Time OwnTime(Now now) {
  return {.unix_ms = now.unix_ms(), .monotonic_us = now.monotonic_us};
}

}  // namespace

NodeDriver::NodeDriver(cluster::Replica& store, const Config& config, const ClusterOptions& options)
    : options_(options),
      store_(store),
      clock_(options.self),
      node_(store, RingOf(options), NodeOptions(options, config)) {
  node_.leases().SetEnabled(config.dyn_lone_reads);
  node_.JoinSlots(config.dyn_one_coordinator);
  node_.gossip().SetCluster(options_.cluster_id);
  clock_.SetMembers(node_.ring().members());
  store_.records().SetClockLag(
      cluster::ClusterClock::kNever);  // until it has heard the others' clocks
}

void NodeDriver::SetTopology(const cluster::Topology* topology, Now now) {
  TakeTopology(topology, options_);
  node_.gossip().SetCluster(options_.cluster_id);
  cluster::Ring ring = RingOf(options_, &node_.ring());
  clock_.SetMembers(ring.members());
  store_.records().SetClockLag(clock_.LagMs(OwnTime(now)));
  const cluster::Ownership ownership = OwnershipOf(options_, ring);
  node_.SetRing(std::move(ring), ownership, TimeOf(now));
}

void NodeDriver::PeerUp(cluster::NodeId peer, Now now) {
  node_.PeerUp(peer, TimeOf(now));
  TellClocks(peer, now);
  availability_.PeerUp(peer);
}

void NodeDriver::PeerDown(cluster::NodeId peer, Now now) {
  clock_.LinkDown(peer);
  node_.PeerDown(peer, TimeOf(now));
}

void NodeDriver::OnMessage(cluster::NodeId from, const cluster::Message& message, Now now) {
  node_.OnMessage(from, message, TimeOf(now));
  availability_.OnMessage(from, message);
  if (std::holds_alternative<cluster::Ping>(message)) {
    TellClocks(from, now);
  } else if (const auto* const clocks = std::get_if<cluster::Clocks>(&message)) {
    OnClocks(from, *clocks, now);
  }
}

void NodeDriver::OnTime(Now now) {
  const auto line =
      clock_watch_.Look(clock_.AheadMs(OwnTime(now)), clock_.clocks_known(), now.monotonic_us);
  if (line) line->warning ? LogWarning(line->text) : LogNotice(line->text);
  node_.OnTime(TimeOf(now));
}

// ---- nodes that are at work

// A part of each turn counts, so that a node whose turns are all long still finds a silent peer.
int64_t NodeDriver::OnLongTurn(int64_t length_us, int64_t now_us) {
  long_turn_ended_us_ = now_us;
  constexpr int64_t kCountedUs = 10'000;
  const int64_t by_us = std::max<int64_t>(length_us - kCountedUs, 0);
  node_.peers().health().Postpone(by_us);
  node_.Postpone(by_us, cluster::kNoNode);
  return by_us;
}

int64_t NodeDriver::OnLongFrame(cluster::NodeId peer, int64_t length_us, Now now) {
  node_.gossip().TellOfWork(peer, length_us, now.monotonic_us);
  return NoteWork(peer, length_us, now);
}

int64_t NodeDriver::TakeWorkNotices(Now now) {
  int64_t by_us = 0;
  for (const cluster::WorkNotice& notice : node_.gossip().TakeNotices())
    by_us += NoteWork(notice.from, notice.worked_us, now);
  return by_us;
}

int64_t NodeDriver::NoteWork(cluster::NodeId peer, int64_t worked_us, Now now) {
  node_.peers().Heard(peer, now.monotonic_us);
  const int64_t by_us = node_.peers().health().NoteWork(peer, worked_us, now.monotonic_us);
  if (by_us <= 0) return 0;
  node_.Postpone(by_us, peer);
  return by_us;
}

// ---- what time it is

cluster::Time NodeDriver::TimeOf(Now now) const {
  return {.unix_ms = clock_.UnixMs(OwnTime(now)), .monotonic_us = now.monotonic_us};
}

Now NodeDriver::ClusterTime(Now now) const {
  constexpr int64_t kMicrosPerMilli = 1000;
  const int64_t behind_ms = clock_.UnixMs(OwnTime(now)) - now.unix_ms();
  return {.unix_us = now.unix_us + behind_ms * kMicrosPerMilli, .monotonic_us = now.monotonic_us};
}

// What the clocks themselves show: told the cluster's time, the members would agree on nothing.
void NodeDriver::TellClocks(cluster::NodeId peer, Now now) {
  node_.peers().Send(peer,
                     cluster::Clocks{.monotonic_us = now.monotonic_us, .unix_ms = now.unix_ms()});
}

void NodeDriver::OnClocks(cluster::NodeId from, const cluster::Clocks& message, Now now) {
  const cluster::Time theirs{.unix_ms = message.unix_ms, .monotonic_us = message.monotonic_us};
  constexpr int64_t kBacklogLastsUs = 1'000'000;
  const int64_t worked_at_us =
      std::max(long_turn_ended_us_, node_.peers().health().WorkedAt(from).value_or(INT64_MIN));
  clock_.Heard(from, theirs, OwnTime(now), now.monotonic_us - kBacklogLastsUs < worked_at_us);
  store_.records().SetClockLag(clock_.LagMs(OwnTime(now)));
}

}  // namespace cartwheel::server
