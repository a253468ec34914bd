#include "server/core/sentinel.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "server/peers/node_driver.h"
#include "server/text/config_text.h"
#include "server/text/text.h"

namespace cartwheel::server {

cluster::NodeId Sentinel::PrimaryNow() const {
  return member_.is_formed() ? member_.node().routing().CoordinatorOf({}) : member_.node().self();
}

std::vector<ClusterMap::Node> Sentinel::NodesFor(const Session& session) const {
  if (!member_.has_peers()) {
    const std::string& own = session.endpoint.local_address;
    const int port = static_cast<int>(ParseInteger(own.substr(own.rfind(':') + 1)).value_or(0));
    ClusterMap::Node self{.address = {}, .is_self = true, .healthy = true, .slots = {}};
    self.address.host =
        config_.cluster_announce_ip.empty() ? HostOf(own) : config_.cluster_announce_ip;
    self.address.port = config_.cluster_announce_port == 0 ? port : config_.cluster_announce_port;
    return {self};
  }
  std::vector<ClusterMap::Node> nodes = {member_.NodeFor(member_.node().self(), session)};
  const cluster::NodeId primary = PrimaryNow();
  for (const cluster::NodeId member : member_.node().ring().near()) {
    const ClusterMap::Node node = member_.NodeFor(member, session);
    if (!node.is_self && node.address.port != 0)
      nodes.insert(node.id == primary ? nodes.begin() : nodes.end(), node);
  }
  return nodes;
}

std::vector<std::string> Sentinel::names() const {
  return SplitWords(config_.sentinel_master_names).value_or(std::vector<std::string>());
}

void Sentinel::NoteName(std::string_view name) {
  constexpr size_t kMostNames = 16;
  constexpr size_t kLongestName = 256;
  if (asked_names_.size() < kMostNames && name.size() <= kLongestName) asked_names_.emplace(name);
}

// Clients reach the nodes at different addresses, so each gets a message of its own.
void Sentinel::Inspect() {
  if (!member_.has_peers()) return;
  const cluster::NodeId before = std::exchange(primary_, PrimaryNow());
  if (before == primary_ || before == cluster::kNoNode) return;
  std::set<std::string, std::less<>> all_names = asked_names_;
  for (std::string& name : names()) all_names.insert(std::move(name));
  for (const auto& [id, session] : clients_.all()) {
    if (!session->subscribed()) continue;
    const ClientAddress from = member_.NodeFor(before, *session).address;
    const ClientAddress to = NodesFor(*session).front().address;
    for (const std::string& name : all_names) {
      PubSub::PublishTo(
          *session, "+switch-master",
          fmt::format("{} {} {} {} {}", name, from.host, from.port, to.host, to.port));
    }
    clients_.Touch(*session);
  }
}

}  // namespace cartwheel::server
