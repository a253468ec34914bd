// What the operations that set an expiry share: from the time a command gives to the one stored.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/record/value.h"
#include "server/ops/op.h"

namespace cartwheel::server {

inline std::string InvalidExpireTime(std::string_view command_name) {
  return "ERR invalid expire time in '" + std::string(command_name) + "' command";
}

// The expiry that `option` asks for; `current` is what the key has. nullopt: it overflows. A time
// beyond what a record can hold becomes the last one that it can.
inline std::optional<cluster::ExpireAt> ResolveExpiry(const ExpiryOption& option,
                                                      cluster::ExpireAt current, int64_t now_ms) {
  cluster::ExpireAt expire_at = cluster::kNoExpiry;
  switch (option.kind) {
    case ExpiryOption::Kind::kNone:
    case ExpiryOption::Kind::kPersist: break;
    case ExpiryOption::Kind::kKeep: expire_at = current; break;
    case ExpiryOption::Kind::kRelative:
      if (__builtin_add_overflow(now_ms, option.ms, &expire_at)) return std::nullopt;
      break;
    case ExpiryOption::Kind::kAbsolute: expire_at = option.ms; break;
  }
  return std::min(expire_at, cluster::kMaxExpireAt);
}

inline bool HasPassed(cluster::ExpireAt expire_at, int64_t now_ms) {
  return expire_at != cluster::kNoExpiry && expire_at <= now_ms;
}

}  // namespace cartwheel::server
