// Says whether clients should be sent to this node, and a rolling restart may stop the next one.
//
// A node that has started is ready once it has caught up: its partitions are complete, and the
// other members have handed over their hints. From then on it is ready while it reaches enough
// nodes for R and W. Keys without an owner do not make it unready: no other node could serve them,
// and a partial outage would become a total one.
#pragma once

#include <cstdint>
#include <set>
#include <string_view>

#include "server/core/upkeep.h"
#include "server/invoke/access_control.h"
#include "server/invoke/lifecycle.h"
#include "server/invoke/turn_part.h"
#include "server/peers/member.h"

namespace cartwheel::server {

class Search;

class Readiness final : public TurnPart {
 public:
  // A node that has started waits so long for a member that it does not reach.
  static constexpr int64_t kPatienceUs = 60'000'000;

  // All arguments must outlive this object.
  Readiness(const Member& member, const AccessControl& access, const Lifecycle& lifecycle,
            const Upkeep& upkeep, const Search& search, Now now);

  // Returns "" if the node is ready. The reason names no address, since anybody may ask.
  std::string_view WhyNot() const;

  void PeerUp(cluster::NodeId peer, Now /*now*/) override { to_tell_.insert(peer); }
  void PeerDown(cluster::NodeId peer, Now /*now*/) override { owe_nothing_.erase(peer); }
  void OwesNothing(cluster::NodeId peer) { owe_nothing_.insert(peer); }
  void Inspect(Now now) override;

 private:
  std::string_view WhyBehind(Now now) const;

  const Member& member_;
  const AccessControl& access_;
  const Lifecycle& lifecycle_;
  const Upkeep& upkeep_;
  const Search& search_;
  const int64_t patient_until_us_;
  const bool is_new_;            // the node was no member when it started
  std::string_view why_behind_;  // stays "" once the node has caught up
  std::set<cluster::NodeId> to_tell_;
  std::set<cluster::NodeId> owe_nothing_;
};

}  // namespace cartwheel::server
