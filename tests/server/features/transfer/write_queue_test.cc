#include "server/features/transfer/write_queue.h"

#include <string>
#include <vector>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cartwheel::server::write_queue_test {
namespace {

using Kind = WriteQueue::Write::Kind;
const StoredKey kA(0, "a");
const StoredKey kB(0, "b");

TEST(WriteQueue, ARefusedValueIsRepeatedInItsDatabase) {
  WriteQueue queue(WriteQueue::Doubts::kOfPassingErrors);
  queue.Add({Kind::kValue, 0, {kA}}, {"set", "a", "1"});
  queue.Add({Kind::kValue, 1, {{1, "b"}}}, {"set", "b", "1"});
  queue.TakeRequests(0);
  queue.OnReplies("-UNCERTAIN\r\n+OK\r\n+OK\r\n", 0);
  EXPECT_FALSE(queue.is_settled());
  std::string again;
  AppendRequest({"select", "0"}, again);
  AppendRequest({"set", "a", "1"}, again);
  EXPECT_EQ(queue.TakeRequests(0), again);
  queue.OnReplies("+OK\r\n+OK\r\n", 0);
  EXPECT_TRUE(queue.is_settled());
}

TEST(WriteQueue, ARefusedChangeIsNotRepeatedAndItsDoubtSpreads) {
  WriteQueue queue(WriteQueue::Doubts::kOfAllErrors);
  queue.Add({Kind::kChange, 0, {kA}}, {"incr", "a"});
  queue.Add({Kind::kChange, 0, {kA, kB}}, {"copy", "a", "b"});
  queue.Mark(7);
  queue.Add({.keys = {kA}, .replaces = true}, {"del", "a"});
  queue.Mark(9);
  queue.TakeRequests(0);
  queue.OnReplies("-NOREPLICAS\r\n:1\r\n:", 0);
  EXPECT_EQ(queue.offset(), 7U);
  EXPECT_EQ(queue.doubts(), (std::set{kA, kB}));
  queue.OnReplies("1\r\n", 0);
  EXPECT_EQ(queue.doubts(), std::set{kB});
  EXPECT_EQ(queue.TakeRequests(INT32_MAX), "");
}

TEST(WriteQueue, AFullServerEndsTheImportAndTheKeyIsNamed) {
  WriteQueue queue(WriteQueue::Doubts::kOfAllErrors);
  queue.Add({Kind::kChange, 0, {kA}}, {"incr", "a"});
  queue.OnReplies("-OOM no room\r\n", 0);
  EXPECT_EQ(queue.error(), "the key \"a\" of database 0 cannot be written: OOM no room");
}

class WriteGroups : public testing::Test {
 protected:
  using Grouping = WriteQueue::Write::Grouping;

  WriteGroups() { queue_.UseCluster(3); }
  void Push(const StoredKey& key, std::string_view item) {
    queue_.Add({.database = key.first, .keys = {key}, .grouping = Grouping::kOpens},
               {"rpush", key.second, item});
  }
  // The requests that leave now, separated by commas.
  std::string Requests(int64_t now_us = 0) {
    IncomingReplies requests;
    requests.Feed(queue_.TakeRequests(now_us));
    std::vector<std::string> lines;
    while (const auto request = requests.Next())
      lines.push_back(fmt::format("{}", fmt::join(request->items, " ")));
    return fmt::format("{}", fmt::join(lines, ", "));
  }

