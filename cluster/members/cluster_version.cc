#include "cluster/members/cluster_version.h"

#include <algorithm>

#include "storage/check.h"

namespace cartwheel::cluster {

void ClusterVersion::SetPeers(std::span<const NodeId> peers) {
  for (const NodeId former : peers_) {
    if (std::ranges::find(peers, former) == peers.end()) newest_.erase(former);
  }
  peers_.assign(peers.begin(), peers.end());
  FindCommon();
}

void ClusterVersion::Learn(NodeId node, Protocol newest) {
  storage::Check(newest >= kOldestProtocol, "a link has a protocol that both ends speak");
  newest_[node] = newest;
  FindCommon();
}

void ClusterVersion::Assume(Protocol common) {
  assumed_ = std::clamp(common, assumed_, kNewestProtocol);
  FindCommon();
}

void ClusterVersion::FindCommon() {
  common_ = kNewestProtocol;
  for (const NodeId peer : peers_) {
    const auto said = newest_.find(peer);
    common_ = std::min(common_, said == newest_.end() ? assumed_ : said->second);
  }
  if (!peers_.empty()) assumed_ = common_;
}

}  // namespace cartwheel::cluster
