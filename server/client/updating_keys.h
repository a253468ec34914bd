// The keys that one client's calls in a cluster are going to change. The client's later commands on
// such a key wait, unless the key's coordinator keeps their order.
//
// A key is known by its hash, without the database: MOVE and COPY change keys in other ones.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <functional>
#include <string_view>

#include "cluster/base/node_id.h"
#include "cluster/base/stored_name.h"

namespace cartwheel::server {

class UpdatingKeys {
 public:
  // Stands among the hashes while a script is under way, which may use any key.
  static constexpr uint64_t kKeysOfScript = 0;
  static uint64_t HashOf(std::string_view key) {
    return std::hash<std::string_view>()(cluster::ClientNameOf(key));
  }

  struct Updates {
    uint32_t calls = 0;
    // The node that keeps the order of the key's calls, or kNoNode if further ones have to wait.
    // It is this node if they have all run here.
    cluster::NodeId ordered_at = cluster::kNoNode;
    // These two hold of any call since the key last had none.
    bool has_decision = false;
    bool has_follower = false;
  };

  Updates& Add(uint64_t hash) {
    Updates& updates = keys_[hash];
    ++updates.calls;
    return updates;
  }
  void Remove(uint64_t hash) {
    const auto found = keys_.find(hash);
    if (--found->second.calls == 0) keys_.erase(found);
  }
  void NoteFollower(uint64_t hash) {
    if (const auto found = keys_.find(hash); found != keys_.end())
      found->second.has_follower = true;
  }
  // Returns nullptr if no call updates the key.
  const Updates* Find(uint64_t hash) const {
    const auto found = keys_.find(hash);
    return found == keys_.end() ? nullptr : &found->second;
  }
  bool Has(uint64_t hash) const { return keys_.contains(hash); }
  bool empty() const { return keys_.empty(); }

 private:
  boost::unordered_flat_map<uint64_t, Updates> keys_;
};

}  // namespace cartwheel::server
