// What an operation has done to a key, as keyspace notifications name it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/record/value.h"
#include "server/config/event_classes.h"

namespace cartwheel::server {

struct Event {
  EventClass of;
  std::string_view name;  // a literal

  bool operator==(const Event&) const = default;
};

// The events that more than one operation has.
inline constexpr Event kDelEvent{kGenericEvents, "del"};
inline constexpr Event kExpireEvent{kGenericEvents, "expire"};
inline constexpr Event kPersistEvent{kGenericEvents, "persist"};
inline constexpr Event kRenameFromEvent{kGenericEvents, "rename_from"};
inline constexpr Event kMoveFromEvent{kGenericEvents, "move_from"};
inline constexpr Event kSetEvent{kStringEvents, "set"};
inline constexpr Event kSetBitEvent{kStringEvents, "setbit"};
inline constexpr Event kPfAddEvent{kStringEvents, "pfadd"};
inline constexpr Event kZAddEvent{kSortedSetEvents, "zadd"};
inline constexpr Event kHSetEvent{kHashEvents, "hset"};
inline constexpr Event kHDelEvent{kHashEvents, "hdel"};
inline constexpr Event kHExpiredEvent{kHashEvents, "hexpired"};

// An event of one of the operation's keys.
struct OpEvent {
  Event event;
  size_t key;
};

// An event that has yet to be published.
struct Notice {
  Event event;
  cluster::Database database;
  std::string key;
  bool is_of_all_owners = false;  // each of them has this notice, and one publishes it
};
using Notices = std::vector<Notice>;

}  // namespace cartwheel::server
