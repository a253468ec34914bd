// When peers may pass commands to a node, so that a restart gives no client an error or an old
// value. Both ends of that exchange are here.
//
// A node that has just started is not yet linked with the other owners of its keys. So peers choose
// other coordinators until it says Started.
//
// A node that is to stop *drains*. It says Stopping, and its peers choose other coordinators. Each
// peer answers Released once it has the replies to all commands that it passed there. A node that
// leaves its cluster does the same before it is taken out.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "cluster/members/peers.h"

namespace cartwheel::server {

class Availability {
 public:
  // Half of the time after which `docker stop` kills. A command ends within 1.25 s by default.
  static constexpr int64_t kLongestDrainUs = 5'000'000;

  // `peers` outlives it.
  explicit Availability(cluster::Peers& peers) : peers_(peers) {}

  void PeerUp(cluster::NodeId peer);
  void OnMessage(cluster::NodeId from, const cluster::Message& message);

  // --- Of this node

  // Whether it waits for its links.
  void SetStarting(bool is_starting);
  // Whether it owns nothing any more, and is about to be taken out. That can be called off.
  void SetLeaving(bool is_leaving);
  // Does nothing if the drain has begun before.
  void BeginDrain(int64_t now_us);
  // Returns the peers that are still to release this node, without the silent ones.
  std::vector<cluster::NodeId> Awaited() const;
  bool IsOverdue(int64_t now_us) const { return drains_until_us_ && now_us >= *drains_until_us_; }

  // --- Of its peers

  // `owes_replies(node)`: a command that was passed to the node is not answered yet.
  void Release(const auto& owes_replies) {
    std::erase_if(to_release_, [&](cluster::NodeId node) {
      if (owes_replies(node)) return false;
      if (peers_.status().PhaseOf(node) == cluster::PeerPhase::kStops)
        peers_.SendAnyway(node, cluster::Released{});
      return true;
    });
  }

 private:
  bool drains() const { return is_leaving_ || drains_until_us_; }
  void Tell(cluster::NodeId peer);

  cluster::Peers& peers_;
  bool is_starting_ = false;
  bool is_leaving_ = false;
  std::optional<int64_t> drains_until_us_;
  std::set<cluster::NodeId> awaited_;
  std::set<cluster::NodeId> to_release_;
};

}  // namespace cartwheel::server
