#include "cluster/members/address_spreader.h"

#include <algorithm>

#include "storage/mutation.h"

namespace cartwheel::cluster {

void AddressSpreader::FoundMember(NodeId node, const NodeAddress& at) {
  if (!agreed_.is_member() || node == context_.options.self || at.host.empty()) return;
  const TopologyMember* const member = FindMember(agreed_.known().topology, node);
  if (member == nullptr || !places_.Note(node, at)) return;
  found_.push_back(node);
  if (at == member->address) return;
  for (const NodeId to : roster_.Linked()) {
    if (to != node) TellPlace(to, *member, at);
  }
}

void AddressSpreader::HeardOf(NodeId node, const NodeAddress& at) {
  if (places_.Note(node, at)) found_.push_back(node);
}

void AddressSpreader::TellPlaces(NodeId to) {
  if (!agreed_.is_member()) return;
  for (const TopologyMember& member : agreed_.known().topology.members) {
    const auto places = places_.Of(member.node);
    if (member.node == to || places.empty() || places.front() == member.address) continue;
    TellPlace(to, member, places.front());
  }
}

// The place travels as a JoinRequest whose boot nonce is 0. Such a request does not ask to join: it
// says that the member `node` was found at the address `asked`.
void AddressSpreader::TellPlace(NodeId to, const TopologyMember& member, const NodeAddress& at) {
  context_.Add(
      MembershipContext::PassOn{.to = to,
                                .request = {.nonce = 0,
                                            .node = member.node,
                                            .boot_nonce = 0,
                                            .cluster_id = agreed_.known().topology.cluster_id,
                                            .asked = at,
                                            .address = member.address,
                                            .zone = member.zone,
                                            .weight = std::max(member.weight, 1U),
                                            .record = {}}});
}

void AddressSpreader::ForgetFormerMembers() {
  if (agreed_.has_record()) places_.KeepMembers(agreed_.known().topology);
}

std::vector<NodeAddress> AddressSpreader::PlacesOf(NodeId node) const {
  const auto found = places_.Of(node);
  std::vector<NodeAddress> places(found.begin(), found.end());
  if (IsPlanted(Mutation::kDialsRecordOnly)) places.clear();
  const TopologyMember* const member =
      agreed_.has_record() ? FindMember(agreed_.known().topology, node) : nullptr;
  const bool is_listed =
      member == nullptr || std::ranges::find(places, member->address) != places.end();
  if (!is_listed) places.push_back(member->address);
  return places;
}

}  // namespace cartwheel::cluster
