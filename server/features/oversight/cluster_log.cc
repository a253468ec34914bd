#include "server/features/oversight/cluster_log.h"

#include <string>
#include <utility>

#include <fmt/format.h>

#include "cluster/base/node_name.h"
#include "server/peers/membership_driver.h"
#include "server/peers/node_driver.h"
#include "server/text/info_text.h"
#include "server/text/log.h"

namespace cartwheel::server {
namespace {

std::string NameInLog(const Member& member, cluster::NodeId node) {
  return "node " + cluster::Text(node) + " (" + member.AddressOf(node) + ")";
}

}  // namespace

void ClusterLog::Inspect(Now now) {
  if (now.monotonic_us < next_us_ || !member_.has_peers() || !member_.is_formed() ||
      member_.awaits_peers())
    return;
  next_us_ = now.monotonic_us + cluster::kSecondUs;
  LogCoordinator();
  LogGivenUp();
  LogCutOff(now);
}

void ClusterLog::LogCutOff(Now now) {
  const std::vector<cluster::TeamId> before =
      std::exchange(cut_off_, member_.node().ways().CutOffTeams(now.monotonic_us));
  for (const cluster::TeamId& team : cut_off_) {
    if (std::ranges::binary_search(before, team)) continue;
    std::string owners;
    for (const cluster::NodeId owner : team)
      owners += (owners.empty() ? "" : ", ") + NameInLog(member_, owner);
    LogWarning(
        fmt::format("this node reaches no majority of the owners {}: on their keys, commands are "
                    "sloppy or refused",
                    owners));
  }
  if (cut_off_.empty() && !before.empty())
    LogNotice("this node reaches a majority of every key's owners again");
}

// Each node logs it, and only the coordinator's own line is an event.
void ClusterLog::LogCoordinator() {
  const cluster::Node& node = member_.node();
  const std::string_view where = node.ring().has_regions() ? " in its region" : "";
  if (node.ring().teams().all().size() == 1) {
    const cluster::NodeId chosen = node.routing().CoordinatorOf({});
    if (std::exchange(coordinator_, chosen) == chosen || node.ring().members().size() == 1) return;
    const std::string line = fmt::format(" is the coordinator of all keys{}", where);
    return chosen == node.self() ? LogNotice("this node" + line)
                                 : LogProgress(NameInLog(member_, chosen) + line);
  }
  if (member_.driver() != nullptr && member_.driver()->membership().moves().is_moving()) return;
  coordinator_ = cluster::kNoNode;
  const size_t count = node.routing().CountCoordinated();
  if (std::exchange(coordinated_, count) != count)
    LogNotice(fmt::format("this node is the coordinator of {} partitions{}", count, where));
}

void ClusterLog::LogGivenUp() {
  const cluster::Node& node = member_.node();
  const cluster::Absences& absences = node.repair().absences();
  std::erase_if(given_up_, [&](cluster::NodeId each) { return !absences.IsGivenUp(each); });
  for (const cluster::Member& each : node.ring().members()) {
    if (!absences.IsGivenUp(each.node) || !given_up_.insert(each.node).second) continue;
    LogWarning(fmt::format(
        "this node goes on without {}: it has no more room for hints and tombstones "
        "(cluster-absence-budget is {}). That node catches up by itself when it is back",
        NameInLog(member_, each.node), FormatBytes(absences.budget_bytes())));
  }
  const uint64_t count = node.statistics().partitions_left_behind;
  const bool is_left_behind = std::exchange(left_behind_, count) != count;
  if (!std::exchange(was_left_behind_, is_left_behind) && is_left_behind)
    LogNotice("the other owners have gone on without this node, so it rebuilds its partitions");
}

}  // namespace cartwheel::server
