#include "server/core/shared_options.h"

#include <algorithm>

#include "server/config/config_table.h"
#include "server/peers/node_driver.h"

namespace cartwheel::server {
namespace {

// They decide what a command does, which should not depend on the node that runs it.
constexpr std::string_view kSharedOptions[] = {
    "dyn-read-only",           "rdb-format",
    "sentinel-master-names",   "hash-max-listpack-entries",
    "hash-max-listpack-value", "hll-sparse-max-bytes",
    "lua-time-limit",          "notify-keyspace-events",
    "stream-node-max-bytes",   "stream-node-max-entries"};

// Without these a subscriber would miss events, and a node would take writes behind a cutover. The
// others are told only when they are set, so that a restart can bring the value of a node's
// configuration.
constexpr std::string_view kLasting[] = {"dyn-read-only", "notify-keyspace-events"};

}  // namespace

SharedOptions::SharedOptions(Config& config, const Member& member, Audience& audience)
    : config_(config), member_(member), audience_(audience) {
  if (!member.has_peers()) return;
  for (const std::string_view name : kSharedOptions)
    versions_[name] = {IsDefault(FindOption(name)->field, config) ? 0 : 1, member.node().self()};
}

void SharedOptions::NoteSet(std::string_view name, Session& session, Now now) {
  const auto found = versions_.find(NameHere(name));
  if (found == versions_.end()) return;
  Version& version = found->second;
  version = {std::max(version.first + 1, static_cast<uint64_t>(now.unix_ms())),
             member_.node().self()};
  for (const auto& [peer, since_ms] : member_.links()) Tell(peer, found->first, version);
  audience_.AwaitPeers(session, now);
}

void SharedOptions::PeerUp(cluster::NodeId peer) const {
  for (const std::string_view name : kLasting) {
    if (const Version version = versions_.at(name); version.first != 0) Tell(peer, name, version);
  }
}

void SharedOptions::Tell(cluster::NodeId peer, std::string_view name, Version version) const {
  cluster::Peers& peers = member_.node().peers();
  if (!peers.Takes(peer, cluster::kTakesKeyNews)) return;
  const std::string value = FormatField(FindOption(name)->field, config_);
  peers.SendAnyway(peer, cluster::TellOption{name, version.first, version.second, value});
}

// A later release may share more options, or know more values.
void SharedOptions::On(const cluster::TellOption& told) {
  const auto found = versions_.find(told.name);
  const Version version{told.time_ms, told.node};
  if (found == versions_.end() || version <= found->second) return;
  if (ParseField(FindOption(told.name)->field, told.value, config_)) found->second = version;
}

}  // namespace cartwheel::server
