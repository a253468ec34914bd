#include "server/peers/cluster_errors.h"

#include <gtest/gtest.h>

#include "server/text/errors.h"

namespace cartwheel::server::cluster_errors_test {
namespace {

TEST(SummaryOfOldNode, IsWhatANewNodeWouldHaveSent) {
  using resp::Protocol;
  for (const Reply& reply :
       {OkReply(), IntegerReply(-7), NullArrayReply(Protocol::kResp2),
        NullArrayReply(Protocol::kResp3), ErrorReply(kTooLate),
        ErrorReply(kWrongType, Status::kWrongType), ErrorReply(kNoDecider), ErrorReply(kNoMajority),
        ErrorReply(kTooLargeToBorrow), ErrorReply(kWriteOfLostCoordinator),
        PartlyDoneReply(1, 2, ErrorReply(kTooLate))}) {
    EXPECT_EQ(SummaryOfOldNode(reply.bytes), reply.summary) << reply.bytes;
  }
}

}  // namespace
}  // namespace cartwheel::server::cluster_errors_test
