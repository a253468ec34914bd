#include "server/features/oversight/member_watch.h"

#include <algorithm>

#include "server/peers/membership_driver.h"
#include "server/peers/node_driver.h"

namespace cartwheel::server {

MemberWatch::Seen MemberWatch::Of(cluster::NodeId node) const {
  const auto found = seen_.find(node);
  return found == seen_.end() ? Seen{} : found->second;
}

void MemberWatch::Inspect(Now now) {
  if (!member_.has_peers() || !member_.is_formed()) return;
  const cluster::Node& node = member_.node();
  const auto members = node.ring().members();
  for (const cluster::Member& each : members) {
    const auto [place, is_first_look] = seen_.try_emplace(each.node);
    Seen& seen = place->second;
    if (each.node == node.self() || node.peers().IsHealthy(each.node)) {
      seen.down_since_ms.reset();
    } else if (!seen.down_since_ms) {
      seen.down_since_ms = now.unix_ms();
    }
    if (member_.driver() == nullptr) continue;
    if (is_first_look)
      seen.is_new = std::ranges::count(member_.options().owners.nodes, each.node) == 0;
    if (seen.is_new && each.weight > 0)
      seen.is_new = member_.driver()->membership().moves().is_moving();
  }
  std::erase_if(seen_, [members](const auto& it) {
    return !std::ranges::binary_search(members, it.first, {}, &cluster::Member::node);
  });
}

}  // namespace cartwheel::server
