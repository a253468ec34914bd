#include "server/features/transfer/source_map.h"

#include <algorithm>
#include <utility>

#include "server/text/text.h"

namespace cartwheel::server {
namespace {

SourceAddress AddressOfGuide(const SourceOptions& options) {
  SourceAddress address = options.address;
  if (!options.sentinel_auth.empty()) address.auth = options.sentinel_auth;
  return address;
}

Primary PrimaryOfAllSlots(SourceAddress address) {
  return {.id = "", .address = std::move(address), .slots = SlotSet().set()};
}

}  // namespace

SourceMap::SourceMap(Dialer& dialer, SourceOptions options)
    : options_(std::move(options)), guide_(dialer, AddressOfGuide(options_)) {
  guide_.TryWithoutPasswordToo();
  if (!options_.address.is_self()) return;
  kind_ = Kind::kSingle;
  primaries_ = {PrimaryOfAllSlots(options_.address)};
}

bool SourceMap::Work(int64_t now_us) {
  constexpr int64_t kAskEveryUs = 250'000;
  if (!error_.empty() || (!primaries_.empty() && !has_failover())) return false;
  const auto answers = guide_.Take(now_us);
  if (!answers) {
    if (guide_.is_asking() || now_us < ask_at_us_) return false;
    kind_ == Kind::kCluster ? guide_.Ask({"CLUSTER", "NODES"}) : guide_.Ask({"INFO"});
    return false;
  }
  const std::string why = !*answers                 ? answers->error()
                          : kind_ == Kind::kCluster ? OnNodes((**answers)[0].text)
                                                    : OnInfo((**answers)[0].text);
  if (primaries_.empty()) {
    error_ = why;
    return why.empty() && Work(now_us);
  }
  ask_at_us_ = now_us + kAskEveryUs;
  if (!why.empty() && !nodes_.empty()) guide_.MoveTo(nodes_[next_node_++ % nodes_.size()]);
  return why.empty();
}

std::string SourceMap::OnInfo(std::string_view text) {
  using Cluster = SourceOptions::Cluster;
  const SourceInfo info = ParseSourceInfo(text);
  if (options_.cluster == Cluster::kWhole && !info.is_in_cluster)
    return "the source is no Redis Cluster; leave out CLUSTER";
  if (info.is_sentinel || kind_ == Kind::kSentinel) return OnSentinel(info);
  if (!options_.primary_name.empty()) return "the source is no Sentinel; leave out MASTER";
  kind_ = !info.is_in_cluster || info.is_cartwheel ? Kind::kSingle
          : options_.cluster == Cluster::kOneNode  ? Kind::kOneOfCluster
                                                   : Kind::kCluster;
  if (kind_ != Kind::kCluster) primaries_ = {PrimaryOfAllSlots(options_.address)};
  return "";
}

std::string SourceMap::OnSentinel(const SourceInfo& info) {
  kind_ = Kind::kSentinel;
  std::string& name = options_.primary_name;
  if (name.empty() && info.primaries.size() == 1) name = info.primaries.begin()->first;
  const auto found = info.primaries.find(name);
  if (found == info.primaries.end()) {
    std::string names;
    for (const auto& [each, endpoint] : info.primaries) names += ' ' + Quoted(each);
    return names.empty() ? "the source is a Sentinel that watches no primary"
                         : "the source is a Sentinel; add MASTER and one of its names:" + names;
  }
  const auto address = WithEndpoint(options_.address, found->second);
  if (!address) return "the Sentinel's address of its primary is " + Quoted(found->second);
  primaries_ = {PrimaryOfAllSlots(*address)};
  return "";
}

std::string SourceMap::OnNodes(std::string_view text) {
  ListedNodes nodes = ParseClusterNodes(text, guide_.address());
  const auto has_slots = [](const Primary& primary) { return primary.slots.any(); };
  if (std::ranges::none_of(nodes.primaries, has_slots))
    return "no primary of the source's cluster has a slot";
  primaries_ = std::move(nodes.primaries);
  nodes_ = std::move(nodes.all);
  return "";
}

const Primary& SourceMap::PrimaryOf(std::string_view key) const {
  if (primaries_.size() == 1) return primaries_[0];
  const cluster::Slot slot = cluster::RedisSlotOf(key);
  const auto found =
      std::ranges::find_if(primaries_, [slot](const Primary& each) { return each.slots[slot]; });
  return found == primaries_.end() ? primaries_[0] : *found;
}

}  // namespace cartwheel::server
