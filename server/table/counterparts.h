// The commands of Redis that do what a DYN.* command does. Whoever has taken one of them from a
// user, or has renamed it, must not be undone by a command that they did not know.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "server/table/command.h"

namespace cartwheel::server {

struct Counterpart {
  std::string_view of;
  std::string_view name;  // it may be a command that is missing here
  uint32_t all_keys = 0;  // KeyFlag: what the command does with keys that it does not name
};

inline constexpr Counterpart kCounterparts[] = {
    {"dyn.backup|cancel", "flushall", kKeyUpdate},
    {"dyn.backup|commit", "flushall", kKeyUpdate},
    {"dyn.backup|list", "lastsave"},
    {"dyn.backup|now", "bgsave"},
    {"dyn.backup|restore", "flushall", kKeyUpdate},
    {"dyn.config|diff", "config|get"},
    {"dyn.config|get", "config|get"},
    {"dyn.config|rewrite", "config|rewrite"},
    {"dyn.config|set", "config|set"},
    {"dyn.del", "del"},
    {"dyn.dump", "dump"},
    {"dyn.export|cutover", "config|set"},
    {"dyn.extend", "restore"},
    {"dyn.get", "get"},
    {"dyn.import|check", "replicaof"},
    {"dyn.import|compare", "replicaof", kKeyAccess},
    {"dyn.import|cutover", "replicaof", kKeyUpdate},
    {"dyn.import|file", "replicaof", kKeyUpdate},
    {"dyn.import|from", "replicaof", kKeyUpdate},
    {"dyn.import|stop", "replicaof", kKeyUpdate},
    {"dyn.jsoncheck", "json.get"},
    {"dyn.set", "set"},
    {"dyn.slowlog", "slowlog|get"},
    {"dyn.token", "get"},
    {"dyn.zincrby", "zincrby"},
};

// Returns nullptr if the command has none.
inline const Counterpart* CounterpartOf(const Command& command) {
  if (!command.name.starts_with("dyn.")) return nullptr;
  const auto* const found = std::ranges::find(kCounterparts, command.name, &Counterpart::of);
  return found == std::end(kCounterparts) ? nullptr : found;
}

// "config" of "config|get".
inline std::string_view FirstWordOf(std::string_view name) {
  return name.substr(0, name.find('|'));
}

}  // namespace cartwheel::server
