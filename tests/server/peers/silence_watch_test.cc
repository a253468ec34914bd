#include "server/peers/silence_watch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cartwheel::server::silence_watch_test {
namespace {

using cluster::NodeId;
using testing::StartsWith;

constexpr int64_t kLong = SilenceWatch::kPatienceUs;

TEST(SilenceWatch, TellsOnceThatANodeIsSilentAndOnceThatItIsBack) {
  SilenceWatch watch;
  EXPECT_TRUE(watch.Observe({{NodeId{2}, true}, {NodeId{3}, false}}, 0).empty());
  const auto lost = watch.Observe({{NodeId{2}, true}, {NodeId{3}, false}}, kLong);
  ASSERT_EQ(lost.size(), 1U);
  EXPECT_TRUE(lost[0].warning);
  EXPECT_EQ(lost[0].node, NodeId{3});
  EXPECT_THAT(lost[0].text, StartsWith("does not answer"));
  EXPECT_TRUE(watch.Observe({{NodeId{3}, false}}, 2 * kLong).empty());
  const auto back = watch.Observe({{NodeId{3}, true}}, 3 * kLong);
  ASSERT_EQ(back.size(), 1U);
  EXPECT_FALSE(back[0].warning);
  EXPECT_EQ(back[0].text, "answers again");
}

TEST(SilenceWatch, AMomentsSilenceAndABrokenLinkAreNotWorthALine) {
  SilenceWatch watch;
  watch.Observe({{NodeId{2}, false}}, 0);
  EXPECT_TRUE(watch.Observe({{NodeId{2}, true}}, kLong - 1).empty());
  watch.Observe({{NodeId{2}, false}}, kLong);
  watch.Observe({{NodeId{2}, false}}, 2 * kLong);
  EXPECT_TRUE(watch.Observe({}, 3 * kLong).empty()) << "the link broke";
  EXPECT_TRUE(watch.Observe({{NodeId{2}, true}}, 4 * kLong).empty()) << "and has its own line";
}

}  // namespace
}  // namespace cartwheel::server::silence_watch_test
