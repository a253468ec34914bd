// Commands with long arguments that node 1 forwards. Node 0 coordinates all keys.
#include "server/calls/long_arguments.h"

#include <string>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "tests/server/cluster_tester.h"

namespace cartwheel::server::long_arguments_test {
namespace {

std::string LongValue(char first) {
  std::string value(1, first);
  for (int i = 0; value.size() < ClusterOptions().long_argument_bytes; ++i)
    value += std::to_string(i);
  return value;
}

class LongCommands : public testing::Test {
 protected:
  LongCommands() {
    EXPECT_EQ(cluster_.Run(1, "INCR n"), "(integer) 1");
    cluster_.Advance(500'000);
  }

  // The request comes in two reads, as a long one does. Then a few parts leave.
  void Begin(const std::string& behind = "") {
    const std::string request =
        fmt::format("*5\r\n$4\r\nMSET\r\n$1\r\na\r\n${}\r\n{}\r\n$1\r\nb\r\n${}\r\n{}\r\n{}",
                    a_.size(), a_, b_.size(), b_, behind);
    cluster_.at(1).Receive("long", request.substr(0, 100));
    cluster_.at(1).Receive("long", request.substr(100));
    cluster_.bytes_between_nodes = 0;
    for (int turn = 0; turn < 3; ++turn) {
      cluster_.at(1).server().Tick(cluster_.at(1).now());
      cluster_.Settle();
    }
    ASSERT_GT(cluster_.bytes_between_nodes, 100'000U);
    ASSERT_LT(cluster_.bytes_between_nodes, a_.size());
  }
  std::string Replies() { return cluster_.Advance(3'000'000), cluster_.at(1).Take("long"); }
  bool HasBoth() {
    return cluster_.Ask(2, "client", "GET a").text == a_ &&
           cluster_.Ask(2, "client", "GET b").text == b_;
  }

  ClusterTester cluster_{3};
  const std::string a_ = LongValue('a');
  const std::string b_ = LongValue('b');
};

TEST_F(LongCommands, OtherClientsPassAndItsOwnPipelineWaits) {
  Begin("INCR n\r\nSTRLEN b\r\n");
  EXPECT_EQ(cluster_.Run(1, "INCR n"), "(integer) 2");
  EXPECT_EQ(Replies(), fmt::format("+OK\r\n:3\r\n:{}\r\n", b_.size()));
  EXPECT_TRUE(HasBoth());
}

TEST_F(LongCommands, ALinkThatBreaksMeanwhileLeavesNothingUncertain) {
  Begin("INCR n\r\n");
  cluster_.Cut(0, 1);
  EXPECT_EQ(Replies(), "+OK\r\n:2\r\n");
  EXPECT_TRUE(HasBoth());
}

TEST_F(LongCommands, APartThatComesTwiceCountsOnce) {
  Begin();
  cluster_.SayTwice(1);
  EXPECT_EQ(Replies(), "+OK\r\n");
  EXPECT_TRUE(HasBoth());
}

TEST(ArgumentAssembler, ACommandWithoutAllItsPartsGetsNone) {
  constexpr cluster::NodeId kGateway{1};
  for (const uint64_t second_offset : {2, 3}) {
    ArgumentAssembler arrived;
    arrived.On(kGateway, {7, 4, 0, "ab"});
    arrived.On(kGateway, {7, 4, second_offset, "cd"});
    cluster::Forward message{.arguments = {"get", ""}, .parts = 7, .long_sizes = {0, 4}};
    const SharedRequest request = arrived.PutBack(kGateway, message);
    EXPECT_EQ(request != nullptr && message.arguments[1] == "abcd", second_offset == 2);
  }
}

}  // namespace
}  // namespace cartwheel::server::long_arguments_test
