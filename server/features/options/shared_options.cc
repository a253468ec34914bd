#include "server/features/options/shared_options.h"

#include <algorithm>

#include "server/config/config_table.h"
#include "server/peers/node_driver.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

// They decide what a command does, which should not depend on the node that runs it.
constexpr std::string_view kSharedOptions[] = {"bf-error-rate",
                                               "bf-expansion-factor",
                                               "bf-initial-size",
                                               "dyn-decide-locally",
                                               "dyn-r",
                                               "dyn-w",
                                               "dyn-read-only",
                                               "dyn-write-in-home",
                                               "rdb-format",
                                               "sentinel-master-names",
                                               "hash-max-listpack-entries",
                                               "hash-max-listpack-value",
                                               "hll-sparse-max-bytes",
                                               "json.dialect",
                                               "json.max-document-size",
                                               "json.max-path-limit",
                                               "lua-time-limit",
                                               "notify-keyspace-events",
                                               "stream-node-max-bytes",
                                               "stream-node-max-entries"};

// Without these a subscriber would miss events, and a node would take writes behind a cutover. The
// others are told only when they are set, so that a restart can bring the value of a node's
// configuration.
constexpr std::string_view kLasting[] = {"dyn-read-only", "notify-keyspace-events"};

}  // namespace

std::span<const std::string_view> NamesOfSharedOptions() {
  return kSharedOptions;
}

SharedOptions::SharedOptions(const Config& config, const Member& member, OptionChanges& changes)
    : config_(config), member_(member), changes_(changes) {
  if (!member.has_peers()) return;
  for (const std::string_view name : kSharedOptions) {
    const bool is_default = IsDefault(FindOption(name)->field, config);
    options_.Put({std::string(name), is_default ? 0U : 1U, member.node().self()});
  }
}

bool SharedOptions::NoteSet(Args names_and_values, Now now) {
  bool has_told = false;
  for (size_t i = 0; i < names_and_values.size(); i += 2) {
    const LatestValue* const option = options_.Find(NameHere(ToLower(names_and_values[i])));
    if (option == nullptr) continue;
    // A fast clock that has stamped one option must not put the other options ahead as well.
    const uint64_t time_ms = std::max(option->time_ms + 1, static_cast<uint64_t>(now.unix_ms()));
    const LatestValue changed{option->name, time_ms, member_.node().self()};
    options_.Put(changed);
    for (const auto& [peer, since_ms] : member_.links()) Tell(peer, changed);
    has_told = true;
  }
  return has_told;
}

void SharedOptions::PeerUp(cluster::NodeId peer, Now /*now*/) {
  for (const std::string_view name : kLasting) {
    if (const LatestValue& option = *options_.Find(name); option.time_ms != 0) Tell(peer, option);
  }
}

void SharedOptions::Tell(cluster::NodeId peer, const LatestValue& option) const {
  const std::string value = FormatField(FindOption(option.name)->field, config_);
  member_.node().peers().SendAnyway(
      peer, cluster::TellOption{option.name, option.time_ms, option.node, value});
}

// A later release may share more options, or know more values.
void SharedOptions::On(cluster::NodeId /*from*/, const cluster::TellOption& told, Now now) {
  const LatestValue option{std::string(told.name), told.time_ms, told.node};
  if (options_.Find(told.name) == nullptr || !options_.IsNews(option)) return;
  const std::string_view name_and_value[] = {told.name, told.value};
  if (changes_.Set(name_and_value, now)) options_.Merge(option);
}

}  // namespace cartwheel::server
