#include "server/calls/long_replies.h"

#include <string>

#include <gtest/gtest.h>

namespace cartwheel::server::long_replies_test {
namespace {

TEST(LongReplyReceiverTest, AStalledReplyTimesOutWhileAnEarlierOneStillArrives) {
  constexpr cluster::NodeId kOwner{1};
  LongReplyReceiver receiver;
  receiver.Await(1, kOwner, ReplyPlace{.session = 1}, 0);
  receiver.Await(2, kOwner, ReplyPlace{.session = 2}, 0);
  const int64_t deadline_us = receiver.NextDeadline();
  EXPECT_FALSE(receiver.Take(1, kOwner, std::string(kLongReplyPart, 'x'), deadline_us - 1));
  EXPECT_EQ(receiver.NextDeadline(), deadline_us);
  const auto lost = receiver.TakeLost(deadline_us);
  ASSERT_EQ(lost.size(), 1U);
  EXPECT_EQ(std::get<ReplyPlace>(lost[0]).session, 2U);
}

}  // namespace
}  // namespace cartwheel::server::long_replies_test
