#include "server/core/shared_options.h"

#include <algorithm>

#include "server/config/config_table.h"
#include "server/peers/node_driver.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

// They decide what a command does, which should not depend on the node that runs it.
constexpr std::string_view kSharedOptions[] = {"dyn-decide-locally",
                                               "dyn-r",
                                               "dyn-w",
                                               "dyn-read-only",
                                               "dyn-write-in-home",
                                               "rdb-format",
                                               "sentinel-master-names",
                                               "hash-max-listpack-entries",
                                               "hash-max-listpack-value",
                                               "hll-sparse-max-bytes",
                                               "lua-time-limit",
                                               "notify-keyspace-events",
                                               "stream-node-max-bytes",
                                               "stream-node-max-entries"};

// Without these a subscriber would miss events, and a node would take writes behind a cutover. The
// others are told only when they are set, so that a restart can bring the value of a node's
// configuration.
constexpr std::string_view kLasting[] = {"dyn-read-only", "notify-keyspace-events"};

}  // namespace

SharedOptions::SharedOptions(const Config& config, const Member& member, OptionChanges& changes)
    : config_(config), member_(member), changes_(changes) {
  if (!member.has_peers()) return;
  for (const std::string_view name : kSharedOptions)
    versions_[name] = {IsDefault(FindOption(name)->field, config) ? 0 : 1, member.node().self()};
}

bool SharedOptions::NoteSet(Args names_and_values, Now now) {
  bool has_told = false;
  for (size_t i = 0; i < names_and_values.size(); i += 2) {
    const auto found = versions_.find(NameHere(ToLower(names_and_values[i])));
    if (found == versions_.end()) continue;
    Version& version = found->second;
    version = {std::max(version.first + 1, static_cast<uint64_t>(now.unix_ms())),
               member_.node().self()};
    for (const auto& [peer, since_ms] : member_.links()) Tell(peer, found->first, version);
    has_told = true;
  }
  return has_told;
}

void SharedOptions::PeerUp(cluster::NodeId peer) const {
  for (const std::string_view name : kLasting) {
    if (const Version version = versions_.at(name); version.first != 0) Tell(peer, name, version);
  }
}

void SharedOptions::Tell(cluster::NodeId peer, std::string_view name, Version version) const {
  cluster::Peers& peers = member_.node().peers();
  const std::string value = FormatField(FindOption(name)->field, config_);
  peers.SendAnyway(peer, cluster::TellOption{name, version.first, version.second, value});
}

// A later release may share more options, or know more values.
void SharedOptions::On(const cluster::TellOption& told, Now now) {
  const auto found = versions_.find(told.name);
  const Version version{told.time_ms, told.node};
  if (found == versions_.end() || version <= found->second) return;
  const std::string_view name_and_value[] = {told.name, told.value};
  if (changes_.Set(name_and_value, now)) found->second = version;
}

}  // namespace cartwheel::server
