#include "server/search/number_column.h"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <vector>

#include <gtest/gtest.h>

#include "tests/random.h"

namespace cartwheel::server::number_column_test {
namespace {

double Draw(Random& random) {
  constexpr double kCenters[] = {0, -0.0, 1.7e12, -1e300, 1e308, 5e-324, INFINITY, -INFINITY};
  return kCenters[random.Below(std::size(kCenters))] +
         (random.Percent(20) ? 0 : static_cast<double>(random.Below(2000)) / 4 - 250);
}

TEST(NumberColumn, BothWaysToARangeFindWhatAPlainScanFinds) {
  Random random(1);
  for (int round = 0; round < 20; ++round) {
    NumberColumn column;
    std::vector<double> values(1500, NAN);
    for (int change = 0; change < 3000; ++change) {
      const auto document = static_cast<DocumentId>(random.Below(values.size()));
      values[document] = random.Percent(10) ? NAN : Draw(random);
      column.Set(document, {&values[document], std::isnan(values[document]) ? 0U : 1U});
    }
    for (int query = 0; query < 30; ++query) {
      const NumberRange range{Draw(random), Draw(random)};
      std::vector<DocumentId> kept(values.size());
      std::iota(kept.begin(), kept.end(), 0);
      std::vector<DocumentId> right = kept;
      std::erase_if(right, [&](DocumentId it) { return !range.Has(values[it]); });
      kept.resize(column.KeepWithFirstIn(range, kept));
      ASSERT_EQ(kept, right) << range.least << ' ' << range.most;
      std::vector<DocumentId> listed;
      column.AppendTo(listed, range, {});
      std::ranges::sort(listed);
      ASSERT_EQ(listed, right);
      ASSERT_GE(column.Estimate(range, SIZE_MAX), right.size());
    }
  }
}

}  // namespace
}  // namespace cartwheel::server::number_column_test
