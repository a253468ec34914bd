#include "server/watch/member_facts.h"

#include <map>

#include "cluster/base/node_name.h"
#include "server/features/oversight/oversight.h"
#include "server/peers/member.h"
#include "server/peers/membership_driver.h"
#include "server/peers/node_driver.h"
#include "server/table/parts.h"

namespace cartwheel::server {
namespace {

std::string_view ChangeOfMember(const Parts& parts, cluster::NodeId id) {
  if (parts.member.driver() == nullptr) return "";
  const auto* const member = FindMember(*parts.member.driver()->membership().topology(), id);
  if (member == nullptr || member->gone) return "gone";
  if (member->weight == 0) return member->planned_weight ? "waits" : "leaves";
  return parts.oversight.members.Of(id).is_new ? "joins" : "";
}

}  // namespace

std::vector<MemberFacts> FactsOfMembers(const Parts& parts) {
  if (!parts.member.has_peers() || !parts.member.is_formed()) return {};
  cluster::Node& node = parts.member.node();
  const auto& listed = parts.member.options().listed;
  auto hints = node.hints().waiting();
  std::map<cluster::NodeId, uint64_t> partitions;
  for (cluster::Partition i = 0; i < cluster::kPartitions; ++i) {
    for (const cluster::NodeId owner : node.ring().OwnersEverywhereOf(i)) ++partitions[owner];
  }
  std::vector<MemberFacts> all;
  for (const cluster::Member& member : node.ring().members()) {
    const cluster::NodeId id = member.node;
    const auto at = listed.find(id);
    all.push_back(
        {.id = cluster::Text(id),
         .address = at == listed.end()
                        ? ""
                        : Text(cluster::NodeAddress{at->second.host,
                                                    static_cast<uint16_t>(at->second.port)}),
         .zone = member.zone,
         .region = node.ring().has_regions() ? member.region : "",
         .is_self = id == node.self(),
         .is_up = id == node.self() || node.peers().IsHealthy(id),
         .partitions = partitions[id],
         .hints = hints[id].hints,
         .name = parts.member.AddressOf(id),
         .change = ChangeOfMember(parts, id),
         .is_coordinator = node.routing().IsOneTeam() && node.routing().CoordinatorOf({}) == id,
         .down_since_ms = parts.oversight.members.Of(id).down_since_ms,
         .is_given_up = node.repair().absences().IsGivenUp(id)});
    const auto* const news = parts.member.driver() == nullptr
                                 ? nullptr
                                 : parts.member.driver()->membership().roster().NewsOf(id);
    if (news == nullptr) continue;
    all.back().keys = news->keys;
    all.back().bytes = news->bytes;
  }
  return all;
}

}  // namespace cartwheel::server
