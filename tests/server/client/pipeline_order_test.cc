#include "server/client/pipeline_order.h"

#include <gtest/gtest.h>

namespace cartwheel::server::pipeline_order_test {
namespace {

using How = PipelineOrder::Start::How;
using Kind = PipelineOrder::Kind;
using Effect = PipelineOrder::Effect;

constexpr cluster::NodeId kSelf{1};
constexpr cluster::NodeId kOther{2};

// Each partition is a team.
class Order : public testing::Test, PipelineOrder::View {
 protected:
  // Begins the call unless it waits.
  How Try(const PipelineOrder::Call& call, size_t bytes = 0) {
    const PipelineOrder::Start start = order_.Ask(call, *this);
    if (start.how != How::kWaits) order_.Begin(++last_, call, start, bytes);
    return start.how;
  }

  PipelineOrder order_;
  ReplyId last_ = 0;
  bool holds_terms_ = true;

 private:
  cluster::NodeId self() const override { return kSelf; }
  bool AreOfOneTeam(cluster::Partition one, cluster::Partition other) const override {
    return one == other;
  }
  bool HoldsTerm(cluster::Partition /*partition*/) const override { return holds_terms_; }
  bool TakesFollower(cluster::NodeId /*node*/, bool /*is_detour*/) const override { return true; }
};

TEST_F(Order, ACallFollowsInItsTeamAndWaitsForAnother) {
  EXPECT_EQ(Try({1, kOther}), How::kFree);
  EXPECT_EQ(Try({1, kSelf, Kind::kRead}), How::kFollows);
  EXPECT_EQ(Try({2, kOther}), How::kWaits);
  order_.End(0, 1, Effect::kDone, 0);
  order_.End(0, 2, Effect::kDone, 0);
  EXPECT_EQ(Try({2, kOther}), How::kFree);
}

TEST_F(Order, OnlyTheHolderOfBothTermsLetsACallCrossToAnotherTeam) {
  Try({1, kSelf});
  EXPECT_EQ(Try({2, kSelf}), How::kCrosses);
  holds_terms_ = false;
  EXPECT_EQ(Try({3, kSelf}), How::kWaits);
}

TEST_F(Order, NothingFollowsACallThatHasNotRunHere) {
  Try({1, kSelf});
  order_.NoteWaitsHere(0, 1);
  EXPECT_EQ(Try({1, kSelf}), How::kWaits);
  order_.NoteHasRun(0, 1);
  EXPECT_EQ(Try({1, kSelf}), How::kFollows);
}

TEST_F(Order, NothingFollowsACallOfSeveralTeamsOrAnUncertainOne) {
  Try({});
  EXPECT_EQ(Try({0, kOther}), How::kWaits);
  order_.End(0, 1, Effect::kDone, 0);
  Try({1, kOther});
  Try({1, kOther});
  order_.End(0, 2, Effect::kUncertain, 0);
  EXPECT_EQ(Try({1, kOther}), How::kWaits);
}

TEST_F(Order, ByKeyEachTeamHasALine) {
  order_.is_by_key = true;
  EXPECT_EQ(Try({1, kOther}), How::kFree);
  EXPECT_EQ(Try({2, kSelf}), How::kFree);
  EXPECT_EQ(Try({1, kOther}), How::kFollows);
}

TEST_F(Order, TheCreditInBytesEndsALine) {
  Try({1, kOther}, kLineCreditBytes / 4);
  EXPECT_EQ(Try({1, kOther}, kLineCreditBytes / 4), How::kFollows);
  EXPECT_EQ(Try({1, kOther}), How::kWaits);
}

}  // namespace
}  // namespace cartwheel::server::pipeline_order_test
