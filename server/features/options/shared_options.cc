#include "server/features/options/shared_options.h"

#include <algorithm>
#include <utility>

#include "cluster/base/byte_fields.h"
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

// Without these a subscriber would miss events, and a node would take writes behind a cutover. So
// they spread from any configuration that has them.
constexpr std::string_view kSpreading[] = {"dyn-read-only", "notify-keyspace-events"};

constexpr std::string_view kFiledOptionsKey = "filed options";
constexpr uint64_t kTimeOfConfigured = 1;

}  // namespace

std::span<const std::string_view> NamesOfSharedOptions() {
  return kSharedOptions;
}

SharedOptions::SharedOptions(const Config& config, storage::Engine& engine, const Member& member,
                             OptionChanges& changes, Now now)
    : config_(config), engine_(engine), member_(member), changes_(changes) {
  if (!member.has_peers()) return;
  for (const std::string_view name : kSharedOptions) {
    const bool is_default = IsDefault(FindOption(name)->field, config);
    options_.Put({std::string(name), is_default ? 0 : kTimeOfConfigured, member.node().self()});
    configured_.push_back(ValueOf(name));
  }
  filed_ = engine.Get(storage::Keyspace::kMeta, kFiledOptionsKey).value_or("");
  for (cluster::ByteReader in(filed_); in.ok() && !in.empty();) {
    const std::string name(in.Bytes());
    const std::string_view configured = in.Bytes();
    const std::string_view in_use = in.Bytes();  // CONFIG REWRITE may have written this one
    if (in.ok() && options_.Find(name) != nullptr && ValueOf(name) != configured &&
        ValueOf(name) != in_use)
      options_.Put({name, static_cast<uint64_t>(now.unix_ms()), member.node().self()});
  }
}

std::string SharedOptions::ValueOf(std::string_view name) const {
  return FormatField(FindOption(name)->field, config_);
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
  for (const auto& [name, option] : options_.all()) {
    if (option.time_ms > (std::ranges::contains(kSpreading, name) ? 0 : kTimeOfConfigured))
      Tell(peer, option);
  }
}

void SharedOptions::Tell(cluster::NodeId peer, const LatestValue& option) const {
  const std::string value = ValueOf(option.name);
  member_.node().peers().SendAnyway(
      peer, cluster::TellOption{option.name, option.time_ms, option.node, value});
}

// A later release may share more options, or know more values. News are passed on, since their
// origin may not reach all members.
void SharedOptions::On(cluster::NodeId from, const cluster::TellOption& told, Now now) {
  const LatestValue option{std::string(told.name), told.time_ms, told.node};
  if (options_.Find(told.name) == nullptr || !options_.IsNews(option)) return;
  const std::string_view name_and_value[] = {told.name, told.value};
  if (!changes_.Set(name_and_value, now)) return;
  options_.Merge(option);
  for (const auto& [peer, since_ms] : member_.links()) {
    if (peer != from) Tell(peer, option);
  }
}

// ---- what the next start compares its configuration with

std::string SharedOptions::Filed() const {
  std::string bytes;
  cluster::ByteWriter out(bytes);
  for (size_t i = 0; i < configured_.size(); ++i)
    out.Bytes(kSharedOptions[i]).Bytes(configured_[i]).Bytes(ValueOf(kSharedOptions[i]));
  return bytes;
}

void SharedOptions::Inspect(Now /*now*/) {
  if (config_.memory_only()) return;
  if (const std::string before = std::exchange(filed_, Filed()); before != filed_)
    is_stored_ = false;
}

void SharedOptions::BeforeCommit(Now /*now*/) {
  if (!is_stored_) engine_.PutRemains(storage::Keyspace::kMeta, kFiledOptionsKey, filed_);
}

void SharedOptions::AfterCommit(const storage::Error* failure, Now /*now*/) {
  is_stored_ = is_stored_ || failure == nullptr;
}

}  // namespace cartwheel::server
