// The clients that wait in CLUSTER WAIT until all partitions are in place, with all their copies.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "server/core/own_client.h"
#include "server/invoke/turn_part.h"
#include "server/peers/member.h"

namespace cartwheel::server {

class MoveWaits final : public TurnPart {
 public:
  // Both arguments must outlive this object.
  MoveWaits(const Member& member, Clients& clients) : member_(member), clients_(clients) {}

  // `until_us` is a monotonic time.
  void Begin(Session& session, int64_t until_us, Now now);
  void Inspect(Now now) override;

 private:
  struct Wait {
    Caller caller;
    int64_t until_us;
  };
  struct Obstacle {
    std::string text{};  // is empty if there is none
    bool lasts = false;  // until an operator acts
  };

  Obstacle FindObstacle(Now now) const;

  const Member& member_;
  Clients& clients_;
  std::vector<Wait> waits_;
};

}  // namespace cartwheel::server
