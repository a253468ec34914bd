// PUBLISH and PUBSUB count the subscribers of all nodes.
#include "server/invoke/remote_subscribers.h"

#include <string>
#include <variant>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/server/cluster_tester.h"

namespace cartwheel::server::remote_subscribers_test {
namespace {

using testing::Not;
using testing::StartsWith;

constexpr std::string_view kConfirmed = "*3\r\n$9\r\nsubscribe\r\n$4\r\nnews\r\n:1\r\n";

Config WithClientPort() {
  Config config = ServerTester::InMemory();
  config.cluster_client_port = 91;
  return config;
}

class SubscribersOfThree : public testing::Test {
 protected:
  // Returns what the client gets without time passing.
  std::string Send(size_t node, std::string_view client, const std::string& lines) {
    cluster_.at(node).Receive(client, lines + "\r\n");
    cluster_.Settle();
    return cluster_.at(node).Take(client);
  }
  int64_t NumSub(size_t node, std::string_view client = "client") {
    return cluster_.Ask(node, client, "PUBSUB NUMSUB news").elements.at(1).integer;
  }

  ClusterTester cluster_{3, {}, WithClientPort()};
};

TEST_F(SubscribersOfThree, AreCountedAtEveryNode) {
  Send(0, "a", "SUBSCRIBE news\r\nPSUBSCRIBE n*");
  Send(1, "a", "SUBSCRIBE news art\r\nPSUBSCRIBE n* x*");
  Send(1, "b", "SUBSCRIBE news");
  Send(2, "a", "SSUBSCRIBE news");
  for (size_t node = 0; node < 3; ++node) {
    EXPECT_EQ(NumSub(node), 3);
    EXPECT_EQ(cluster_.Run(node, "PUBLISH news m"), "(integer) 5");
    EXPECT_EQ(cluster_.Run(node, "SPUBLISH news m"), "(integer) 1");
    EXPECT_EQ(cluster_.Run(node, "PUBSUB CHANNELS"), "1) \"art\"\n2) \"news\"");
    EXPECT_EQ(cluster_.Run(node, "PUBSUB CHANNELS a*"), "1) \"art\"");
    EXPECT_EQ(cluster_.Run(node, "PUBSUB NUMPAT"), "(integer) 2");
    EXPECT_EQ(cluster_.Run(node, "PUBSUB SHARDCHANNELS"), "1) \"news\"");
    EXPECT_EQ(cluster_.Run(node, "PUBSUB SHARDNUMSUB news"), "1) \"news\"\n2) (integer) 1");
    EXPECT_EQ(cluster_.Run(node, "EVAL \"return redis.call('publish', 'news', 'm')\" 0"),
              "(integer) 5");
  }
  for (const char* line : {"MULTI", "SET k v", "SPUBLISH news m"}) cluster_.Run(1, line);
  EXPECT_EQ(cluster_.Run(1, "EXEC"), "1) OK\n2) (integer) 1");
}

TEST_F(SubscribersOfThree, GoWhenTheyLeaveOrTheirNodeIsCutOff) {
  for (const char* client : {"a", "b", "c"}) Send(1, client, "SUBSCRIBE news");
  Send(1, "a", "UNSUBSCRIBE");
  EXPECT_EQ(NumSub(0), 2);
  cluster_.at(1).Disconnect("b");
  EXPECT_EQ(cluster_.at(1).server().NextDeadline(), 0);
  cluster_.Settle();
  EXPECT_EQ(NumSub(0), 1);
  cluster_.CutOff(1);
  EXPECT_EQ(NumSub(0), 0);
  EXPECT_EQ(Send(1, "d", "SUBSCRIBE news"), kConfirmed);
  cluster_.HealAll();
  EXPECT_EQ(NumSub(0), 2);
}

TEST_F(SubscribersOfThree, AreToldInSeveralMessagesIfTheyAreMany) {
  const std::string name(60'000, 'n');
  for (int i = 0; i < 10; ++i) Send(1, "a", "SUBSCRIBE " + name + std::to_string(i));
  cluster_.Cut(0, 1);
  cluster_.HealAll();
  EXPECT_EQ(cluster_.Ask(0, "client", "PUBSUB CHANNELS").elements.size(), 10U);
}

TEST_F(SubscribersOfThree, AreKnownEverywhereBeforeTheyHaveTheirReply) {
  cluster_.Stall(2);
  EXPECT_EQ(Send(0, "a", "SUBSCRIBE news\r\nPING"), "");
  cluster_.Resume(2);
  EXPECT_THAT(cluster_.at(0).Take("a"), StartsWith(kConfirmed));
  EXPECT_EQ(NumSub(2), 1);
}

TEST_F(SubscribersOfThree, AreKnownEverywhereBeforeTheirTransactionHasItsReply) {
  cluster_.Stall(2);
  EXPECT_EQ(Send(0, "a", "MULTI\r\nPING\r\nSUBSCRIBE news\r\nEXEC"),
            "+OK\r\n+QUEUED\r\n+QUEUED\r\n");
  cluster_.Resume(2);
  EXPECT_EQ(cluster_.at(0).Take("a"), "*2\r\n+PONG\r\n" + std::string(kConfirmed));
  EXPECT_EQ(NumSub(2), 1);
}

TEST_F(SubscribersOfThree, AUserThatATransactionAddsIsKnownEverywhereBeforeItsReply) {
  Send(0, "a", "MULTI\r\nSET k v\r\nACL SETUSER ann on\r\nPING");
  EXPECT_EQ(cluster_.Ask(0, "a", "EXEC").elements.size(), 3U);
  Send(0, "a", "MULTI\r\nACL DELUSER ann\r\nPING");
  cluster_.Stall(2);
  EXPECT_EQ(Send(0, "a", "EXEC\r\nPING"), "");
  cluster_.Resume(2);
  cluster_.Advance(10'000);
  EXPECT_EQ(cluster_.at(0).Take("a"), "*2\r\n:1\r\n+PONG\r\n+PONG\r\n");
  EXPECT_EQ(cluster_.Run(2, "ACL USERS"), "1) \"default\"");
}

TEST_F(SubscribersOfThree, GetNoMessageBeforeTheConfirmationInResp3) {
  Send(0, "a", "HELLO 3");
  cluster_.Stall(2);
  Send(0, "a", "SUBSCRIBE news\r\nBLPOP never 0");
  cluster_.Run(0, "PUBLISH news first");
  EXPECT_EQ(cluster_.at(0).Take("a"), "");
  cluster_.Resume(2);
  cluster_.Advance(10'000);
  cluster_.Run(0, "PUBLISH news second");
  const auto pushes = cluster_.at(0).TakeReplies("a");
  ASSERT_EQ(pushes.size(), 3U);
  EXPECT_EQ(pushes[0].elements[0].text, "subscribe");
  EXPECT_EQ(pushes[1].elements[2].text, "first");
}

TEST_F(SubscribersOfThree, WaitForASilentNodeOnceAndNotForLong) {
  cluster_.Stall(2);
  Send(0, "a", "SUBSCRIBE news");
  Send(0, "gone", "SUBSCRIBE news");
  cluster_.at(0).Disconnect("gone");
  cluster_.Advance(RemoteSubscribers::kMostWaitUs);
  EXPECT_EQ(cluster_.at(0).Take("a"), kConfirmed);
  EXPECT_EQ(Send(0, "b", "SUBSCRIBE news"), kConfirmed);
  cluster_.Resume(2);
  cluster_.Stall(2);
  EXPECT_EQ(Send(0, "c", "SUBSCRIBE news"), "") << "the node has caught up in between";
  cluster_.Cut(0, 2);
  EXPECT_EQ(cluster_.at(0).Take("c"), kConfirmed);
}

TEST_F(SubscribersOfThree, AddUpForClientsThatAskEveryNode) {
  for (size_t node = 0; node < 3; ++node) {
    Send(node, "a", "SUBSCRIBE news");
    cluster_.at(node).Connect(
        "port", {.address = "127.0.0.1:1", .local_address = "127.0.0.1:91", .loopback = true});
    cluster_.Run(node, "reader", "READONLY");
  }
  for (size_t node = 0; node < 3; ++node) {
    EXPECT_EQ(NumSub(node, "port"), 1);
    EXPECT_EQ(NumSub(node, "reader"), node == 0 ? 3 : 0);
  }
  EXPECT_EQ(cluster_.Run(1, "reader", "PUBSUB CHANNELS"), "(empty array)");
  EXPECT_EQ(cluster_.Run(1, "port", "PUBLISH news m"), "(integer) 3") << "it goes to one node";
  cluster_.Run(1, "CONFIG SET dyn-one-coordinator no");
  EXPECT_EQ(NumSub(1, "reader"), 1);
}

}  // namespace
}  // namespace cartwheel::server::remote_subscribers_test
