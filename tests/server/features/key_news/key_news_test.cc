// Keyspace notifications and CLIENT TRACKING, for a client at any node.
#include <string>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/server/cluster_tester.h"
#include "tests/server/one_line.h"

namespace cartwheel::server::key_news_test {
namespace {

using testing::HasSubstr;

// Returns the pushed invalidation of one key.
std::string InvalidationOf(std::string_view key) {
  return fmt::format(">2\r\n$10\r\ninvalidate\r\n*1\r\n${}\r\n{}\r\n", key.size(), key);
}
constexpr std::string_view kAllVoid = ">2\r\n$10\r\ninvalidate\r\n_\r\n";

class News : public testing::TestWithParam<size_t> {
 protected:
  size_t nodes() const { return GetParam(); }
  void Listen(std::string_view classes) {
    ASSERT_EQ(cluster_.Run(0, fmt::format("CONFIG SET notify-keyspace-events {}", classes)), "OK");
    for (size_t node = 0; node < nodes(); ++node) cluster_.Run(node, "ear", "PSUBSCRIBE __key*");
    cluster_.Advance(20'000);
  }
  void ExpectEverywhere(std::string_view events) {
    cluster_.Advance(20'000);
    for (size_t node = 0; node < nodes(); ++node) {
      std::string heard;
      for (const resp::Reply& message : cluster_.at(node).TakeReplies("ear"))
        heard += (heard.empty() ? "" : " ") + message.elements.at(3).text;
      EXPECT_EQ(heard, events) << "at node " << node;
    }
  }
  void Track(size_t node, std::string_view options = "") {
    cluster_.Run(node, "cache", "HELLO 3");
    ASSERT_EQ(cluster_.Run(node, "cache", fmt::format("CLIENT TRACKING ON {}", options)), "OK");
    Pushed(node);
  }
  std::string Pushed(size_t node) {
    cluster_.Advance(200'000);
    return cluster_.at(node).Take("cache");
  }

  ClusterTester cluster_{GetParam()};
};

TEST_P(News, EachEventComesOnceAtEveryNode) {
  Listen("KA");
  for (size_t node = 0; node < nodes(); ++node) {
    for (const std::string_view line : {"SET k 1", "INCR k", "EXPIRE k 99", "DEL k", "DEL k"})
      cluster_.Run(node, line);
    ExpectEverywhere("set incrby expire del");
  }
}

TEST_P(News, OnlyTheChosenClassesAreTold) {
  Listen("Kl");
  for (const std::string_view line : {"SET k 1", "RPUSH l a", "LPOP l"}) cluster_.Run(0, line);
  ExpectEverywhere("rpush lpop");
}

TEST_P(News, ATransactionAndAScriptTellEachOfTheirEvents) {
  Listen("KA");
  for (const std::string_view line :
       {"MULTI", "SADD k a", "SREM k a", "EXEC", "EVAL \"redis.call('hset','k','f',1)\" 1 k"})
    cluster_.Run(nodes() - 1, line);
  ExpectEverywhere("sadd srem del hset");
}

TEST_P(News, AKeyThatAScriptReadsIsTrackedThoughItIsNotDeclared) {
  cluster_.Run(0, "SET k 1");
  for (size_t node = 0; node < nodes(); ++node) {
    Track(node);
    for (const std::string_view line :
         {R"lua(EVAL "return redis.call('get', 'k')" 0)lua",
          R"lua(EVAL "return redis.call('get', 'k')" 1 {k}other)lua",
          R"lua(EVAL_RO "return redis.call('get', 'k')" 1 {k}other)lua"}) {
      SCOPED_TRACE(fmt::format("{} at node {}", line, node));
      EXPECT_THAT(cluster_.Run(node, "cache", line), testing::StartsWith("\""));
      EXPECT_EQ(Pushed(node), "");
      cluster_.Run(0, "INCR k");
      EXPECT_EQ(Pushed(node), InvalidationOf("k"));
    }
  }
}

TEST_P(News, AKeyOfAnyKindExpiresOnce) {
  Listen("Kx");
  for (const std::string_view line : {"SET k v", "INCR k", "HSET k f v", "XADD k * f v"}) {
    SCOPED_TRACE(line);
    cluster_.Run(0, line);
    cluster_.Run(0, "PEXPIRE k 50");
    cluster_.Advance(4'000'000);
    ExpectEverywhere("expired");
  }
}

TEST_P(News, AFieldExpiresOnceAndTheLastOneTakesTheKey) {
  cluster_.Run(0, "HSET k f v");
  Listen("KA");
  cluster_.Run(0, "HPEXPIRE k 50 FIELDS 1 f");
  cluster_.Advance(4'000'000);
  ExpectEverywhere("hexpire hexpired del");
  EXPECT_EQ(cluster_.Run(nodes() - 1, "DBSIZE"), "(integer) 0");
}

TEST_P(News, AKeyThatWasReadIsInvalidatedOnce) {
  for (size_t node = 0; node < nodes(); ++node) {
    SCOPED_TRACE(node);
    Track(node);
    cluster_.Run(node, "cache", "GET k");
    cluster_.Run(0, "SET k 1");
    EXPECT_EQ(Pushed(node), InvalidationOf("k"));
    cluster_.Run(0, "SET k 2");
    EXPECT_EQ(Pushed(node), "");
  }
}

TEST_P(News, AFlushVoidsACacheWithOneMessage) {
  for (size_t node = 0; node < nodes(); ++node) {
    SCOPED_TRACE(node);
    for (const std::string_view line : {"SET a 1", "SET b 1"}) cluster_.Run(0, line);
    Track(node);
    for (const std::string_view line : {"GET a", "GET b"}) cluster_.Run(node, "cache", line);
    cluster_.Run(0, "FLUSHALL");
    EXPECT_EQ(Pushed(node), kAllVoid);
    cluster_.at(node).Receive("cache", "MULTI\r\nFLUSHDB\r\nEXEC\r\n");
    EXPECT_EQ(Pushed(node), "+OK\r\n+QUEUED\r\n*1\r\n+OK\r\n" + std::string(kAllVoid));
  }
}

TEST_P(News, ABroadcastTellsOfItsPrefixAlone) {
  const size_t node = cluster_.NodesFor("user:1").back();
  Track(node, "BCAST PREFIX user:");
  cluster_.Run(0, "SET other 1");
  cluster_.Run(0, "SET user:1 1");
  EXPECT_THAT(Pushed(node), testing::AllOf(HasSubstr(InvalidationOf("user:1")),
                                           testing::Not(HasSubstr("other"))));
}

TEST_P(News, ABroadcastTellsOfEachWriteOnceAndWithoutDelay) {
  const size_t node = cluster_.NodesFor("k").back();
  Track(node, "BCAST");
  for (const char* const write : {"SET k 1", "INCR k", "GETDEL k", "HSET k f 1 g 2", "DEL k"}) {
    cluster_.Run(0, write);
    cluster_.Advance(5'000);
    EXPECT_EQ(cluster_.at(node).Take("cache"), InvalidationOf("k")) << write;
    EXPECT_EQ(Pushed(node), "") << write;
  }
}

TEST_P(News, WithOptInOnlyTheNextReadIsTracked) {
  Track(0, "OPTIN");
  for (const std::string_view line : {"GET a", "CLIENT CACHING YES", "GET b", "GET c"})
    cluster_.Run(0, "cache", line);
  for (const std::string_view line : {"SET a 1", "SET b 1", "SET c 1"}) cluster_.Run(0, line);
  EXPECT_EQ(Pushed(0), InvalidationOf("b"));
}

TEST_P(News, WithNoLoopAClientHearsNothingOfItsOwnWrite) {
  for (size_t node = 0; node < nodes(); ++node) {
    SCOPED_TRACE(node);
    Track(node, "NOLOOP");
    cluster_.Run(node, "cache", "GET k");
    cluster_.Run(0, "INCR k");
    EXPECT_EQ(Pushed(node), InvalidationOf("k"));
    for (const std::string_view write :
         {"INCR k", "SET k 5", "EVAL \"redis.call('SET','k',6)\" 1 k"}) {
      cluster_.Run(node, "cache", "GET k");
      cluster_.Run(node, "cache", write);
      EXPECT_EQ(Pushed(node), "") << write;
    }
  }
}

TEST_P(News, WithNoLoopAReadBehindItsOwnWriteIsTracked) {
  for (size_t node = 0; node < nodes(); ++node) {
    SCOPED_TRACE(node);
    Track(node, "NOLOOP");
    for (const std::string_view requests :
         {"MULTI\r\nSET k 1\r\nGET k\r\nEXEC\r\n", "SET k 1\r\nGET k\r\n",
          "EVAL \"redis.call('SET','k',1) return redis.call('GET','k')\" 1 k\r\n"}) {
      cluster_.at(node).Receive("cache", requests);
      EXPECT_THAT(Pushed(node), testing::Not(HasSubstr("invalidate"))) << requests;
      cluster_.Run(0, "SET k 2");
      EXPECT_EQ(Pushed(node), InvalidationOf("k")) << requests;
    }
  }
}

TEST_P(News, TheReplyToAReadThatHasWaitedIsInvalidated) {
  const size_t node = nodes() - 1;
  Track(node);
  cluster_.at(node).Receive("cache", "XREAD BLOCK 0 STREAMS s 0\r\n");
  EXPECT_EQ(Pushed(node), "");
  cluster_.Run(0, "XADD s 1-1 f v");
  EXPECT_THAT(Pushed(node),
              testing::AllOf(HasSubstr("1-1"), testing::EndsWith(InvalidationOf("s"))));
}

INSTANTIATE_TEST_SUITE_P(Nodes, News, testing::Values(1, 3, 5), testing::PrintToStringParamName());

using NewsInAFault = News;

TEST_P(NewsInAFault, ANodeThatLosesItsPeersInvalidatesEachKeyByName) {
  Track(1);
  cluster_.Run(1, "cache", "GET k");
  cluster_.CutOff(1);
  EXPECT_EQ(Pushed(1), InvalidationOf("k"));
}

TEST_P(NewsInAFault, ABroadcastDoesNotWaitLongForASlowOwner) {
  const std::vector<size_t> order = cluster_.NodesFor("k");
  Track(order.back(), "BCAST");
  cluster_.Stall(order[1]);
  cluster_.Run(order[0], "SET k 1");
  cluster_.Advance(20'000);
  EXPECT_THAT(Pushed(order.back()), HasSubstr(InvalidationOf("k")));
}

TEST_P(NewsInAFault, ANodeThatWasAwayLearnsTheClassesOfEvents) {
  cluster_.CutOff(2);
  ASSERT_EQ(cluster_.Run(0, "CONFIG SET notify-keyspace-events Ex"), "OK");
  cluster_.HealAll();
  EXPECT_EQ(InOneLine(cluster_.Ask(2, "client", "CONFIG GET notify-keyspace-events")),
            R"(["notify-keyspace-events" "xE"])");
}

INSTANTIATE_TEST_SUITE_P(Nodes, NewsInAFault, testing::Values(3, 5),
                         testing::PrintToStringParamName());

}  // namespace
}  // namespace cartwheel::server::key_news_test
