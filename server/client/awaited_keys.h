// The keys that this node coordinates and that clients wait for, each with its queue of clients.
// A node without peers serves them at once, in that order. In a cluster they may be at any node,
// and are told when there is something to take.
//
// As many clients are awake as a key has items, those that have waited longest first. A client that
// is awake takes something, or its gateway says that it waits on or has gone. A client that is
// silent is forgotten, so that it stands in no other client's way. If it still waits, its gateway
// says so again (blocked_client_table.h), and it has its old place.
#pragma once

#include <algorithm>
#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

#include "cluster/base/node_id.h"
#include "cluster/record/value.h"
#include "cluster/wire/client_news.h"
#include "server/client/changed_keys.h"
#include "server/client/key_map.h"
#include "server/client/supply.h"

namespace cartwheel::server {

class AwaitedKeys {
 public:
  // How long a client may be silent. A gateway speaks for one that sleeps every five seconds.
  static constexpr int64_t kAwakeUs = 1'000'000;
  static constexpr int64_t kAsleepUs = 15'000'000;

  struct Client {
    uint64_t since = 0;  // orders the clients: in a cluster the time at which the wait began
    cluster::NodeId gateway = cluster::kNoNode;
    uint64_t wait = 0;
    auto operator<=>(const Client&) const = default;
  };

  // `changed` outlives it, and names the keys for which Wake is due.
  explicit AwaitedKeys(ChangedKeys& changed) : changed_(changed) {}

  // The client waits until Forget.
  void Add(const StoredKey& key, const Client& client, Wanted wanted);
  void Forget(const StoredKey& key, const Client& client);
  // Returns the first client behind `after` that the supply is for, or nullopt if there is none.
  std::optional<Client> Next(const StoredKey& key, Supply& supply, const Client& after) const;
  // Call it after Next or Wake. The key counts as changed when time has made the supply grow.
  void AwaitGrowth(const cluster::KeyRef& ref, const Supply& supply, int64_t now_us);

  size_t key_count() const { return keys_.size(); }
  // Returns how many of the keys have a client that is also woken when its key goes.
  size_t CountKeysOfGroupReaders() const {
    return static_cast<size_t>(std::ranges::count_if(
        keys_, [](const auto& each) { return each.second.group_readers > 0; }));
  }

  // ---- in a cluster

  void Hear(cluster::NodeId gateway, const cluster::AwaitKey& message, int64_t now_us);
  // The node is gone, and with it its clients.
  void Remove(cluster::NodeId gateway);
  // Returns the clients that are to be told of the supply.
  std::vector<Client> Wake(const cluster::KeyRef& ref, Supply& supply, int64_t now_us);

  // ---- time

  // Forgets the silent clients, and reports the keys whose supply has grown.
  void OnTime(int64_t now_us);
  int64_t NextDeadline() const {
    return std::min(due_.empty() ? INT64_MAX : std::get<0>(*due_.begin()),
                    growing_.empty() ? INT64_MAX : growing_.begin()->first);
  }

 private:
  struct Waiting {
    Wanted wanted;
    bool is_awake = false;
    int64_t until_us = 0;
  };

  struct Queue {
    std::map<Client, Waiting> clients;
    size_t group_readers = 0;
    int64_t grows_at_us = INT64_MAX;  // its time in growing_

    bool MayTakeFrom(const Supply& supply) const {
      return !supply.is_used_up() || group_readers > 0;
    }
  };

  void KeepUntil(const StoredKey& key, const Client& client, Waiting& waiting, int64_t until_us);

  ChangedKeys& changed_;
  KeyMap<Queue> keys_;
  std::set<std::tuple<int64_t, Client, StoredKey>> due_;  // of those that were heard of
  std::set<std::pair<int64_t, StoredKey>> growing_;
};

}  // namespace cartwheel::server
