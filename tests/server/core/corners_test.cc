// Corners of commands that clients of Redis 7.4 rely on, at a node alone and in a cluster.
#include <string>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/server/cluster_tester.h"
#include "tests/server/one_line.h"

namespace cartwheel::server::corners_test {
namespace {

using testing::HasSubstr;
using testing::Not;

class Corners : public testing::TestWithParam<size_t> {
 protected:
  size_t last() const { return GetParam() - 1; }
  // Returns the replies, with spaces between them.
  std::string Say(std::initializer_list<std::string_view> lines) {
    std::string replies;
    for (const std::string_view line : lines)
      replies += (replies.empty() ? "" : " ") + InOneLine(cluster_.Ask(last(), "client", line));
    return replies;
  }
  void Configure(std::string_view option) {
    for (size_t node = 0; node < GetParam(); ++node)
      ASSERT_EQ(cluster_.Run(node, fmt::format("CONFIG SET {}", option)), "OK");
  }

  ClusterTester cluster_{GetParam()};
};

TEST_P(Corners, NoCommandBlocksInAScript) {
  for (const std::string_view call :
       {"'blpop', 'k', 0", "'brpop', 'k', 0", "'brpoplpush', 'k', 'k', 0", "'bzpopmin', 'k', 0",
        "'bzpopmax', 'k', 0", "'blmove', 'k', 'k', 'LEFT', 'LEFT', 0"})
    EXPECT_EQ(Say({fmt::format("EVAL \"return redis.call({})\" 1 k", call)}), "nil") << call;
  EXPECT_EQ(Say({R"lua(EVAL "return redis.call('wait', 5, 0)" 0)lua",
                 R"lua(EVAL "return redis.call('waitaof', 0, 5, 0)" 0)lua"}),
            "0 [0 0]");
}

TEST_P(Corners, ScriptsHaveAClockAndNothingElseOfTheSystem) {
  EXPECT_EQ(Say({R"lua(EVAL "return {type(os.clock()), (next(os)), (next(os, 'clock'))}" 0)lua",
                 R"lua(EVAL "os.exit()" 0)lua"}),
            R"(["number" "clock"] -ERR)");
}

TEST_P(Corners, HexadecimalDigitsHaveAnyCount) {
  EXPECT_EQ(
      Say({R"lua(EVAL "return {bit.tohex(255, -2^31), bit.tohex(255), bit.tohex(255, 2)}" 0)lua"}),
      R"(["000000FF" "000000ff" "ff"])");
}

TEST_P(Corners, AWrongRangeOfBitsIsAnErrorWithoutTheKeyToo) {
  EXPECT_EQ(Say({"BITCOUNT k 0", "BITCOUNT k a b", "BITPOS k 1 0 1 BITS", "BITCOUNT k 0 1"}),
            "-ERR -ERR -ERR 0");
}

TEST_P(Corners, MaxmemoryOfOneRefusesWhatNeedsRoom) {
  Say({"SET k 1"});
  Say({"CONFIG SET maxmemory 1"});
  EXPECT_EQ(
      Say({"SET k 2", R"lua(EVAL "return redis.call('incr', 'k')" 1 k)lua", "GET k", "DEL k"}),
      R"(-OOM -OOM "1" 1)");
}

TEST_P(Corners, AnExpiredKeyDoesNotCountAfterAFlush) {
  Say({"SET string 1 PX 5", "SADD set 1", "PEXPIRE set 5"});
  cluster_.Advance(10'000);
  EXPECT_EQ(Say({"FLUSHDB", "SET k 1 EX 100", "DBSIZE"}), "OK OK 1");
}

TEST_P(Corners, AnOptionThatIsSetAtTheStartTakesTheValueThatItHas) {
  EXPECT_EQ(Say({"CONFIG SET databases 16", "CONFIG SET databases 8"}), "OK -ERR");
}

TEST_P(Corners, ALibraryCanTakeANameThatAnotherHasGivenUp) {
  const auto load = [](std::string_view library, std::string_view function) {
    return fmt::format(
        R"lua(FUNCTION LOAD REPLACE "#!lua name={0}\nredis.register_function('{1}', function() return '{0}' end)")lua",
        library, function);
  };
  EXPECT_EQ(Say({load("a", "f"), load("b", "F"), load("a", "g"), load("b", "f")}),
            R"("a" -ERR "a" "b")");
  cluster_.Advance(20'000);
  EXPECT_EQ(Say({"FCALL f 0", "FCALL g 0"}), R"("b" "a")");
}

TEST_P(Corners, ATransactionThatOnlyWritesInvalidatesOnce) {
  cluster_.Run(last(), "cache", "HELLO 3");
  cluster_.Run(last(), "cache", "CLIENT TRACKING ON BCAST");
  cluster_.Advance(200'000);
  cluster_.at(last()).Take("cache");
  cluster_.at(last()).Receive("cache", "MULTI\r\nINCR counter\r\nEXEC\r\n");
  cluster_.Advance(200'000);
  const std::string got = cluster_.at(last()).Take("cache");
  EXPECT_THAT(got, HasSubstr("counter"));
  EXPECT_EQ(got.find("counter"), got.rfind("counter"));
}

TEST_P(Corners, AnInvalidationComesBehindTheReplyToTheWrite) {
  for (const std::string_view line : {"HELLO 3", "CLIENT TRACKING ON", "GET k"})
    cluster_.Run(last(), "cache", line);
  cluster_.at(last()).Receive("cache", "INCR k\r\n");
  cluster_.Advance(20'000);
  EXPECT_EQ(cluster_.at(last()).Take("cache"),
            ":1\r\n>2\r\n$10\r\ninvalidate\r\n*1\r\n$1\r\nk\r\n");
}

TEST_P(Corners, AnInvalidationReachesABlockedClient) {
  for (const std::string_view line : {"HELLO 3", "CLIENT TRACKING ON", "GET k"})
    cluster_.Run(last(), "cache", line);
  cluster_.at(last()).Receive("cache", "BLPOP queue 0\r\n");
  Say({"INCR k"});
  cluster_.Advance(20'000);
  EXPECT_THAT(cluster_.at(last()).Take("cache"), HasSubstr("invalidate"));
}

TEST(CornersAlone, AnInvalidationReachesABlockedClient) {
  ServerTester redis;
  redis.Exchange("cache", "HELLO 3\r\nCLIENT TRACKING ON\r\nGET k\r\nBLPOP queue 0\r\n");
  redis.Run("writer", "INCR k");
  EXPECT_THAT(redis.Take("cache"), HasSubstr("invalidate"));
}

TEST_P(Corners, WhatAScriptPublishesToItsClientComesBehindItsReply) {
  for (const std::string_view line : {"HELLO 3", "SUBSCRIBE c"}) cluster_.Run(last(), "ear", line);
  cluster_.at(last()).Receive("ear", "EVAL \"redis.call('publish', 'c', 'm') return 7\" 0\r\n");
  cluster_.Advance(20'000);
  EXPECT_THAT(cluster_.at(last()).Take("ear"), testing::StartsWith(":7\r\n>3\r\n"));
}

TEST_P(Corners, BlockedClientsAndTheirKeysAreCountedAtTheirNode) {
  Say({"XGROUP CREATE s g $ MKSTREAM"});
  cluster_.at(last()).Receive("popper", "BLPOP s2 l 0\r\n");
  cluster_.at(last()).Receive("reader", "XREADGROUP GROUP g c BLOCK 0 STREAMS s >\r\n");
  cluster_.Advance(20'000);
  EXPECT_THAT(cluster_.Ask(last(), "client", "INFO clients").text,
              testing::AllOf(HasSubstr("blocked_clients:2\r"), HasSubstr("total_blocking_keys:3\r"),
                             HasSubstr("keys_on_nokey:1\r")));
}

TEST_P(Corners, WritesAreRefusedWithoutEnoughReplicas) {
  const std::string_view script = R"lua(EVAL "return redis.call('incr', 'k')" 1 k)lua";
  Configure(fmt::format("min-replicas-to-write {}", GetParam() - 1));
  EXPECT_EQ(Say({"SET k 1", script}), "OK 2");
  Configure(fmt::format("min-replicas-to-write {}", GetParam()));
  EXPECT_EQ(Say({"SET k 1", script, "GET k"}), R"(-NOREPLICAS -NOREPLICAS "2")");
}

TEST_P(Corners, AnOptionThatDecidesAReplyIsSetAtAllNodes) {
  Say({"CONFIG SET stream-node-max-entries 2", "XADD s 1 f v", "XADD s 2 f v", "XADD s 3 f v"});
  EXPECT_EQ(Say({"XTRIM s MAXLEN ~ 1"}), "2");
}

TEST_P(Corners, TheWaitOfABlockedClientIsNotSlow) {
  cluster_.at(last()).Receive("waiter", "BLPOP queue 0.1\r\n");
  ServerTester::command_takes_us = 1'000'000;
  cluster_.Advance(20'000);
  ServerTester::command_takes_us = 0;
  cluster_.Advance(100'000);
  EXPECT_EQ(cluster_.at(last()).Take("waiter"), "*-1\r\n");
  EXPECT_EQ(Say({"SLOWLOG LEN"}), "0");
}

TEST_P(Corners, ReadsCountAsUsesFromTheFirstTouchOn) {
  Say({"SET k 1"});
  cluster_.Advance(3'000'000);
  EXPECT_EQ(Say({"TOUCH k", "OBJECT IDLETIME k"}), "1 0");
  cluster_.Advance(2'200'000);
  EXPECT_EQ(Say({"OBJECT IDLETIME k", "GET k", "OBJECT IDLETIME k"}), R"(2 "1" 0)");
}

TEST_P(Corners, WithNoTouchOnlyTouchCountsAsAUse) {
  Configure("maxmemory-policy allkeys-lru");
  Say({"SET k 1", "TOUCH k", "CLIENT NO-TOUCH ON"});
  cluster_.Advance(3'200'000);
  for (const std::string_view read :
       {"GET k", "MGET k a b c", R"lua(EVAL "return redis.call('get', KEYS[1])" 1 k)lua",
        R"lua(EVAL "return redis.call('get', KEYS[1])" 4 k a b c)lua"}) {
    for (size_t node = 0; node < GetParam(); ++node) {
      cluster_.Run(node, "CLIENT NO-TOUCH ON");
      EXPECT_THAT(cluster_.Run(node, read), HasSubstr("\"1\""));
    }
    for (size_t node = 0; node < GetParam(); ++node)
      EXPECT_GE(cluster_.Ask(node, "client", "OBJECT IDLETIME k").integer, 2) << read;
  }
  EXPECT_EQ(Say({"TOUCH k", "OBJECT IDLETIME k"}), "1 0");
}

TEST_P(Corners, RestoredKeysHaveTheirIdleTimeOrFrequencyAtEveryNode) {
  const auto check = [&](std::string_view policy, std::string_view use) {
    Say({fmt::format("CONFIG SET maxmemory-policy {}", policy)});  // at one node only
    EXPECT_EQ(
        Say({"SET k 1",
             fmt::format(
                 R"lua(EVAL "for _, key in ipairs(KEYS) do )lua"
                 R"lua(redis.call('restore', key, 0, redis.call('dump', 'k'), '{0}', 100) end" 2 a{0} b{0})lua",
                 use)}),
        "OK nil");
    for (size_t node = 0; node < GetParam(); ++node) {
      for (const char key : {'a', 'b'})
        EXPECT_EQ(cluster_.Run(node, fmt::format("OBJECT {0} {1}{0}", use, key)), "(integer) 100");
    }
  };
  check("allkeys-lru", "IDLETIME");
  check("allkeys-lfu", "FREQ");
  EXPECT_EQ(Say({"CONFIG SET maxmemory-policy noeviction"}), "OK");
  EXPECT_THAT(cluster_.Run(0, "OBJECT FREQ k"), HasSubstr("not tracked"));
}

INSTANTIATE_TEST_SUITE_P(Nodes, Corners, testing::Values(1, 3, 5),
                         testing::PrintToStringParamName());

TEST(CornersAlone, TheMemoryOfLuaIsShownWithoutGarbageAndWithoutFunctions) {
  ServerTester redis;
  std::string info;
  const auto field = [&info](const std::string& name) {
    return std::stoul(info.substr(info.find(name + ':') + name.size() + 1));
  };
  const std::string script = R"lua(EVAL "return #{}" 0)lua";
  redis.Run("client", script);
  info = redis.Exchange("client", "INFO memory\r\n");
  const size_t before = field("used_memory_lua");
  for (int i = 0; i < 1000; ++i) redis.Run("client", script);
  redis.Run("client",
            R"lua(FUNCTION LOAD "#!lua name=a\nredis.register_function('f', function() end)")lua");
  info = redis.Exchange("client", "INFO memory\r\n");
  EXPECT_LT(field("used_memory_lua"), before + 4096);
  EXPECT_GT(field("used_memory_vm_functions"), 0U);
  EXPECT_EQ(field("used_memory_vm_total"),
            field("used_memory_vm_eval") + field("used_memory_vm_functions"));
}

TEST(CornersAlone, TheLargestClientGoesWhenAllTakeTooMuch) {
  ServerTester redis;
  const std::string unfinished = "*2\r\n$4\r\nECHO\r\n$900000\r\n" + std::string(600'000, 'x');
  redis.Run("spared", "CLIENT NO-EVICT ON");
  for (const std::string_view client : {"spared", "large"}) redis.Receive(client, unfinished);
  EXPECT_THAT(redis.Run("c", "CONFIG SET maxmemory-clients 101%"),
              HasSubstr("less or equal to 100"));
  EXPECT_EQ(redis.Run("c", "CONFIG SET maxmemory-clients 1mb"), "OK");
  redis.Advance(200'000);
  EXPECT_THAT(redis.Run("c", "INFO stats"), HasSubstr("evicted_clients:1"));
  EXPECT_THAT(redis.Run("c", "CLIENT LIST"), HasSubstr("flags=e"));
}

TEST(CornersAlone, AnOptionWithoutEffectIsReadBackByItsNameAlone) {
  ClusterTester node(1);
  const auto get = [&](std::string_view pattern) {
    return InOneLine(node.Ask(0, "client", fmt::format("CONFIG GET {}", pattern)));
  };
  node.Run(0, "CONFIG SET HZ 50 masterauth secret");
  EXPECT_EQ(get("hz masterauth"), R"(["hz" "50"])");
  EXPECT_EQ(get("h?"), "[]");
  EXPECT_EQ(get("*of"), R"(["replicaof" "" "slaveof" ""])");
}

TEST(CornersAlone, KeysThatExpireInAPauseGoAtItsEnd) {
  ServerTester redis;
  redis.Run("c", "SET k 1 PX 10");
  redis.Run("c", "CLIENT PAUSE 50000 WRITE");
  redis.Advance(210'000);
  EXPECT_THAT(redis.Run("c", "INFO stats"), HasSubstr("expired_keys:0"));
  redis.Run("c", "CLIENT UNPAUSE");
  redis.Advance(1);
  EXPECT_THAT(redis.Run("c", "INFO stats"), HasSubstr("expired_keys:1"));
}

TEST(CornersAlone, AnEmptyLineUsesUpASkippedReply) {
  EXPECT_EQ(ServerTester().Exchange("c", "CLIENT REPLY SKIP\r\n  \r\nPING\r\n"), "+PONG\r\n");
}

TEST(CornersAlone, AWrongNumberOfKeysIsAnInvalidArgument) {
  EXPECT_THAT(ServerTester().Run("c", "COMMAND GETKEYS ZINTER 9 a"),
              HasSubstr("Invalid arguments"));
}

TEST(CornersAlone, AMonitorMayRunAScriptThatWritesNothing) {
  ServerTester redis;
  redis.Run("c", "MONITOR");
  EXPECT_THAT(redis.Exchange("c", "EVAL \"#!lua flags=no-writes\\nreturn 7\" 0\r\n"),
              HasSubstr(":7\r\n"));
  EXPECT_THAT(redis.Exchange("c", "EVAL \"return 7\" 0\r\n"), HasSubstr("-ERR Replica"));
}

TEST(CornersAlone, HyperLogLogPassesItsOwnTest) {
  EXPECT_EQ(ServerTester().Run("c", "PFSELFTEST"), "OK");
}

TEST(CornersAlone, ABlockedCommandIsInTheSlowLogOnceItIsServed) {
  ClusterTester node(1);
  node.Run(0, "CONFIG SET slowlog-log-slower-than 0");
  node.at(0).Receive("waiter", "BLPOP queue 0\r\n");
  EXPECT_THAT(InOneLine(node.Ask(0, "client", "SLOWLOG GET")), Not(HasSubstr("BLPOP")));
  node.Run(0, "RPUSH queue a");
  EXPECT_THAT(InOneLine(node.Ask(0, "client", "SLOWLOG GET")), HasSubstr("BLPOP"));
}

}  // namespace
}  // namespace cartwheel::server::corners_test
