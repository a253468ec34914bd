#include "cluster/members/asked_addresses.h"

#include <algorithm>

namespace cartwheel::cluster {

AskedAddresses::AskedAddresses(MembershipContext& context) : context_(context) {
  Keep(context_.options.seeds);
}

AskedAddresses::Target* AskedAddresses::Find(const NodeAddress& address) {
  const auto found = targets_.find(address);
  return found == targets_.end() ? nullptr : &found->second;
}

const AskedAddresses::Target* AskedAddresses::Find(const NodeAddress& address) const {
  const auto found = targets_.find(address);
  return found == targets_.end() ? nullptr : &found->second;
}

void AskedAddresses::Keep(const std::vector<NodeAddress>& wanted) {
  for (const NodeAddress& address : wanted) targets_.try_emplace(address);
  std::erase_if(targets_, [&wanted](const auto& target) {
    return std::ranges::find(wanted, target.first) == wanted.end();
  });
}

void AskedAddresses::TellRefusal(const NodeAddress& at, const std::string& reason) {
  if (targets_.at(at).IsNews(reason))
    context_.Say("the node at " + Text(at) + " does not let this one in: " + reason, true);
}

void AskedAddresses::Meet(const NodeAddress& address) {
  if (WasMet(address)) return;
  met_.push_back(address);
  AskAt(address, 0);
  context_.Say("asks the node at " + Text(address) + " for its cluster");
}

bool AskedAddresses::WasMet(const NodeAddress& address) const {
  return std::ranges::count(met_, address) > 0;
}

bool AskedAddresses::WasGiven(const NodeAddress& address) const {
  return WasMet(address) || std::ranges::count(context_.options.seeds, address) > 0;
}

std::vector<NodeAddress> AskedAddresses::Unanswered() const {
  std::vector<NodeAddress> unanswered;
  for (const NodeAddress& seed : context_.options.seeds) {
    const auto target = targets_.find(seed);
    const bool answers = target == targets_.end() || target->second.found != Found::kNothing;
    if (!answers) unanswered.push_back(seed);
  }
  return unanswered;
}

}  // namespace cartwheel::cluster
