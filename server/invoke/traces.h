// Takes what MONITOR and SLOWLOG show from the node where a command runs to the node where a client
// looks for it.
//
// A monitor at any node sees the commands of all nodes. A node's slow log has the commands of its
// own clients, and the calls of their scripts wherever these run.
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "cluster/wire/message.h"
#include "server/client/clients.h"
#include "server/client/telemetry.h"
#include "server/config/config.h"
#include "server/invoke/remote_subscribers.h"
#include "server/invoke/turn_part.h"
#include "server/peers/member.h"

namespace cartwheel::server {

class Traces final : public TurnPart {
 public:
  // A peer closes its monitors when their lines would take its unsent bytes beyond this. It is a
  // quarter of the backlog at which a peer counts as overloaded, so a monitor never causes that.
  static constexpr size_t kMostUnsentBytes = 16UL << 20;

  // All arguments must outlive this object.
  Traces(const Config& config, const Member& member, const RemoteSubscribers& subscribers,
         Clients& clients, Telemetry& telemetry)
      : config_(config),
        member_(member),
        subscribers_(subscribers),
        clients_(clients),
        telemetry_(telemetry) {}

  // Call these two around an atomic block that this node coordinates for a client of the node
  // `gateway`. The block's calls are not shown if it `runs_again`.
  void BeginBlock(cluster::NodeId gateway);
  void EndBlock(bool runs_again, Now now);

  // The RemoteSubscribers have to get these two inputs first.
  void PeerDown(cluster::NodeId /*peer*/, Now /*now*/) override { FollowSubscribers(); }
  void On(cluster::NodeId /*from*/, const cluster::TellSubscribers& /*told*/, Now /*now*/) {
    FollowSubscribers();
  }

  void On(cluster::NodeId from, const cluster::Monitored& message, Now now);
  void On(cluster::NodeId from, const cluster::SlowCall& message, Now now);
  void EndTurn(bool /*has_own_replies*/, Now /*now*/) override { relayed_in_turn_ = 0; }

 private:
  void FollowSubscribers();
  void Relay(std::string_view line);

  const Config& config_;
  const Member& member_;
  const RemoteSubscribers& subscribers_;
  Clients& clients_;
  Monitors& monitors_ = clients_.monitors();
  Telemetry& telemetry_;
  std::vector<cluster::NodeId> monitoring_peers_;
  size_t relayed_in_turn_ = 0;  // bytes
  // The peer that logs the running block's slow calls, or kNoNode if this node does.
  cluster::NodeId logs_block_ = cluster::kNoNode;
};

}  // namespace cartwheel::server
