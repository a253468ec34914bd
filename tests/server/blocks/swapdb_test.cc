// SWAPDB, at a node that is not the coordinator.
#include <string>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/server/cluster_tester.h"
#include "tests/server/one_line.h"

namespace cartwheel::server::swapdb_test {
namespace {

class SwapDb : public testing::TestWithParam<size_t> {
 protected:
  // Returns the replies, with spaces between them.
  std::string Say(std::initializer_list<std::string_view> lines) {
    std::string replies;
    for (const std::string_view line : lines)
      replies +=
          (replies.empty() ? "" : " ") + InOneLine(cluster_.Ask(GetParam() - 1, "client", line));
    return replies;
  }

  ClusterTester cluster_{GetParam()};
};

TEST_P(SwapDb, ValuesOfAnyTypeChangePlacesWithTheirExpiry) {
  Say({"SET both zero EXAT 4000000000", "XADD stream 1 f v"});
  for (int i = 0; i < 200; ++i) Say({fmt::format("RPUSH large {:0>200}", i)});
  Say({"SELECT 1", "HSET both f one", "SET only 1"});
  EXPECT_EQ(
      Say({"SWAPDB 0 1", "GET both", "EXPIRETIME both", "LLEN large", "XLEN stream", "DBSIZE"}),
      R"(OK "zero" 4000000000 200 1 3)");
  EXPECT_EQ(Say({"SELECT 0", "HGETALL both", "TTL both", "GET only", "DBSIZE"}),
            R"(OK ["f" "one"] -1 "1" 2)");
}

TEST_P(SwapDb, ItSeesTheWritesOfItsTransactionOrScript) {
  Say({"MULTI", "SET k 1", "SWAPDB 0 1", "GET k"});
  EXPECT_EQ(Say({"EXEC"}), "[OK OK nil]");
  EXPECT_EQ(Say({R"lua(EVAL "redis.call('swapdb', 1, 0) return redis.call('incr', 'k')" 0)lua"}),
            "2");
}

TEST_P(SwapDb, AClientThatWaitsIsServed) {
  cluster_.at(0).Receive("waiter", "BLPOP queue 0\r\n");
  Say({"SELECT 1", "RPUSH queue a", "SWAPDB 0 1"});
  cluster_.Advance(20'000);
  EXPECT_THAT(cluster_.at(0).Take("waiter"), testing::HasSubstr("queue"));
}

TEST_P(SwapDb, DatabasesThatAreTooLargeStayAsTheyAre) {
  Say({"SET a 1", R"lua(EVAL "redis.call('set', KEYS[1], string.rep('x', 68e6))" 1 large)lua"});
  EXPECT_EQ(Say({"SWAPDB 0 1", "DBSIZE", "SWAPDB 0 16", "SWAPDB x 0"}), "-ERR 2 -ERR -ERR");
}

TEST_P(SwapDb, TheZerosOfASparseStringDoNotCount) {
  EXPECT_EQ(Say({"SETBIT k 4000000000 1", "SWAPDB 0 1", "SELECT 1", "GETBIT k 4000000000"}),
            "0 OK OK 1");
}

INSTANTIATE_TEST_SUITE_P(Nodes, SwapDb, testing::Values(1, 3, 5),
                         testing::PrintToStringParamName());

}  // namespace
}  // namespace cartwheel::server::swapdb_test
