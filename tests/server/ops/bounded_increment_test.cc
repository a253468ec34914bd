#include "server/ops/bounded_increment.h"

#include <gtest/gtest.h>

#include "tests/server/one_line.h"

namespace cartwheel::server::bounded_increment_test {
namespace {

class IncrEx : public testing::Test {
 protected:
  std::string Say(std::string_view line) { return InOneLine(redis_.Send("client", line)); }

  ServerTester redis_;
};

TEST_F(IncrEx, ASumBeyondABoundChangesNothingUnlessItSaturates) {
  EXPECT_EQ(Say("INCREX a LBOUND 5 EX 100"), "[0 0]");
  EXPECT_EQ(Say("EXISTS a"), "0");
  EXPECT_EQ(Say("INCREX a LBOUND 5 SATURATE"), "[5 5]");
  EXPECT_EQ(Say("INCREX a UBOUND 2 SATURATE"), "[2 -3]");
  EXPECT_EQ(Say("INCREX a UBOUND 2 EX 100"), "[2 0]");
  EXPECT_EQ(Say("TTL a"), "-1");
}

TEST_F(IncrEx, TheEndsOfIntegersAreBounds) {
  Say("SET a -9223372036854775807");
  EXPECT_EQ(Say("INCREX a BYINT -2"), "[-9223372036854775807 0]");
  EXPECT_EQ(Say("INCREX a BYINT -2 SATURATE"), "[-9223372036854775808 -1]");
  EXPECT_EQ(Say("INCREX a LBOUND 5 SATURATE"), "-ERR");
}

TEST_F(IncrEx, EnxSetsOnlyAFirstExpiry) {
  Say("INCREX a EX 100 ENX");
  EXPECT_EQ(Say("INCREX a PXAT 1 ENX"), "[2 1]");
  EXPECT_EQ(Say("TTL a"), "100");
  Say("INCREX a PERSIST");
  EXPECT_EQ(Say("TTL a"), "-1");
  EXPECT_EQ(Say("INCREX a PXAT 1 ENX"), "[4 1]");
  EXPECT_EQ(Say("EXISTS a"), "0");
}

TEST_F(IncrEx, FloatsAreDoublesInResp3) {
  Say("SET a 1.5");
  Say("HELLO 3");
  EXPECT_EQ(redis_.Exchange("client", "INCREX a BYFLOAT 0.7 UBOUND 2 SATURATE\r\n"),
            "*2\r\n,2\r\n,0.5\r\n");
}

TEST_F(IncrEx, RefusesWrongOptions) {
  for (const char* options :
       {"BYINT", "BYINT 1 BYFLOAT 1", "BYFLOAT inf", "UBOUND 1.5", "LBOUND 2 UBOUND 1", "ENX",
        "ENX PERSIST", "EX 0", "KEEPTTL", "PX 9223372036854775807"})
    EXPECT_EQ(Say(std::string("INCREX a ") + options), "-ERR") << options;
}

}  // namespace
}  // namespace cartwheel::server::bounded_increment_test
