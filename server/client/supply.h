// What a key has for the clients that wait for it, and how many of them that is enough for.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/record/collection.h"

namespace cartwheel::server {

// What a blocked client waits for in one key.
struct Wanted {
  cluster::Type type = cluster::Type::kList;
  std::string of_stream{};  // AwaitedEntries, encoded

  // A reader of a group is also woken when its stream or group is gone, and then gets an error.
  bool is_of_group() const;
  // Whether time alone can end the wait, as a pending entry becomes idle.
  bool claims() const;
};

class Supply {
 public:
  // `items` outlives it; nullptr if the key is absent or a string.
  Supply(cluster::Collection* items, int64_t now_ms);

  // Returns whether a client that wants this should run its command. It then uses up an item, or an
  // entry of its group.
  bool Take(const Wanted& wanted);
  // Whether Take says no to all but the readers of groups.
  bool is_used_up() const { return left_ == 0; }
  // Returns how soon a pending entry is idle enough for a client that Take has refused, or nullopt
  // if there is no such entry.
  std::optional<int64_t> grows_in_ms() const { return grows_in_ms_; }

 private:
  bool TakeIdle(std::string_view group, int64_t least_idle_ms);

  cluster::Collection* items_;
  int64_t now_ms_;
  uint64_t left_;
  std::map<std::string, uint64_t, std::less<>> left_by_group_;
  // The longest idle time in each group; nullopt if the group has nothing more to claim.
  std::map<std::string, std::optional<int64_t>, std::less<>> idle_ms_by_group_;
  std::optional<int64_t> grows_in_ms_;
};

}  // namespace cartwheel::server
