// Remembers since when a member is down, and which members are still getting their first share.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "server/invoke/turn_part.h"
#include "server/peers/member.h"

namespace cartwheel::server {

class MemberWatch final : public TurnPart {
 public:
  struct Seen {
    std::optional<int64_t> down_since_ms{};  // Unix time, and not before this node's start
    bool is_new = false;
  };

  // `member` must outlive this object.
  explicit MemberWatch(const Member& member) : member_(member) {}

  Seen Of(cluster::NodeId node) const;
  void Inspect(Now now) override;

 private:
  const Member& member_;
  std::map<cluster::NodeId, Seen> seen_;
};

}  // namespace cartwheel::server
