#include "cluster/record/order_index.h"

#include <algorithm>
#include <deque>
#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "cluster/record/order_index_overlay.h"
#include "tests/random.h"

namespace cartwheel::cluster::order_index_test {
namespace {

class Members : public testing::Test {
 protected:
  // Many have one score, and some are longer than a leaf.
  Scored Any() {
    const uint64_t number = random_.Below(20'000);
    return {number % 50, names_.emplace_back(std::to_string(number) +
                                             std::string(number % 97 == 0 ? 900 : 20, 'x'))};
  }
  template <typename Order>
  void Toggle(Order& order, const Scored& member) {
    if (plain_.insert(member).second) return order.Insert(member);
    plain_.erase(member);
    order.Erase(member);
  }

  Random random_{1};
  std::deque<std::string> names_;
  std::set<Scored> plain_;
  OrderIndex index_;
};

TEST_F(Members, HaveTheirRanksWhileTheIndexGrowsAndShrinks) {
  for (int i = 0; i < 15'000; ++i) Toggle(index_, Any());
  while (!plain_.empty()) {
    const std::vector<Scored> expected(plain_.begin(), plain_.end());
    std::vector<Scored> all;
    index_.Range(0, UINT64_MAX, [&](const Scored& each) { all.push_back(each); });
    ASSERT_EQ(all, expected);
    for (size_t rank = 0; rank < expected.size(); rank += 7) {
      ASSERT_EQ(index_.At(rank), expected[rank]);
      ASSERT_EQ(index_.CountBefore(expected[rank]), rank);
    }
    for (const Scored& member : expected) {
      if (random_.Percent(50)) Toggle(index_, member);
    }
  }
  EXPECT_EQ(index_.memory_bytes(), 0U);
  EXPECT_FALSE(index_.Erase(Any()));
}

TEST_F(Members, HaveTheirRanksUnderChangesThatAreNotStored) {
  for (int i = 0; i < 2000; ++i) Toggle(index_, Any());
  OrderIndexOverlay changed;
  for (int i = 0; i < 2000; ++i) Toggle(changed, Any());
  std::vector<Scored> all;
  changed.Range(index_, 0, UINT64_MAX, [&](const Scored& each) {
    EXPECT_EQ(changed.CountBefore(index_, each), all.size());
    all.push_back(each);
  });
  EXPECT_TRUE(std::ranges::equal(all, plain_));
}

}  // namespace

}  // namespace cartwheel::cluster::order_index_test
