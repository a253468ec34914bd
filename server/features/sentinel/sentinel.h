// What clients that are configured for Redis Sentinel are told. Each node is a sentinel too: at
// sentinel-port, which does nothing else, and at the port of its clients.
//
// Any node takes any request, so the primary is only the best node to ask: the coordinator of all
// keys or, where there is none, one healthy node that all nodes choose alike. Only a node that
// reaches a majority of its region names one, or it would draw clients away from that majority.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "server/client/clients.h"
#include "server/config/config.h"
#include "server/invoke/turn_part.h"
#include "server/peers/member.h"

namespace cartwheel::server {

class Sentinel final : public TurnPart {
 public:
  // All arguments outlive it.
  Sentinel(const Config& config, const Member& member, Clients& clients)
      : config_(config), member_(member), clients_(clients) {}

  // These two return nodes with the addresses at which the client reaches them. If this node may
  // name no primary, it is the last one that it has named, and not healthy.
  ClusterMap::Node PrimaryFor(const Session& session) const;
  std::vector<ClusterMap::Node> OtherSentinelsFor(const Session& session) const;
  size_t quorum() const;
  // Every name stands for the same cluster. These are the ones of sentinel-master-names.
  std::vector<std::string> names() const;
  // A client waits for +switch-master with the name for which it has asked.
  void NoteName(std::string_view name);
  std::string Info(const Session& session) const;

  void PeerUp(cluster::NodeId peer, Now now) override;
  // ioredis gives up for good if it hears of a new primary while it connects again.
  void PeerDown(cluster::NodeId /*peer*/, Now now) override { Inspect(now); }
  void LearnPort(cluster::NodeId peer, int port) { ports_[peer] = port; }
  // Publishes the events of a failover if another node has become the primary.
  void Inspect(Now now) override;

 private:
  std::optional<cluster::NodeId> ChoiceOfMajority() const;
  void TellFailover(Session& session, const std::string& name, cluster::NodeId before) const;

  const Config& config_;
  const Member& member_;
  Clients& clients_;
  std::set<std::string, std::less<>> asked_names_;
  std::map<cluster::NodeId, int> ports_;  // the sentinel-port of the peers that have one
  cluster::NodeId primary_ = cluster::kNoNode;
  std::optional<int64_t> chosen_since_us_;  // while this node is the choice, and not yet primary_
};

}  // namespace cartwheel::server
