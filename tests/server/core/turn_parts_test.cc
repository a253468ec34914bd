#include "server/core/turn_parts.h"

#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cartwheel::server::turn_parts_test {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

using Steps = std::vector<std::string>;

struct Sleeper final : TurnPart {
  Sleeper(Steps& all, int64_t until) : steps(all), until_us(until) {}
  void Tick(Now /*now*/) override { steps.push_back("tick " + std::to_string(until_us)); }
  int64_t NextDeadline() const override { return until_us; }
  Steps& steps;
  int64_t until_us;
};

struct Reader final : TurnPart {
  explicit Reader(Steps& all) : steps(all) {}
  void AfterCommit(const storage::Error* failure, Now /*now*/) override {
    steps.emplace_back(failure == nullptr ? "committed" : "failed");
  }
  void On(cluster::NodeId /*from*/, const cluster::Monitored& message, Now /*now*/) {
    steps.emplace_back(message.line);
  }
  Steps& steps;
};

TEST(TurnParts, EachStepReachesItsPartsInTheOrderInWhichTheyWereAdded) {
  Steps steps;
  Sleeper late(steps, 9);
  Sleeper early(steps, 3);
  Reader reader(steps);
  TurnParts turn;
  EXPECT_EQ(turn.NextDeadline(), INT64_MAX);
  turn.Add(late, reader, early);
  EXPECT_EQ(turn.NextDeadline(), 3);
  turn.Tick({});
  turn.BeforeCommit({});
  turn.AfterCommit(nullptr, {});
  EXPECT_THAT(steps, ElementsAre("tick 9", "tick 3", "committed"));
}

TEST(TurnParts, AMessageGoesOnlyToThePartsThatHaveClaimedItsKind) {
  Steps of_claimer;
  Steps of_other;
  Reader claimer(of_claimer);
  Reader other(of_other);
  TurnParts turn;
  turn.Add(claimer, other);
  turn.Claim<cluster::Monitored>(claimer);
  turn.On(cluster::NodeId{2}, cluster::ForgetScripts{}, {});
  turn.On(cluster::NodeId{2}, cluster::Monitored{.line = "a line"}, {});
  EXPECT_THAT(of_claimer, ElementsAre("a line"));
  EXPECT_THAT(of_other, IsEmpty());
}

}  // namespace
}  // namespace cartwheel::server::turn_parts_test
