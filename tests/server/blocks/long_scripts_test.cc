#include "server/blocks/long_scripts.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/server/cluster_tester.h"

namespace cartwheel::server::long_scripts_test {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

// A client of the gateway has sent a script that never ends.
class LongScript : public testing::Test {
 protected:
  LongScript() {
    cluster_.Run(gateway_, "CONFIG SET busy-reply-threshold 1");
    cluster_.Run(gateway_, "SCRIPT LOAD \"return 1\"");
    ServerTester::command_takes_us = 10'000;
    cluster_.at(gateway_).Receive("slow",
                                  "EVAL \"redis.call('set', 'k', 1) while true do end\" 1 k\r\n");
    cluster_.Advance(10'000);
  }
  ~LongScript() override { ServerTester::command_takes_us = 0; }

  ClusterTester cluster_{3};
  size_t coordinator_ = cluster_.NodesFor("k")[0];
  size_t gateway_ = cluster_.NodesFor("k")[1];
  size_t third_ = cluster_.NodesFor("k")[2];
};

TEST_F(LongScript, KeepsItsGatewayBusyAndIsKilledAtAnyNode) {
  EXPECT_THAT(cluster_.Run(coordinator_, "PING"), StartsWith("(error) BUSY"));
  EXPECT_THAT(cluster_.Run(gateway_, "PING"), StartsWith("(error) BUSY"));
  EXPECT_EQ(cluster_.Run(third_, "PING"), "PONG");
  EXPECT_THAT(cluster_.Run(third_, "FUNCTION KILL"), StartsWith("(error) BUSY"));
  EXPECT_EQ(cluster_.Run(third_, "SCRIPT KILL"), "OK");
  cluster_.Advance(10'000);
  EXPECT_THAT(cluster_.at(gateway_).Take("slow"), HasSubstr("Script killed"));
  EXPECT_EQ(cluster_.Run(gateway_, "GET k"), "(nil)");
  EXPECT_THAT(cluster_.Run(third_, "SCRIPT KILL"), StartsWith("(error) NOTBUSY"));
}

TEST_F(LongScript, DoesNotKeepScriptsThatAreFlushedMeanwhile) {
  const std::string sha = "e0e1f9fabfc9d4800c877a703b823ac0578ff8db";  // of "return 1"
  EXPECT_EQ(cluster_.Run(third_, "SCRIPT FLUSH"), "OK");
  EXPECT_THAT(cluster_.Run(third_, "EVALSHA " + sha + " 0"), StartsWith("(error) NOSCRIPT"));
  EXPECT_EQ(cluster_.Run(third_, "SCRIPT KILL"), "OK");
  cluster_.Advance(10'000);
  EXPECT_THAT(cluster_.Run(coordinator_, "EVALSHA " + sha + " 0"), StartsWith("(error) NOSCRIPT"));
}

TEST_F(LongScript, OfALostCoordinatorKeepsNoNodeBusy) {
  cluster_.CutOff(coordinator_);
  EXPECT_EQ(cluster_.Run(gateway_, "PING"), "PONG");
}

}  // namespace
}  // namespace cartwheel::server::long_scripts_test
