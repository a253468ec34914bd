#include "cluster/coordinator/deferred_messages.h"

#include <string>

#include <gtest/gtest.h>

namespace cartwheel::cluster::deferred_messages_test {
namespace {

TEST(DeferredMessagesTest, APeerThatGoesDownLeavesItsRoomToTheOthers) {
  constexpr NodeId kFlooding{1};
  constexpr NodeId kOther{2};
  const std::string megabyte(1 << 20, 'x');
  DeferredMessages deferred;
  for (int i = 0; i < 70; ++i) deferred.Add(kFlooding, Fetched{.next = megabyte});
  deferred.PeerDown(kFlooding);
  deferred.Add(kOther, Fetched{});
  const auto kept = deferred.Take();
  ASSERT_EQ(kept.size(), 1U);
  EXPECT_EQ(kept[0].from, kOther);
}

}  // namespace
}  // namespace cartwheel::cluster::deferred_messages_test
