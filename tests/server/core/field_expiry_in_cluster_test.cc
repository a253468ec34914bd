// Fields of hashes that expire, on one node and on several.
#include <string>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "tests/server/cluster_tester.h"
#include "tests/server/one_line.h"

namespace cartwheel::server::field_expiry_in_cluster_test {
namespace {

constexpr int64_t kRemovalUs = 4'000'000;

class FieldExpiry : public testing::TestWithParam<size_t> {
 protected:
  // `node` counts around the cluster.
  std::string Say(size_t node, std::string_view line) {
    return InOneLine(cluster_.Ask(node % GetParam(), "client", line));
  }

  ClusterTester cluster_{GetParam()};
};

TEST_P(FieldExpiry, AFieldIsHiddenAtItsTimeAndRemovedSoonAfter) {
  Say(0, "HSET h a 1 b 2");
  EXPECT_EQ(Say(1, "HPEXPIRE h 50 FIELDS 2 a x"), "[1 -2]");
  EXPECT_EQ(Say(2, "HGET h a"), "\"1\"");
  cluster_.Advance(55'000);
  EXPECT_EQ(Say(3, "HGETALL h"), R"(["b" "2"])");
  cluster_.Advance(kRemovalUs);
  EXPECT_EQ(Say(4, "HLEN h"), "1");
}

TEST_P(FieldExpiry, AnIncrementKeepsTheTimeAndANewValueEndsIt) {
  Say(0, "HSETEX h PX 500 FIELDS 2 a 1 b 2");
  EXPECT_EQ(Say(1, "HINCRBY h a 5"), "6");
  Say(2, "HSET h b 3");
  cluster_.Advance(kRemovalUs);
  EXPECT_EQ(Say(3, "HGETALL h"), R"(["b" "3"])");
  EXPECT_EQ(Say(4, "HINCRBY h a 1"), "1");
}

TEST_P(FieldExpiry, TheFieldsOfAHashInPagesExpire) {
  for (size_t i = 0; i < 400; ++i)
    Say(i, fmt::format("HSETEX h {} FIELDS 1 f{} {:0>200}", i % 4 == 0 ? "" : "EX 1", i, i));
  EXPECT_EQ(Say(0, "HLEN h"), "400");
  cluster_.Advance(kRemovalUs);
  EXPECT_EQ(Say(1, "HLEN h"), "100");
}

INSTANTIATE_TEST_SUITE_P(Nodes, FieldExpiry, testing::Values(1, 3, 5),
                         testing::PrintToStringParamName());

TEST(FieldExpiryInACut, AValueThatWasSetOnTheOtherSideStays) {
  ClusterTester cluster(3, {.r = 1, .w = 1});
  cluster.Run(0, "HSET h a old b old");
  cluster.Advance(kRemovalUs);  // W is 1, so the reply has not waited for the copies
  cluster.CutOff(2);
  cluster.Advance(3'000'000);
  EXPECT_EQ(cluster.Run(2, "HSET h a new"), "(integer) 0");
  cluster.Run(0, "HPEXPIRE h 50 FIELDS 2 a b");
  cluster.Advance(kRemovalUs);
  cluster.HealAll();
  cluster.Advance(15'000'000);
  for (size_t node = 0; node < 3; ++node)
    EXPECT_EQ(InOneLine(cluster.Ask(node, "client", "HGETALL h")), R"(["a" "new"])");
}

}  // namespace
}  // namespace cartwheel::server::field_expiry_in_cluster_test
