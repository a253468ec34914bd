#include "server/features/oversight/move_waits.h"

#include <fmt/format.h>

#include "server/peers/membership_driver.h"
#include "server/peers/node_driver.h"
#include "server/peers/plan_report.h"

namespace cartwheel::server {

void MoveWaits::Begin(Session& session, int64_t until_us, Now now) {
  waits_.push_back({Caller(clients_, session), until_us});
  Inspect(now);
}

void MoveWaits::Inspect(Now now) {
  if (waits_.empty()) return;
  const Obstacle obstacle = FindObstacle(now);
  for (Wait& wait : waits_) {
    if (obstacle.text.empty() || obstacle.lasts) {
      wait.caller.Answer(clients_, obstacle.text, now);
    } else if (now.monotonic_us >= wait.until_us) {
      wait.caller.AnswerWith(clients_, ErrorReply("TIMEOUT " + obstacle.text).bytes, now);
    }
  }
  std::erase_if(waits_, [this](const Wait& wait) { return wait.caller.Find(clients_) == nullptr; });
}

MoveWaits::Obstacle MoveWaits::FindObstacle(Now now) const {
  if (member_.driver() != nullptr) {
    const cluster::Membership& membership = member_.driver()->membership();
    if (membership.agreed().is_taken_out()) return {};  // that ends the CLUSTER LEAVE of this node
    if (!member_.is_formed()) return {"this node is in no cluster yet"};
    if (membership.changes().is_changing()) return {"the members are agreeing on a change"};
    const cluster::Topology& topology = *membership.topology();
    if (topology.tagging.change) return {RetaggingText(*topology.tagging.change)};
    if (!topology.halt.empty()) {
      return {"nothing is moved: " + topology.halt,
              topology.halt == cluster::kCancelled && !membership.moves().is_moving()};
    }
    if (!topology.former_home.empty())
      return {"the home is getting the decisions of the region " + topology.former_home};
    if (membership.moves().is_moving())
      return {fmt::format("{} partitions are on their way now", topology.moves.size())};
  }
  const size_t least = member_.HealthAt(now).least_copies;
  const size_t wanted = member_.node().ring().copies();
  if (least >= wanted) return {};
  return {fmt::format("some keys have {} of {} copies on nodes that answer", least, wanted)};
}

}  // namespace cartwheel::server
