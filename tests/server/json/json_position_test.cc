#include "server/json/json_position.h"

#include <algorithm>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/random.h"

namespace cartwheel::server::json_position_test {
namespace {

TEST(JsonPositions, NewOnesLieBetweenTheirNeighboursAndStayShort) {
  Random random(1);
  for (size_t pattern = 0; pattern < 5; ++pattern) {
    JsonPositions first;
    std::vector<std::string> all{std::string(first.Next()), std::string(first.Next())};
    while (all.size() < 2000) {
      size_t at = std::array<size_t, 5>{0, 1, all.size() - 1, all.size(),
                                        random.Below(all.size())}[pattern];
      const uint64_t count = 1 + random.Below(3);
      JsonPositions next(at == 0 ? "" : all[at - 1], at == all.size() ? "" : all[at], count,
                         random.Next());
      for (uint64_t i = 0; i < count; ++i)
        all.emplace(all.begin() + static_cast<ptrdiff_t>(at++), next.Next());
    }
    EXPECT_EQ(std::ranges::adjacent_find(all, std::greater_equal()), all.end()) << pattern;
    EXPECT_LE(std::ranges::max(all, {}, &std::string::size).size(), 30U) << pattern;
  }
}

}  // namespace
}  // namespace cartwheel::server::json_position_test
