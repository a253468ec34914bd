// What a key has for the clients that wait for it, and how many of them that is enough for.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "cluster/record/collection.h"

namespace cartwheel::server {

// What a blocked client waits for in one key.
struct Wanted {
  cluster::Type type = cluster::Type::kList;
  std::string of_stream{};  // AwaitedEntries, encoded

  // A reader of a group is also woken when its stream or group is gone, and then gets an error.
  bool is_of_group() const;
};

class Supply {
 public:
  // `items` outlives it; nullptr if the key is absent or a string.
  explicit Supply(cluster::Collection* items);

  // Returns whether a client that wants this should run its command. It then uses up an item, or an
  // entry of its group.
  bool Take(const Wanted& wanted);
  // Whether Take says no to all but the readers of groups.
  bool is_used_up() const { return left_ == 0; }

 private:
  cluster::Collection* items_;
  uint64_t left_;
  std::map<std::string, uint64_t, std::less<>> left_by_group_;
};

}  // namespace cartwheel::server
