// One value for each of the other members, in the order of their ids.
#pragma once

#include <algorithm>
#include <boost/container/flat_map.hpp>
#include <span>

#include "cluster/base/node_id.h"

namespace cartwheel::cluster {

template <typename Value>
class PeerTable {
 public:
  // A new peer gets a default value, and the value of a former peer is dropped. The pointers that
  // Find has returned become invalid.
  void SetPeers(std::span<const NodeId> peers) {
    for (auto at = values_.begin(); at != values_.end();)
      at = std::ranges::find(peers, at->first) == peers.end() ? values_.erase(at) : at + 1;
    for (const NodeId peer : peers) values_.try_emplace(peer);
  }

  // Returns nullptr if the node is no peer.
  Value* Find(NodeId node) { return FindIn(values_, node); }
  const Value* Find(NodeId node) const { return FindIn(values_, node); }

  size_t size() const { return values_.size(); }
  auto begin() { return values_.begin(); }
  auto end() { return values_.end(); }
  auto begin() const { return values_.begin(); }
  auto end() const { return values_.end(); }

 private:
  // Every request looks up its owners several times. Among few peers a linear scan is faster than a
  // binary search.
  static auto* FindIn(auto& values, NodeId node) {
    constexpr size_t kFew = 8;
    auto at = values.size() <= kFew ? values.begin() : values.lower_bound(node);
    while (at != values.end() && at->first < node) ++at;
    return at != values.end() && at->first == node ? &at->second : nullptr;
  }

  boost::container::flat_map<NodeId, Value> values_;
};

}  // namespace cartwheel::cluster
