#include "server/client/reply_queue.h"

#include <string>
#include <string_view>

#include <gtest/gtest.h>

namespace cartwheel::server::reply_queue_test {
namespace {

using enum Position::RestsOn;

constexpr auto kResp2 = resp::Protocol::kResp2;
constexpr std::string_view kError = "-MISCONF\r\n";

struct ReplyQueueTest : testing::Test {
  void Reply(std::string_view bytes, Position position = {}) {
    const size_t begin = queue.Begin();
    queue.writer(kResp2).Raw(bytes);
    queue.End(begin, position);
  }
  const std::string& Output(uint64_t turn = 1) {
    queue.Advance(turn);
    return queue.output();
  }

  ReplyQueue queue;
};

TEST_F(ReplyQueueTest, RepliesLeaveInTheOrderOfTheirRequests) {
  Reply("a");
  const ReplyId b = queue.Reserve(false);
  Reply("c");
  const ReplyId d = queue.Reserve(false);
  queue.Fill(d, "d", {});
  EXPECT_EQ(Output(), "a");
  EXPECT_EQ(queue.awaited(), 1U);
  queue.Fill(b, "b", {});
  EXPECT_EQ(Output(), "abcd");
  EXPECT_FALSE(queue.has_pending());
  EXPECT_EQ(queue.CallOf(b), nullptr);
}

TEST_F(ReplyQueueTest, ASilentReplyIsWaitedForButNotSent) {
  const ReplyId silent = queue.Reserve(true);
  Reply("b");
  EXPECT_EQ(Output(), "");
  queue.Fill(silent, "a", {kChanges, 1});
  EXPECT_EQ(Output(), "b");
}

TEST_F(ReplyQueueTest, AFailedWriteReplacesTheRepliesThatRestOnChanges) {
  Reply("read ", {kStoredData, 1});
  Reply("write ", {kChanges, 1});
  Reply("ping ");
  EXPECT_EQ(queue.Fail(1, /*of_read=*/false, kError), 1U);
  EXPECT_EQ(Output(), "read -MISCONF\r\nping ");
}

TEST_F(ReplyQueueTest, AFailedReadReplacesAllRepliesAboutData) {
  Reply("read ", {kStoredData, 1});
  Reply("ping ");
  EXPECT_EQ(queue.Fail(1, /*of_read=*/true, kError), 1U);
  EXPECT_EQ(Output(), "-MISCONF\r\nping ");
}

TEST_F(ReplyQueueTest, APendingReplyFailsOnlyWithItsOwnCommit) {
  const ReplyId first = queue.Reserve(false);
  Reply("stored ", {kChanges, 1});
  queue.Committed();
  Reply("lost ", {kChanges, 2});
  EXPECT_EQ(queue.Fail(2, /*of_read=*/false, kError), 1U);
  queue.Fill(first, "first ", {});
  EXPECT_EQ(Output(3), "first stored -MISCONF\r\n");
}

TEST_F(ReplyQueueTest, AReplyDoesNotLeaveBeforeTheCommitOfItsChanges) {
  queue.Fill(queue.Reserve(false), "a", {kChanges, 2});
  EXPECT_FALSE(queue.Advance(1));
  EXPECT_EQ(queue.output(), "");
  EXPECT_EQ(Output(2), "a");
}

TEST_F(ReplyQueueTest, AnArrayLeavesWholeAndEachElementFailsByItself) {
  queue.OpenArray(2, kResp2, /*is_silent=*/false);
  queue.Fill(queue.ReserveElement(), "a", {kStoredData, 1});
  const ReplyId second = queue.ReserveElement();
  EXPECT_EQ(Output(), "");
  queue.Fill(second, "b", {kChanges, 2});
  EXPECT_EQ(Output(1), "");
  EXPECT_EQ(Output(2), "*2\r\nab");
  queue.Fail(2, /*of_read=*/false, kError);
  EXPECT_EQ(queue.output(), "*2\r\na-MISCONF\r\n");
}

TEST_F(ReplyQueueTest, APushNeverStandsInsideAReply) {
  queue.HoldPushes();
  queue.writer(kResp2).Raw("be");
  queue.PushOutput(/*looks_like_reply=*/false) += " push";
  queue.writer(kResp2).Raw("gun");
  queue.ReleasePushes();
  EXPECT_EQ(Output(), "begun push");
}

TEST_F(ReplyQueueTest, OnlyAPushThatLooksLikeNoReplyOvertakesPendingOnes) {
  const ReplyId pending = queue.Reserve(false);
  queue.PushOutput(/*looks_like_reply=*/true) += "resp2 ";
  queue.PushOutput(/*looks_like_reply=*/false) += "resp3 ";
  queue.Fill(pending, "reply ", {});
  EXPECT_EQ(Output(), "resp3 reply resp2 ");
}

}  // namespace
}  // namespace cartwheel::server::reply_queue_test
