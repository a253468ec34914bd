#include "server/blocks/block_program.h"

#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cartwheel::server::block_program_test {
namespace {

class Programs : public testing::Test {
 protected:
  std::optional<BlockProgram> Of(std::vector<std::vector<std::string_view>> commands) {
    bytes_ = EncodeTransaction({.watched = {}, .commands = std::move(commands)});
    args_ = {kTransactionBlock.name, bytes_, "0"};
    return BlockProgram::Of(kTransactionBlock, args_);
  }

  std::string bytes_;
  std::vector<std::string_view> args_;
};

TEST_F(Programs, GivesNeighboursOnKeysTogetherAndOtherCommandsAlone) {
  auto program = Of({{"INCR", "a"}, {"GET", "b"}, {"DBSIZE"}, {"DBSIZE"}, {"GET", "a"}});
  ASSERT_TRUE(program);
  for (int run = 0; run < 2; ++run) {
    Reply reply;
    program->Begin(/*is_unchanged=*/true, resp::Protocol::kResp2, reply);
    std::vector<size_t> sizes;
    for (auto lines = program->Next(); !lines.empty(); lines = program->Next())
      sizes.push_back(lines.size());
    EXPECT_THAT(sizes, testing::ElementsAre(2, 1, 1, 1));
    program->Add(IntegerReply(1), reply);
    EXPECT_EQ(reply.bytes, "*5\r\n:1\r\n");
  }
}

TEST_F(Programs, RunsNothingAfterAWatchedKeyHasChanged) {
  auto program = Of({{"INCR", "a"}});
  ASSERT_TRUE(program);
  Reply reply;
  program->Begin(/*is_unchanged=*/false, resp::Protocol::kResp2, reply);
  EXPECT_TRUE(program->Next().empty());
  EXPECT_EQ(reply.bytes, "*-1\r\n");
}

TEST_F(Programs, IsRefusedWholeIfThisNodeLacksOneOfItsCommands) {
  EXPECT_FALSE(Of({{"INCR", "a"}, {"NOSUCH", "a"}}));
  EXPECT_FALSE(Of({{"INCR", "a"}, {"GET"}}));
}

TEST_F(Programs, OfOneCommandHasItsReply) {
  args_ = {"DEL", "a", "b"};
  auto program = BlockProgram::Of(*FindByArgs(args_), args_);
  ASSERT_TRUE(program);
  Reply reply;
  program->Begin(/*is_unchanged=*/true, resp::Protocol::kResp2, reply);
  EXPECT_EQ(program->Next().size(), 1U);
  program->Add(IntegerReply(2), reply);
  EXPECT_EQ(reply.bytes, ":2\r\n");
  EXPECT_EQ(reply.summary.integer, 2);
}

}  // namespace
}  // namespace cartwheel::server::block_program_test
