#include "server/features/sentinel/sentinel.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "server/peers/node_driver.h"
#include "server/stats/report_talk.h"
#include "server/text/config_text.h"
#include "server/text/text.h"
#include "server/text/version.h"

namespace cartwheel::server {

// ---- what clients are told

size_t Sentinel::quorum() const {
  return member_.has_peers() ? cluster::MajorityOf(member_.node().ring().near().size()) : 1;
}

std::optional<cluster::NodeId> Sentinel::ChoiceOfMajority() const {
  if (!member_.is_formed() || member_.CountAnswering() < quorum()) return std::nullopt;
  return member_.node().routing().CoordinatorOf({});
}

ClusterMap::Node Sentinel::PrimaryFor(const Session& session) const {
  if (!member_.has_peers()) {
    const std::string& own = session.endpoint.local_address;
    int port = static_cast<int>(ParseInteger(own.substr(own.rfind(':') + 1)).value_or(0));
    if (session.is_of_sentinel) port = session.endpoint.tls ? config_.tls_port : config_.port;
    ClusterMap::Node self{.address = {}, .is_self = true, .healthy = true, .slots = {}};
    self.address.host =
        config_.cluster_announce_ip.empty() ? HostOf(own) : config_.cluster_announce_ip;
    self.address.port = config_.cluster_announce_port == 0 ? port : config_.cluster_announce_port;
    return self;
  }
  const cluster::NodeId self = member_.node().self();
  const cluster::NodeId last = primary_ == cluster::kNoNode ? self : primary_;
  const auto choice = ChoiceOfMajority();
  // A cut makes links silent. So a successor need not wait (see Inspect) if the link has closed.
  const bool may_name =
      choice && (choice != self || last == self || !member_.node().peers().health().IsLinked(last));
  ClusterMap::Node node = member_.NodeFor(may_name ? *choice : last, session);
  if (node.address.port == 0) node = member_.NodeFor(self, session);
  node.healthy = may_name;
  return node;
}

std::vector<ClusterMap::Node> Sentinel::OtherSentinelsFor(const Session& session) const {
  std::vector<ClusterMap::Node> nodes;
  if (!member_.has_peers()) return nodes;
  for (const cluster::NodeId member : member_.node().ring().near()) {
    ClusterMap::Node node = member_.NodeFor(member, session);
    const auto told = ports_.find(member);
    if (session.is_of_sentinel) node.address.port = told == ports_.end() ? 0 : told->second;
    if (!node.is_self && node.address.port != 0) nodes.push_back(std::move(node));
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

std::string Sentinel::Info(const Session& session) const {
  const std::vector<std::string> all = names();
  std::string text = fmt::format(
      "# Server\r\nredis_version:{}\r\nredis_mode:sentinel\r\ntcp_port:{}\r\n\r\n"
      "# Sentinel\r\nsentinel_masters:{}\r\nsentinel_tilt:0\r\n",
      kRedisVersion, config_.sentinel_port, all.size());
  const ClusterMap::Node primary = PrimaryFor(session);
  for (size_t i = 0; i < all.size(); ++i) {
    text += fmt::format("master{}:name={},status={},address={}:{},slaves=0,sentinels={}\r\n", i,
                        all[i], primary.healthy ? "ok" : "sdown", primary.address.host,
                        primary.address.port, OtherSentinelsFor(session).size() + 1);
  }
  return text;
}

// ---- peers and failovers

void Sentinel::PeerUp(cluster::NodeId peer, Now /*now*/) {
  ports_.erase(peer);
  if (config_.sentinel_port != 0)
    member_.Tell(peer, EncodeTalk(SentinelPort{static_cast<uint64_t>(config_.sentinel_port)}));
}

// A node that is cut off loses its peers one by one, and for a moment takes itself for the
// successor. So it names itself only when it would have noticed the loss of the others.
void Sentinel::Inspect(Now now) {
  constexpr int64_t kLossShowsWithinUs = 1'000'000;
  if (!member_.has_peers()) return;
  const auto choice = ChoiceOfMajority();
  const bool succeeds = choice == member_.node().self() && primary_ != cluster::kNoNode &&
                        !member_.node().routing().IsHealthy(primary_);
  const int64_t since_us = chosen_since_us_.value_or(now.monotonic_us);
  chosen_since_us_ = succeeds ? std::optional(since_us) : std::nullopt;
  if (!choice || (succeeds && now.monotonic_us < since_us + kLossShowsWithinUs)) return;
  const cluster::NodeId before = std::exchange(primary_, *choice);
  if (before == primary_ || before == cluster::kNoNode) return;
  std::set<std::string, std::less<>> all_names = asked_names_;
  for (std::string& name : names()) all_names.insert(std::move(name));
  for (const auto& [id, session] : clients_.all()) {
    if (!session->subscribed()) continue;
    for (const std::string& name : all_names) TellFailover(*session, name, before);
    clients_.Touch(*session);
  }
}

// Clients reach the nodes at different addresses, so each gets messages of its own. Some clients
// listen to all of these but the last.
void Sentinel::TellFailover(Session& session, const std::string& name,
                            cluster::NodeId before) const {
  const ClusterMap::Node former = member_.NodeFor(before, session);
  const ClientAddress present = PrimaryFor(session).address;
  const std::string from = fmt::format("{} {}", former.address.host, former.address.port);
  const std::string to = fmt::format("{} {}", present.host, present.port);
  if (former.healthy) {
    PubSub::PublishTo(session, "+slave",
                      fmt::format("slave {}:{} {} @ {} {}", former.address.host,
                                  former.address.port, from, name, to));
  } else {
    PubSub::PublishTo(session, "+sdown", fmt::format("master {} {}", name, from));
    PubSub::PublishTo(session, "+odown",
                      fmt::format("master {0} {1} #quorum {2}/{2}", name, from, quorum()));
  }
  PubSub::PublishTo(session, "+switch-master", fmt::format("{} {} {}", name, from, to));
}

}  // namespace cartwheel::server
