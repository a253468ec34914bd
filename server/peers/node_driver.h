// Feeds this server's cluster::Node with the topology, links, messages and time. The time is the
// cluster's (cluster_clock.h), so this is also where clocks are exchanged and watched.
#pragma once

#include <cstdint>

#include "cluster/coordinator/node.h"
#include "cluster/members/cluster_clock.h"
#include "cluster/ring/topology.h"
#include "server/config/config.h"
#include "server/peers/availability.h"
#include "server/peers/clock_watch.h"
#include "server/peers/cluster_options.h"
#include "server/text/now.h"

namespace cartwheel::server {

class NodeDriver {
 public:
  // `store` outlives it.
  NodeDriver(cluster::Replica& store, const Config& config, const ClusterOptions& options);

  cluster::Node& node() { return node_; }
  const ClusterOptions& options() const { return options_; }
  Availability& availability() { return availability_; }
  const cluster::ClusterClock& clock() const { return clock_; }
  const ClockWatch& clock_watch() const { return clock_watch_; }

  // Both return the time by which keys expire: the cluster's, should this node's clock be wrong.
  // `now` may be such a time already.
  cluster::Time TimeOf(Now now) const;
  Now ClusterTime(Now now) const;

  // With nullptr this node is in no cluster any more.
  void SetTopology(const cluster::Topology* topology, Now now);
  void PeerUp(cluster::NodeId peer, Now now);
  void PeerDown(cluster::NodeId peer, Now now);
  // The sender is a member.
  void OnMessage(cluster::NodeId from, const cluster::Message& message, Now now);
  void OnTime(Now now);
  int64_t NextDeadline() const { return node_.has_staged() ? 0 : node_.NextDeadline(); }

  // ---- nodes that are at work. Each function returns by how much it has postponed timeouts.

  // A turn of this node has lasted so long, and the answers of its peers had to wait.
  int64_t OnLongTurn(int64_t length_us, int64_t now_us);
  // A large frame of the peer has been arriving for so long, and all else on its link had to wait.
  int64_t OnLongFrame(cluster::NodeId peer, int64_t length_us, Now now);
  // Takes in the notices of peers that are in a long turn.
  int64_t TakeWorkNotices(Now now);
  // How long one step of a Retagging may take, in microseconds. It needs several round trips.
  int64_t LongestRetaggingStep() {
    return options_.deadline_us + 10 * node_.peers().latency().LongestRoundTrip();
  }

 private:
  int64_t NoteWork(cluster::NodeId peer, int64_t worked_us, Now now);
  void TellClocks(cluster::NodeId peer, Now now);
  void OnClocks(cluster::NodeId from, const cluster::Clocks& message, Now now);

  ClusterOptions options_;
  cluster::Replica& store_;
  cluster::ClusterClock clock_;
  ClockWatch clock_watch_;
  cluster::Node node_;
  Availability availability_{node_.peers()};
  int64_t long_turn_ended_us_ = INT64_MIN;
};

}  // namespace cartwheel::server
