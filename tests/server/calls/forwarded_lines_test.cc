#include "server/calls/forwarded_lines.h"

#include <gtest/gtest.h>

#include "server/client/pipeline_order.h"

namespace cartwheel::server::forwarded_lines_test {
namespace {

using Start = ForwardedLines::Start;

constexpr cluster::NodeId kGateway{1};

// A call's number in its line is its sequence number too.
class LinesAtTheirNode : public testing::Test {
 protected:
  static ForPeer Call(uint64_t number) { return {kGateway, number, 0, /*line=*/7}; }
  ForwardedLines::Turn Add(uint64_t number, uint64_t before) {
    cluster::Forward message;
    message.sequence = number;
    message.levels = {};
    message.arguments = {"get", "key"};
    message.is_exact = true;
    message.place = {7, number, before};
    return lines_.Add(kGateway, message, 0);
  }

  ForwardedLines lines_;
};

TEST_F(LinesAtTheirNode, ACallRunsInTheTermOfTheOneBeforeIt) {
  EXPECT_EQ(Add(1, 0).start, Start::kNow);
  lines_.NoteRun(Call(1), {.term = 5});
  EXPECT_EQ(Add(2, 1).term, 5U);
}

TEST_F(LinesAtTheirNode, ACallWaitsBehindOneThatWaitsAndIsRefusedWithIt) {
  Add(1, 0);
  lines_.NoteWaits(Call(1));
  EXPECT_EQ(Add(2, 1).start, Start::kWaits);
  EXPECT_FALSE(lines_.TakeDue());
  lines_.End(Call(1), {"-TRYAGAIN\r\n", {.status = Status::kRetry}});
  EXPECT_EQ(lines_.TakeDue().value().turn.start, Start::kRefused);
  EXPECT_EQ(Add(3, 2).start, Start::kRefused);
  EXPECT_EQ(Add(4, 0).start, Start::kNow);
}

TEST_F(LinesAtTheirNode, ACallIsRefusedIfTheOneBeforeItHasNotCome) {
  Add(1, 0);
  EXPECT_EQ(Add(3, 2).start, Start::kRefused);
  lines_.PeerDown(kGateway);
  EXPECT_EQ(Add(2, 1).start, Start::kRefused);
}

TEST_F(LinesAtTheirNode, ACallIsRefusedWhenTheRepliesHaveUsedTheCredit) {
  Add(1, 0);
  lines_.NoteRun(Call(1), {.reply_bytes = kLineCreditBytes});
  EXPECT_EQ(Add(2, 1).start, Start::kRefused);
}

}  // namespace
}  // namespace cartwheel::server::forwarded_lines_test