  WriteQueue queue_{WriteQueue::Doubts::kOfAllErrors};
};

TEST_F(WriteGroups, AnUncertainChangeIsNotRepeatedAndIsReplacedOnlyAfterAllOwnersWereRead) {
  Push(kA, "1");
  queue_.Add({.keys = {kA}, .replaces = true}, {"del", "a"});
  Requests();
  queue_.OnReplies("-UNCERTAIN\r\n:0\r\n", 0);
  EXPECT_EQ(queue_.doubts(), std::set{kA});
  EXPECT_EQ(Requests(), "dyn.quorum r 3 pr 3 exists a");
  queue_.OnReplies("-CLUSTERDOWN\r\n", 0);
  EXPECT_EQ(Requests(), "");
  EXPECT_EQ(queue_.uncertain_keys(), 1U);
  queue_.Add({.keys = {kA}, .replaces = true}, {"del", "a"});
  EXPECT_EQ(Requests(1'000'000), "dyn.quorum r 3 pr 3 exists a");
  queue_.OnReplies(":1\r\n", 0);
  EXPECT_EQ(Requests(), "del a");
  queue_.OnReplies(":1\r\n", 0);
  EXPECT_TRUE(queue_.is_idle() && queue_.doubts().empty() && queue_.uncertain_keys() == 0);
}

TEST_F(WriteGroups, AWriteThatLeavesBeforeTheOwnersHaveAnsweredEndsNoDoubt) {
  Push(kA, "1");
  Requests();
  queue_.OnReplies("-UNCERTAIN\r\n", 0);
  Requests();
  queue_.Add({.keys = {kA}, .replaces = true}, {"del", "a"});
  queue_.Add({Kind::kSetting}, {"ping"});
  EXPECT_EQ(Requests(), "del a, ping");
  queue_.OnReplies(":1\r\n:0\r\n+PONG\r\n", 0);
  EXPECT_EQ(queue_.doubts(), std::set{kA});
}

TEST_F(WriteGroups, AnUncertainValueIsInDoubtThoughItWasRepeated) {
  queue_.Add({Kind::kValue, 0, {kA}}, {"restore", "a"});
  Requests();
  queue_.OnReplies("-UNCERTAIN\r\n", 0);
  EXPECT_EQ(Requests(), "restore a");
  queue_.OnReplies("+OK\r\n", 0);
  EXPECT_EQ(Requests(), "dyn.quorum r 3 pr 3 exists a");
  queue_.OnReplies(":1\r\n", 0);
  EXPECT_EQ(queue_.doubts(), std::set{kA});
}

TEST_F(WriteGroups, ChangesOfOneCollectionGatherWhileOthersAreUnderWay) {
  Push(kA, "1");
  EXPECT_EQ(Requests(), "rpush a 1");
  Push(kA, "2");
  Push(kB, "1");
  queue_.Add({.keys = {kA}, .grouping = Grouping::kJoins}, {"persist", "a"});
  EXPECT_EQ(Requests(), "");
  queue_.OnReplies(":1\r\n", 0);
  EXPECT_FALSE(queue_.is_idle());
  EXPECT_EQ(Requests(), "multi, rpush a 2, persist a, exec, rpush b 1");
}

TEST_F(WriteGroups, NoChangeOvertakesARequestThatUsesItsKey) {
  Push(kA, "1");
  queue_.Add({.keys = {kB, kA}}, {"rpoplpush", "b", "a"});
  Push(kA, "2");
  queue_.Add({.keys = {kB}, .grouping = Grouping::kClosesAll}, {"sort", "b", "by", "*"});
  Push(kA, "3");
  queue_.Add({Kind::kSetting}, {"flushall"});
  Push(kA, "4");
  EXPECT_EQ(Requests(), "rpush a 1, rpoplpush b a, rpush a 2, sort b by *, rpush a 3, flushall");
}

TEST_F(WriteGroups, ACommandOnTwoKeysJoinsOnlyIfItOvertakesNeither) {
  const auto move = [this] {
    queue_.Add({.keys = {kA, kB}, .grouping = Grouping::kOpens}, {"rpoplpush", "a", "b"});
  };
  Push(kA, "1");
  queue_.Add({.keys = {kB}}, {"del", "b"});
  move();
  Push({0, "c"}, "1");
  move();
  Push(kB, "2");
  EXPECT_EQ(Requests(),
            "rpush a 1, del b, multi, rpoplpush a b, rpoplpush a b, rpush b 2, exec, rpush c 1");
}

TEST_F(WriteGroups, AGroupThatFailsLeavesEveryKeyOfItsCommandsInDoubt) {
  Push(kA, "1");
  queue_.Add({.keys = {kA, kB}, .grouping = Grouping::kOpens}, {"rpoplpush", "a", "b"});
  EXPECT_EQ(Requests(), "multi, rpush a 1, rpoplpush a b, exec");
  queue_.OnReplies("+OK\r\n+QUEUED\r\n+QUEUED\r\n-UNCERTAIN\r\n", 0);
  EXPECT_EQ(queue_.doubts(), (std::set{kA, kB}));
}

TEST_F(WriteGroups, TheOffsetPassesOnlyCommandsThatAreAllDone) {
  uint64_t offset = 0;
  for (const StoredKey& key : {kA, kB, kA}) {
    Push(key, "item");
    queue_.Mark(++offset);
  }
  Requests();
  queue_.OnReplies("+OK\r\n+QUEUED\r\n+QUEUED\r\n", 0);
  EXPECT_EQ(queue_.offset(), 0U);
  queue_.OnReplies("*2\r\n:1\r\n:2\r\n", 0);
  EXPECT_EQ(queue_.offset(), 1U);
  queue_.OnReplies(":1\r\n", 0);
  EXPECT_EQ(queue_.offset(), 3U);
  EXPECT_TRUE(queue_.is_idle() && queue_.doubts().empty());
}

TEST_F(WriteGroups, AnErrorInAGroupLeavesItsKeyInDoubt) {
  for (const StoredKey& key : {kA, kA, kB, kB}) Push(key, "item");
  Requests();
  const std::string queued = "+OK\r\n+QUEUED\r\n+QUEUED\r\n";
  queue_.OnReplies(queued + "*2\r\n:1\r\n-WRONGTYPE\r\n" + queued + "-UNCERTAIN\r\n", 0);
  EXPECT_EQ(queue_.doubts(), (std::set{kA, kB}));
}

TEST_F(WriteGroups, TheEarliestExpiryOfAGroupCounts) {
  Push(kA, "1");
  queue_.Add({.keys = {kA}, .good_until_ms = 5, .grouping = Grouping::kOpens}, {"lpop", "a"});
  Requests();
  queue_.OnReplies("+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n:1\r\n$1\r\n1\r\n", 5);
  EXPECT_EQ(queue_.doubts(), std::set{kA});
}

TEST_F(WriteGroups, ARepeatedValueDoesNotTakeGatheredChangesToAnotherDatabase) {
  queue_.Add({Kind::kValue, 1, {{1, "a"}}}, {"set", "a", "1"});
  queue_.Add({Kind::kValue, 0, {kA}}, {"set", "a", "0"});
  Requests();
  Push({1, "b"}, "item");
  queue_.OnReplies("+OK\r\n-NOREPLICAS\r\n+OK\r\n+OK\r\n", 0);
  EXPECT_EQ(Requests(), "select 1, set a 1");
  queue_.OnReplies("+OK\r\n+OK\r\n", 0);
  EXPECT_EQ(Requests(), "rpush b item");
}

}  // namespace

}  // namespace cartwheel::server::write_queue_test
