#include "server/features/oversight/readiness.h"

#include <algorithm>

#include "server/features/search/search.h"
#include "server/peers/membership_driver.h"
#include "server/peers/node_driver.h"
#include "server/stats/report_talk.h"

namespace cartwheel::server {

Readiness::Readiness(const Member& member, const AccessControl& access, const Lifecycle& lifecycle,
                     const Upkeep& upkeep, const Search& search, Now now)
    : member_(member),
      access_(access),
      lifecycle_(lifecycle),
      upkeep_(upkeep),
      search_(search),
      patient_until_us_(now.monotonic_us + kPatienceUs),
      is_new_(!member.is_formed()),
      why_behind_(member.has_peers() ? "the node has just started" : "") {}

std::string_view Readiness::WhyNot() const {
  if (lifecycle_.is_stopping()) return "the node is stopping";
  if (lifecycle_.is_loading()) return "the node imports a file";
  if (search_.is_starting()) return "the node builds its indexes";
  if (!member_.has_peers()) return "";
  // A full disk still serves reads and deletions, and all disks of a cluster fill up together.
  if (!upkeep_.commit_error().empty() && !member_.node().is_full())
    return "the data directory has failed";
  if (!member_.is_formed()) {
    return member_.driver()->membership().agreed().is_taken_out()
               ? "the node was taken out of its cluster"
               : "the node is in no cluster";
  }
  if (member_.keeps_out()) return "another process is this node";
  const cluster::Levels levels = member_.default_levels().Over(member_.node().ring().copies());
  if (member_.CountAnswering() < std::max(levels.r, levels.w)) return "too few nodes answer";
  return access_.knows_users() ? why_behind_
                               : "the node does not have the users of its cluster yet";
}

void Readiness::Inspect(Now now) {
  if (!why_behind_.empty()) why_behind_ = WhyBehind(now);
  if (to_tell_.empty()) return;
  cluster::Node& node = member_.node();
  const auto hints = node.hints().waiting();
  std::erase_if(to_tell_, [&](cluster::NodeId peer) {
    if (!member_.links().contains(peer)) return true;
    return node.peers().IsHealthy(peer) && !hints.contains(peer) &&
           member_.Tell(peer, EncodeTalk(NothingOwed{}));
  });
}

std::string_view Readiness::WhyBehind(Now now) const {
  if (!member_.is_formed() || member_.awaits_peers()) return "the node has just started";
  cluster::Node& node = member_.node();
  if (node.repair().RebuildingPartitions() > 0) return "the node's partitions are being filled";
  // Members that restart during a long move do not wait for it, as all of them may have restarted.
  if (is_new_ && member_.driver()->membership().moves().is_moving())
    return "the node gets its share";
  for (const cluster::Member& each : node.ring().members()) {
    if (each.node == node.self() || each.gone || owe_nothing_.contains(each.node)) continue;
    if (!node.ring().IsNear(each.node)) continue;
    if (node.peers().IsHealthy(each.node)) return "the node gets the writes that it has missed";
    if (now.monotonic_us < patient_until_us_) return "the node does not reach all members yet";
  }
  return "";
}

}  // namespace cartwheel::server
