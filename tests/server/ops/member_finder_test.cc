// Commands that combine sets give the same before and after the finder has built its table.
#include <string>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "tests/server/large_collections.h"
#include "tests/server/server_tester.h"

namespace cartwheel::server::member_finder_test {
namespace {

class ManyMembers : public testing::TestWithParam<size_t> {
 protected:
  // The sets have the members 0 to 119 and 80 to 199. Those of the sorted sets are their scores.
  ManyMembers() {
    for (int i = 0; i < 120; ++i) {
      Run(fmt::format("SADD low {}", i));
      Run(fmt::format("SADD high {}", i + 80));
      Run(fmt::format("ZADD zlow {0} {0}", i));
      Run(fmt::format("ZADD zhigh {0} {0}", i + 80));
    }
  }
  std::string Run(const std::string& line) { return server_.Run("client", line); }

  ServerTester server_{WithPagesOf(GetParam())};
};

TEST_P(ManyMembers, OfSetsAreFound) {
  EXPECT_EQ(Run("SINTERSTORE both low high low"), "(integer) 40");
  EXPECT_EQ(Run("SDIFFSTORE rest low high"), "(integer) 80");
  EXPECT_EQ(Run("SINTERCARD 2 both rest"), "(integer) 0");
  EXPECT_EQ(Run("SINTERCARD 2 low high LIMIT 35"), "(integer) 35");
  EXPECT_EQ(Run("SINTERCARD 2 low high LIMIT 41"), "(integer) 40");
  EXPECT_EQ(Run("SDIFFSTORE rest low low"), "(integer) 0");
}

TEST_P(ManyMembers, OfSortedSetsAreFoundWithTheirScores) {
  EXPECT_EQ(Run("ZINTERSTORE both 4 zlow zhigh zlow high"), "(integer) 40");
  for (int i = 80; i < 120; ++i)
    EXPECT_EQ(Run(fmt::format("ZSCORE both {}", i)), fmt::format("\"{}\"", 3 * i + 1));
  EXPECT_EQ(Run("ZDIFFSTORE rest 2 zlow zhigh"), "(integer) 80");
  EXPECT_EQ(Run("ZCOUNT rest 0 79"), "(integer) 80");
}

INSTANTIATE_TEST_SUITE_P(InPagesAndInOneRecord, ManyMembers, testing::Values(64, 2048));

}  // namespace
}  // namespace cartwheel::server::member_finder_test
