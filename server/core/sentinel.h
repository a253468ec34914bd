// What clients that are configured for Redis Sentinel are told. Each node is a sentinel too.
//
// Any node takes any request, so the primary is only the best node to ask: the coordinator of all
// keys or, where there is none, one healthy node that all nodes choose alike.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "server/client/clients.h"
#include "server/config/config.h"
#include "server/peers/member.h"

namespace cartwheel::server {

class Sentinel {
 public:
  // All arguments outlive it.
  Sentinel(const Config& config, const Member& member, Clients& clients)
      : config_(config), member_(member), clients_(clients) {}

  // Returns the nodes with the addresses at which this client reaches them, the primary first.
  std::vector<ClusterMap::Node> NodesFor(const Session& session) const;
  // Every name stands for the same cluster. These are the ones of sentinel-master-names.
  std::vector<std::string> names() const;
  // A client waits for +switch-master with the name for which it has asked.
  void NoteName(std::string_view name);

  // Publishes +switch-master if another node has become the primary. Call ten times a second.
  void Inspect();

 private:
  cluster::NodeId PrimaryNow() const;

  const Config& config_;
  const Member& member_;
  Clients& clients_;
  std::set<std::string, std::less<>> asked_names_;
  cluster::NodeId primary_ = cluster::kNoNode;
};

}  // namespace cartwheel::server
