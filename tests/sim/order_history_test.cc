#include "tests/sim/order_history.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cartwheel::sim::order_history_test {
namespace {

using Outcome = ChainBlock::Outcome;
using testing::HasSubstr;

// A block on x and y, one on x whose reply was lost, and one that reads both.
class OrderHistory : public testing::Test {
 protected:
  std::string Broken() const {
    const Violations found = CheckOrder(history_, chains_);
    return found.empty() ? "" : found[0].rule;
  }

  std::vector<ChainBlock> history_ = {{{"x", "y"}, true, 1, 2, Outcome::kAcknowledged, {{}, {}}},
                                      {{"x"}, true, 3, 4, Outcome::kUncertain},
                                      {{"x", "y"},
                                       false,
                                       5,
                                       6,
                                       Outcome::kAcknowledged,
                                       {{1, ChainLink{0, 0}}, {1, ChainLink{0, 0}}}}};
  Chains chains_ = {{"x", {{0, 0}, {1, 1}}}, {"y", {{0, 0}}}};
};

TEST_F(OrderHistory, AnUncertainBlockMayLastOrNot) {
  EXPECT_EQ(Broken(), "");
  chains_["x"].pop_back();
  EXPECT_EQ(Broken(), "");
}

TEST_F(OrderHistory, FindsABlockThatRanTwice) {
  chains_["x"].push_back({1, 2});
  EXPECT_THAT(Broken(), HasSubstr("runs once"));
}

TEST_F(OrderHistory, FindsTwoBlocksThatMissedEachOther) {
  chains_["x"][1].found = 0;
  EXPECT_THAT(Broken(), HasSubstr("one has seen the other"));
}

TEST_F(OrderHistory, FindsATornBlockThoughItWasUncertain) {
  history_[1].keys.emplace_back("y");
  EXPECT_THAT(Broken(), HasSubstr("whole or not at all"));
}

TEST_F(OrderHistory, FindsALostBlock) {
  chains_.clear();
  EXPECT_THAT(Broken(), HasSubstr("an acknowledged decision lasts"));
}

TEST_F(OrderHistory, FindsARefusedBlockThatLasts) {
  history_[1].outcome = Outcome::kRefused;
  EXPECT_THAT(Broken(), HasSubstr("refused"));
}

TEST_F(OrderHistory, FindsAReplyThatShowsADroppedBlock) {
  history_[2].sights[0] = {2, ChainLink{1, 1}};
  EXPECT_EQ(Broken(), "");
  chains_["x"].pop_back();
  EXPECT_THAT(Broken(), HasSubstr("only what lasts"));
}

TEST_F(OrderHistory, FindsAStaleRead) {
  history_[2].sights = {{}, {}};
  EXPECT_THAT(Broken(), HasSubstr("sees every acknowledged one"));
  history_[2].sent = 0;
  EXPECT_EQ(Broken(), "");
}

TEST_F(OrderHistory, FindsAReadOfHalfABlock) {
  history_[2].sent = 0;
  history_[2].sights[1] = {};
  EXPECT_THAT(Broken(), HasSubstr("one order"));
}

}  // namespace
}  // namespace cartwheel::sim::order_history_test
