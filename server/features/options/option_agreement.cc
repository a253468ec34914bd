#include "server/features/options/option_agreement.h"

#include <algorithm>
#include <utility>

#include "server/config/config_table.h"

namespace cartwheel::server {
namespace {

// With another value at one node, an answer or a promise depends on the node that a client reaches.
// Limits such as maxmemory follow the machine, and may differ.
constexpr std::string_view kOptionsThatAgree[] = {"appendfsync",
                                                  "appendonly",
                                                  "backup",
                                                  "backup-full-interval",
                                                  "backup-keep",
                                                  "bf-error-rate",
                                                  "bf-expansion-factor",
                                                  "bf-initial-size",
                                                  "cluster-allow-reads-when-down",
                                                  "cluster-auto-commit",
                                                  "cluster-redirect",
                                                  "databases",
                                                  "dyn-deadline",
                                                  "dyn-decide-locally",
                                                  "dyn-lone-reads",
                                                  "dyn-n",
                                                  "dyn-one-coordinator",
                                                  "dyn-r",
                                                  "dyn-read-only",
                                                  "dyn-rpc-timeout",
                                                  "dyn-undecided",
                                                  "dyn-w",
                                                  "dyn-write-in-home",
                                                  "hash-max-listpack-entries",
                                                  "hash-max-listpack-value",
                                                  "hll-sparse-max-bytes",
                                                  "json.dialect",
                                                  "json.max-document-size",
                                                  "json.max-path-limit",
                                                  "lfu-decay-time",
                                                  "lfu-log-factor",
                                                  "list-max-listpack-size",
                                                  "lua-time-limit",
                                                  "maxmemory-policy",
                                                  "min-replicas-to-write",
                                                  "notify-keyspace-events",
                                                  "proto-max-bulk-len",
                                                  "rdb-format",
                                                  "sentinel-master-names",
                                                  "set-max-intset-entries",
                                                  "stream-node-max-bytes",
                                                  "stream-node-max-entries",
                                                  "tls-cluster",
                                                  "zset-max-listpack-entries",
                                                  "zset-max-listpack-value"};

}  // namespace

ToldOptions OptionAgreement::Own() const {
  ToldOptions own;
  for (const std::string_view name : kOptionsThatAgree)
    own.values.emplace_back(name, FormatField(FindOption(name)->field, config_));
  return own;
}

void OptionAgreement::PeerDown(cluster::NodeId peer, Now /*now*/) {
  theirs_.erase(peer);
  space_.SetPeerHasLfu(HasPeerWithLfu());
}

void OptionAgreement::On(cluster::NodeId peer, const ToldOptions& told) {
  theirs_[peer] = told.values;
  space_.SetPeerHasLfu(HasPeerWithLfu());
}

void OptionAgreement::TellIfChanged() {
  if (member_.links().empty()) return void(told_ = {});
  if (const ToldOptions before = std::exchange(told_, Own()); before == told_) return;
  const std::string talk = EncodeTalk(told_);
  for (const auto& [peer, since_ms] : member_.links()) member_.Tell(peer, talk);
}

std::vector<OptionAgreement::Difference> OptionAgreement::Differences() const {
  std::vector<Difference> differences;
  if (theirs_.empty()) return differences;
  const OptionValues ours = Own().values;
  if (std::ranges::all_of(theirs_, [&ours](const auto& peer) { return peer.second == ours; }))
    return differences;
  for (const auto& [name, own] : ours) {
    Difference difference{name, {{member_.options().self, own}}};
    bool differs = false;
    for (const auto& [peer, values] : theirs_) {
      const auto found = std::ranges::find(values, name, &OptionValues::value_type::first);
      if (found == values.end()) continue;  // the peer runs another release
      difference.values[peer] = found->second;
      differs = differs || found->second != own;
    }
    if (differs) differences.push_back(std::move(difference));
  }
  return differences;
}

bool OptionAgreement::HasPeerWithLfu() const {
  const auto is_lfu = [](const OptionValues::value_type& option) {
    return option.first == "maxmemory-policy" && option.second.ends_with("-lfu");
  };
  return std::ranges::any_of(
      theirs_, [&](const auto& peer) { return std::ranges::any_of(peer.second, is_lfu); });
}

}  // namespace cartwheel::server
