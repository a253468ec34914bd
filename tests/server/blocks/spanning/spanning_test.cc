// Spanning blocks on six nodes, as their clients see them.
#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cluster/members/work_notice.h"
#include "tests/random.h"
#include "tests/server/cluster_tester.h"

namespace cartwheel::server::spanning_test {
namespace {

using testing::AllOf;
using testing::AnyOf;
using testing::HasSubstr;
using testing::StartsWith;

constexpr int64_t kSecond = 1'000'000;
constexpr size_t kNodes = 6;
constexpr std::string_view kPay =
    R"~(EVAL "redis.call('set', KEYS[1], redis.call('get', KEYS[1]) - 1) )~"
    R"~(return redis.call('set', KEYS[2], redis.call('get', KEYS[2]) + 1)" 2 )~";

Config WithSmallPages() {
  Config config = ServerTester::InMemory();
  config.collection_page_bytes = 256;
  return config;
}

// In a line, A, B and C stand for keys with three different coordinators. The teams of A and B
// share no node. The gateway is a follower of A.
class Spanning : public testing::Test {
 protected:
  Spanning() {
    for (int i = 0; !ChooseKeys(i); ++i) storage::Check(i < 10'000, "the ring has such teams");
    gateway_ = Owners(keys_[0])[2];
  }
  void TearDown() override {
    nodes_.HealAll();
    AwaitEnd();
  }

  bool ChooseKeys(int number) {
    keys_ = {"a" + std::to_string(number), "b" + std::to_string(number * 7),
             "c" + std::to_string(number * 13)};
    const auto a = Owners(keys_[0]);
    const auto b = Owners(keys_[1]);
    const size_t c = Owners(keys_[2])[0];
    return std::set{a[0], a[1], a[2], b[0], b[1], b[2]}.size() == kNodes && c != a[0] && c != b[0];
  }
  std::vector<size_t> Owners(const std::string& key) {
    std::vector<size_t> nodes = nodes_.NodesFor(key);
    nodes.resize(3);
    return nodes;
  }
  std::string WithKeys(std::string_view line) const {
    std::string text;
    for (size_t i = 0; i < line.size(); ++i) {
      const bool is_key = line[i] >= 'A' && line[i] <= 'C' && i > 0 && line[i - 1] == ' ' &&
                          (i + 1 == line.size() || line[i + 1] == ' ');
      text += is_key ? keys_[static_cast<size_t>(line[i] - 'A')] : std::string(1, line[i]);
    }
    return text;
  }
  std::string Run(size_t node, std::string_view line) { return nodes_.Run(node, WithKeys(line)); }
  std::string Run(std::string_view line) { return Run(gateway_, line); }
  void Send(size_t node, std::string_view client, std::string_view line) {
    nodes_.at(node).Receive(client, WithKeys(line) + "\r\n");
  }
  void Pay() { Send(gateway_, "payer", std::string(kPay) + "A B"); }
  std::string PayersReply() { return nodes_.at(gateway_).Take("payer"); }

  Holds& HoldsAt(size_t node) {
    return nodes_.at(node).server().parts().cluster_calls->coordinator().holds();
  }
  size_t OfA() { return Owners(keys_[0])[0]; }
  size_t OfB() { return Owners(keys_[1])[0]; }
  void HopUntil(const auto& condition) {
    for (int i = 0; i < 100 && !condition(); ++i) nodes_.Hop();
    ASSERT_TRUE(condition());
  }
  // Stalls the gateway when B's team has the intent, or when A's has the outcome too.
  void StallWithRecordAt(size_t coordinator) {
    HopUntil([&] { return HoldsAt(coordinator).records() > 0; });
    nodes_.Stall(gateway_);
    nodes_.Settle();
  }
  // Lets time pass, in which A's coordinator hears from the gateway only that it is at work.
  void HearOfWork(int64_t worked_us, int64_t for_us) {
    ServerTester& anchor = nodes_.at(OfA());
    for (; for_us > 0; for_us -= cluster::kNoticeEveryUs) {
      anchor.server().parts().member.node().peers().health().NoteWork(
          ClusterTester::IdOf(gateway_), worked_us, anchor.now().monotonic_us);
      nodes_.Advance(cluster::kNoticeEveryUs);
    }
  }
  // Sets `count` keys on all teams, and as many in the slot of A.
  void Fill(int count) {
    for (const std::string& prefix : {std::string("spread"), '{' + keys_[0] + '}'}) {
      std::string line = "MSET";
      for (int i = 0; i < count; ++i) {
        line += ' ' + prefix + std::to_string(i) + " old";
        if (i % 1000 != 999 && i + 1 != count) continue;
        ASSERT_EQ(Run(std::exchange(line, "MSET")), "OK");
      }
    }
  }
  void AwaitEnd() {
    const auto count = [this] {
      size_t left = 0;
      for (size_t node = 0; node < kNodes; ++node)
        left += HoldsAt(node).size() + HoldsAt(node).records();
      return left;
    };
    for (int i = 0; i < 100 && count() > 0; ++i) nodes_.Advance(kSecond / 10);
    EXPECT_EQ(count(), 0U) << "holds, intents and outcomes are left";
  }

  ClusterTester nodes_{kNodes, {}, WithSmallPages()};
  std::vector<std::string> keys_;
  size_t gateway_ = 0;
};

// ---- as one Redis

TEST_F(Spanning, CommandsAndTransactionsAnswerAsALoneNodeDoes) {
  const std::vector<std::vector<std::string>> families = {
      {"SET ? 5", "MSET ? 1 ? 2", "MSETNX ? 3 ? 4", "INCR ?", "APPEND ? 7", "SETBIT ? 9000000 1",
       "BITOP XOR ? ? ?", "BITCOUNT ?", "STRLEN ?"},
      {"RPUSH ? 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20 21 22 23 24 25 26 27 28 29 30",
       "LMOVE ? ? LEFT RIGHT", "RPOPLPUSH ? ?", "LMPOP 2 ? ? LEFT COUNT 9", "LTRIM ? 20 -1",
       "LRANGE ? 0 -1", "SORT ? BY w* GET # STORE ?"},
      {"SADD ? 1 2", "SADD ? 3", "SMOVE ? ? 1", "SDIFFSTORE ? ? ?", "SINTERCARD 2 ? ?", "SORT ?"},
      {"ZINCRBY ? 2 x", "ZADD ? 1 y 3 z", "ZUNIONSTORE ? 2 ? ?", "ZMPOP 2 ? ? MIN",
       "ZRANGESTORE ? ? 0 1", "ZUNION 2 ? ? WITHSCORES"},
      {"XADD ? 1-* f v", "XGROUP CREATE ? g 0 MKSTREAM", "XREADGROUP GROUP g c STREAMS ? ? > >",
       "XREAD STREAMS ? ? 0 0", "XREADGROUP GROUP g c STREAMS ? ? > x", "XPENDING ? g"},
      {"HINCRBY ? f 2", "HSET ? g 1", "HEXPIREAT ? 4000000000 FIELDS 1 g",
       "HEXPIRETIME ? FIELDS 1 g", "HMGET ? f g"},
      {"PFADD ? x", "PFADD ? y z", "PFMERGE ? ? ?", "PFCOUNT ? ?"}};
  const std::vector<std::string> general = {"DEL ? ?",
                                            "RENAME ? ?",
                                            "RENAMENX ? ?",
                                            "COPY ? ? REPLACE",
                                            "COPY ? ? DB 1",
                                            "EXISTS ? ? ?",
                                            "EXPIREAT ? 4000000000",
                                            "EXPIRETIME ?",
                                            "DBSIZE",
                                            "MSET ? 1 ?",
                                            "CLIENT GETNAME",
                                            "UNWATCH",
                                            "SCRIPT LOAD 'return 1'",
                                            "EVALSHA " + std::string(40, 'f') + " 1 ?",
                                            "PING"};
  ServerTester model;
  Random random(1);
  for (size_t round = 0; round < 700 && !HasFailure(); ++round) {
    const size_t node = random.Below(kNodes);
    const auto compare = [&](std::string line) {
      for (char& each : line) each = each == '?' ? "ABC"[random.Below(3)] : each;
      EXPECT_EQ(Run(node, line), model.Run("client", WithKeys(line))) << line << " in " << round;
    };
    const bool is_transaction = random.Percent(60);
    if (is_transaction) compare("MULTI");
    for (int i = 0; i < 4; ++i) {
      const auto& lines = random.Percent(25) ? general : families[round / 25 % families.size()];
      compare(lines[random.Below(lines.size())]);
    }
    if (is_transaction) compare("EXEC");
  }
}

TEST_F(Spanning, AScriptComputesItsKeysAndListsItsOwnChanges) {
  Run("SET job:old 1");
  EXPECT_EQ(
      Run(R"~(EVAL "for i = 1, 300 do redis.call('set', 'job:' .. redis.call('incr', KEYS[1]), i) end )~"
          R"~(redis.call('del', 'job:old') return #redis.call('keys', 'job:*')" 1 A)~"),
      "(integer) 300");
  EXPECT_EQ(Run("GET job:300"), "\"300\"");
  EXPECT_EQ(Run("DBSIZE"), "(integer) 301");
}

TEST_F(Spanning, AScriptWaitsInsideOfPcallAndOfItsOwnCoroutines) {
  EXPECT_EQ(
      Run(R"~(EVAL "return coroutine.wrap(function() local ok, n = pcall(redis.call, 'incr', KEYS[1]) )~"
          R"~(coroutine.yield(redis.pcall('incrby', KEYS[2], n + 1)) end)()" 2 A B)~"),
      "(integer) 2");
}

TEST_F(Spanning, AScriptThatFailsKeepsItsEarlierChangesAndNamesItsLine) {
  const std::string line =
      R"~(EVAL "redis.call('set', KEYS[1], 'x')\nredis.call('incr', KEYS[1])\nreturn 1" 2 A B)~";
  EXPECT_EQ(Run(line), ServerTester().Run("client", WithKeys(line)));
  EXPECT_EQ(Run("GET A"), "\"x\"");
}

TEST_F(Spanning, AScriptWaitsInsideOfGsubAndSort) {
  ServerTester model;
  for (const std::string script :
       {"return {('1 2 x 2 1'):gsub('%w', function(i) return i ~= 'x' and "
        "redis.call('incr', KEYS[i + 0]) end, 4)}",
        "table.sort(KEYS, function(a, b) return redis.call('get', a) > redis.call('get', b) end) "
        "return KEYS"}) {
    const std::string line = "EVAL \"" + script + "\" 2 A B";
    EXPECT_EQ(Run(line), model.Run("client", WithKeys(line)));
  }
}

TEST_F(Spanning, AScriptThatCannotWaitChangesNothing) {
  EXPECT_THAT(
      Run(R"~(EVAL "redis.call('incr', KEYS[1]) load(function() redis.pcall('incr', KEYS[2]) end)" 2 A B)~"),
      HasSubstr("from a callback"));
  EXPECT_EQ(Run("EXISTS A B"), "(integer) 0");
}

TEST_F(Spanning, AScriptOfATransactionIsKnownAfterwards) {
  for (const char* line : {"MULTI", "INCR A", "EVAL 'return 1' 1 B", "EXEC"}) Run(line);
  EXPECT_EQ(Run("EVALSHA e0e1f9fabfc9d4800c877a703b823ac0578ff8db 0"), "(integer) 1");
}

TEST_F(Spanning, ATransactionRunsTheScriptThatItLoads) {
  for (const char* line : {"MULTI", "SCRIPT LOAD 'return 1'", "INCR A",
                           "EVALSHA e0e1f9fabfc9d4800c877a703b823ac0578ff8db 1 B"})
    Run(line);
  EXPECT_THAT(Run("EXEC"), testing::EndsWith("2) (integer) 1\n3) (integer) 1"));
}

TEST_F(Spanning, AFunctionFollowsItsLibrary) {
  for (const std::string value : {"1", "2"}) {
    Run(R"~(FUNCTION LOAD REPLACE "#!lua name=l\nredis.register_function('f', function(k) )~"
        "return redis.call('mset', k[1], 0, k[2], " +
        value + ") end)\"");
    EXPECT_EQ(Run("FCALL f 2 A B"), "OK");
    EXPECT_EQ(Run("GET B"), '"' + value + '"');
  }
}

TEST_F(Spanning, AScriptHasOnlyTheRightsOfItsUser) {
  Run("ACL SETUSER u on nopass +@all ~a* ~b*");
  Run("AUTH u x");
  EXPECT_THAT(Run(R"~(EVAL "return redis.call('get', ARGV[1])" 2 A B C)~"), StartsWith("(error)"));
  EXPECT_THAT(Run(R"~(EVAL "return redis.call('sort', KEYS[1], 'get', 'c*')" 2 A B)~"),
              HasSubstr("denied"));
  EXPECT_THAT(Run(R"~(EVAL_RO "return redis.call('del', KEYS[1])" 2 A B)~"),
              HasSubstr("read-only"));
}

TEST_F(Spanning, ABlockedClientMovesAnItemToAnotherTeam) {
  Send(gateway_, "worker", "BLMOVE A B LEFT RIGHT 0");
  nodes_.Advance(kSecond / 10);
  for (const char* line : {"MULTI", "INCR C", "RPUSH A job", "EXEC"}) Run(line);
  EXPECT_EQ(nodes_.at(gateway_).Take("worker"), "$3\r\njob\r\n");
  EXPECT_EQ(Run("LRANGE B 0 -1"), "1) \"job\"");
}

TEST_F(Spanning, ListenersHearEachEventOnceAndNoneOfABlockRecord) {
  Run("CONFIG SET notify-keyspace-events EA");
  nodes_.Run(0, "listener", "PSUBSCRIBE *");
  Run(R"~(EVAL "redis.call('publish', 'news', 1) redis.call('set', KEYS[1], 1) )~"
      R"~(redis.call('incr', ARGV[1]) redis.call('rename', ARGV[1], ARGV[2])" 1 A B C)~");
  std::multiset<std::string> channels;
  const auto messages = resp::ReadReplies(nodes_.at(0).Take("listener"));
  for (const resp::Reply& message : *messages) channels.insert(message.elements.at(2).text);
  EXPECT_THAT(channels,
              testing::ElementsAre("__keyevent@0__:incrby", "__keyevent@0__:rename_from",
                                   "__keyevent@0__:rename_to", "__keyevent@0__:set", "news"));
}

TEST_F(Spanning, OnlyTheChangeOfALargeCollectionTravels) {
  Run(R"~(EVAL "for i = 1, 5000 do redis.call('rpush', KEYS[1], 'item ' .. i) end" 1 A)~");
  Run("LMOVE A B LEFT RIGHT");
  const size_t before = nodes_.bytes_between_nodes;
  EXPECT_EQ(Run("LMOVE A B LEFT RIGHT"), "\"item 2\"");
  EXPECT_EQ(Run("LMOVE B A LEFT RIGHT"), "\"item 1\"");
  EXPECT_LT(nodes_.bytes_between_nodes - before, 12'000U);
}

// ---- beside other clients

TEST_F(Spanning, MoreBlocksThanEnginesTakeKeysInOppositeOrders) {
  constexpr size_t kClients = 100;
  Run("MSET A 100 B 100 C 100");
  const std::vector<std::string> pairs = {"A B", "B A", "B C", "C A"};
  for (size_t i = 0; i < kClients; ++i)
    Send(i % 3 / 2, std::to_string(i), std::string(kPay) + pairs[i % 4]);
  nodes_.Advance(kSecond);
  for (size_t i = 0; i < kClients; ++i)
    EXPECT_EQ(nodes_.at(i % 3 / 2).Take(std::to_string(i)), "+OK\r\n");
  EXPECT_EQ(Run("MGET A B C"), "1) \"125\"\n2) \"75\"\n3) \"100\"");
}

TEST_F(Spanning, ReadsAndWritesWaitForAnIntentThatNoClientCanSee) {
  Run("MSET A 100 B 100");
  Pay();
  StallWithRecordAt(OfA());
  EXPECT_EQ(Run(OfA(), "GET A"), "\"99\"");
  Send(OfB(), "reader", "GET B");
  Send(OfA(), "reader", "GET B");
  EXPECT_EQ(nodes_.at(OfB()).server().parts().replica.counts(0).keys, 1U);
  EXPECT_EQ(
      nodes_.at(OfB()).server().parts().replica.List(0, 0, cluster::kEndPlace, 100, 0).keys.size(),
      1U);
  nodes_.Advance(2 * kSecond);
  for (const size_t node : {OfA(), OfB()})
    EXPECT_EQ(nodes_.at(node).Take("reader"), "$3\r\n101\r\n");
  nodes_.Resume(gateway_);
  EXPECT_THAT(Run(R"(GET "\xffcartwheel:block:{1}")"), HasSubstr("reserved"));
}

TEST_F(Spanning, ATransactionIsAtomicBesideCommandsOfItsGateway) {
  Send(gateway_, "payer",
       "MULTI\r\nCLIENT SETNAME me\r\nINCRBY A 1\r\nCLIENT GETNAME\r\nINCRBY B 2\r\nSCRIPT FLUSH");
  nodes_.Settle();
  PayersReply();
  Send(gateway_, "payer", "EXEC\r\nPING");
  HopUntil([&] { return HoldsAt(OfA()).size() > 0 && HoldsAt(OfB()).size() > 0; });
  nodes_.Advance(kSecond / 10);
  EXPECT_EQ(PayersReply(), "*5\r\n+OK\r\n:1\r\n$2\r\nme\r\n:2\r\n+OK\r\n+PONG\r\n");
}

TEST_F(Spanning, CommandsOfTheGatewayDoNotRunIfAWatchedKeyHasChanged) {
  Run("WATCH A");
  Run(OfB(), "SET A theirs");
  for (const char* const line : {"MULTI", "CLIENT SETNAME me", "INCR B"}) Run(line);
  EXPECT_EQ(Run("EXEC"), "(nil array)");
  EXPECT_EQ(Run("CLIENT GETNAME"), "(nil)");
}

TEST_F(Spanning, NoCommandOfATransactionOvertakesAFlush) {
  for (const char* const line : {"MULTI", "INCR A", "INCR B", "FLUSHDB", "INCR B", "EXEC"})
    Run(line);
  EXPECT_EQ(Run("MGET A B"), "1) (nil)\n2) \"1\"");
}

TEST_F(Spanning, ATransactionFlushesAnyNumberOfKeysAndListsOnlyItsOwn) {
  Fill(10'000);
  for (const char* const line : {"SET A old", "SET B old", "SELECT 1", "SET C other", "SELECT 0"})
    Run(line);
  for (const char* const line : {"MULTI", "SET C 1", "FLUSHDB", "APPEND A new", "DBSIZE", "KEYS *"})
    Run(line);
  EXPECT_EQ(Run("EXEC"), "1) OK\n2) OK\n3) (integer) 3\n4) (integer) 1\n5) 1) \"" + keys_[0] + '"');
  EXPECT_EQ(Run("MGET A B C"), "1) \"new\"\n2) (nil)\n3) (nil)");
  EXPECT_EQ(Run("DBSIZE"), "(integer) 1");
  Run("SELECT 1");
  EXPECT_EQ(Run("GET C"), "\"other\"");
}

TEST_F(Spanning, NoReadOrListingShowsAPartOfAFlushAndLaterWritesStay) {
  const std::string last = '{' + keys_[0] + "}4999";
  std::set<std::string> seen;
  for (int hops = 0; hops < 40; hops += 3) {
    Fill(hops < 12 ? 50 : 5000);
    Run("MSET " + last + " old B old");
    const std::string all = ':' + Run("DBSIZE").substr(sizeof("(integer)")) + "\r\n";
    Send(gateway_, "flusher", "FLUSHALL");
    for (int i = 0; i < hops; ++i) nodes_.Hop();
    Send(OfA(), "reader", "EXISTS B " + last);
    Send(OfB(), "counter", "DBSIZE");
    nodes_.Advance(kSecond / 2);
    EXPECT_EQ(nodes_.at(gateway_).Take("flusher"), "+OK\r\n");
    seen.insert(nodes_.at(OfA()).Take("reader"));
    EXPECT_THAT(nodes_.at(OfB()).Take("counter"), AnyOf(all, ":0\r\n")) << hops;
    EXPECT_EQ(Run("DBSIZE"), "(integer) 0");
  }
  EXPECT_THAT(seen, testing::ElementsAre(":0\r\n", ":2\r\n"));

  Fill(5000);
  Send(gateway_, "flusher", "FLUSHALL");
  StallWithRecordAt(OfA());
  Send(OfA(), "writer", "APPEND " + last + " new");
  nodes_.Resume(gateway_);
  nodes_.Advance(kSecond / 2);
  EXPECT_EQ(nodes_.at(OfA()).Take("writer"), ":3\r\n");
  EXPECT_EQ(Run("KEYS *"), "1) \"" + last + '"');
}

TEST_F(Spanning, AFlushLastsWholeOrNotAtAllWhicheverNodeIsLostAtWhicheverMoment) {
  for (const size_t lost : {gateway_, OfA()}) {
    std::set<std::string> sizes;
    for (int hops = 0; hops < 40 && !HasFailure(); hops += 4) {
      Fill(2500);
      Send(gateway_, "flusher", "FLUSHDB");
      for (int i = 0; i < hops; ++i) nodes_.Hop();
      for (size_t other = 0; other < kNodes; ++other) nodes_.Stall(other);
      nodes_.CutOff(lost);
      for (size_t other = 0; other < kNodes; ++other) nodes_.Resume(other);
      nodes_.Advance(3 * kSecond);
      nodes_.HealAll();
      nodes_.Advance(3 * kSecond);
      AwaitEnd();
      const std::string reply = nodes_.at(gateway_).Take("flusher");
      const std::string left = Run(OfB(), R"~(EVAL "return #redis.call('keys', '*')" 0)~");
      if (reply == "+OK\r\n" || left != "(integer) 5000") {
        EXPECT_EQ(left, "(integer) 0") << hops;
        EXPECT_THAT(reply, AnyOf("+OK\r\n", StartsWith("-UNCERTAIN"))) << hops;
      }
      sizes.insert(left);
    }
    EXPECT_TRUE(sizes.contains("(integer) 0"));
  }
}

TEST_F(Spanning, ScriptsWithoutKeysAreOneBlockInATransaction) {
  const std::string script = R"~(EVAL "return redis.call('incr', ARGV[1])" 0)~";
  Send(gateway_, "payer", "MULTI\r\n" + script + " A \r\n" + script + " B \r\nEXEC");
  HopUntil([&] { return HoldsAt(OfA()).size() > 0 && HoldsAt(OfB()).size() > 0; });
  nodes_.Advance(kSecond / 10);
  EXPECT_THAT(PayersReply(), testing::EndsWith("*2\r\n:1\r\n:1\r\n"));
}

TEST_F(Spanning, AnIntentOutlivesItsBranch) {
  Run("MSET A 100 B 100");
  Pay();
  StallWithRecordAt(OfA());
  nodes_.CutOff(gateway_);
  EXPECT_EQ(Run(OfB(), "GETSET B 0"), "\"101\"");
  nodes_.Resume(gateway_);
}

TEST_F(Spanning, AKeyThatIsOnlyReadStaysUntilTheCommit) {
  Run("MSET A 1 B 2");
  Send(gateway_, "payer",
       R"~(EVAL "return redis.call('set', KEYS[1], redis.call('get', KEYS[2]))" 2 A B)~");
  HopUntil([&] { return HoldsAt(OfA()).size() == 1; });
  Send(OfB(), "writer", "SET B 3");
  HopUntil([&] { return HoldsAt(OfB()).size() == 0; });
  EXPECT_EQ(HoldsAt(OfA()).size(), 0U);
  nodes_.Settle();
  EXPECT_EQ(Run("MGET A B"), "1) \"2\"\n2) \"3\"");
}

TEST_F(Spanning, SwapDbComesBeforeOrAfterTheCreationOfAKey) {
  std::set<bool> orders;
  for (int hops = 0; hops < 50; ++hops) {
    Run("FLUSHALL");
    Run("SET A old");
    Send(gateway_, "swapper", "SWAPDB 0 1");
    for (int i = 0; i < hops; ++i) nodes_.Hop();
    Send(OfB(), "writer", "SET B new");
    std::string written;
    HopUntil([&] { return (written += nodes_.at(OfB()).Take("writer")) == "+OK\r\n"; });
    const bool swap_is_later = Run(OfA(), "EXISTS A") == "(integer) 1";
    AwaitEnd();
    ASSERT_EQ(nodes_.at(gateway_).Take("swapper"), "+OK\r\n");
    const bool stays = Run("EXISTS B") == "(integer) 1";
    orders.insert(stays);
    EXPECT_FALSE(swap_is_later && stays) << "after " << hops << " hops";
  }
  EXPECT_EQ(orders.size(), 2U);
}

TEST_F(Spanning, ATransactionOfOneReadIsASnapshotOfAllTeams) {
  for (const std::string read : {"EXISTS A B", "DBSIZE", "SELECT 0\r\nDBSIZE"}) {
    Run("DEL B");
    Run("SET A 1");
    for (int i = 0; i < 100; ++i) {  // until the gateway reads A under a lease
      nodes_.Advance(kSecond / 100);
      Run("GET A");
    }
    Send(gateway_, "reader", "MULTI\r\n" + read + " \r\nEXEC");
    nodes_.Stall(gateway_);
    Send(OfA(), "writer", "RENAME A B");
    nodes_.Advance(kSecond / 10);
    nodes_.Resume(gateway_);
    nodes_.Advance(kSecond / 10);
    EXPECT_THAT(nodes_.at(gateway_).Take("reader"), testing::EndsWith(":1\r\n")) << read;
  }
}

TEST_F(Spanning, OnlyOneOfTwoScriptsFindsTheDatabaseEmpty) {
  const std::string script =
      R"~(EVAL "return #redis.call('keys', '*') == 0 and redis.call('set', KEYS[1], 1)" 1 )~";
  for (int hops = 0; hops < 20; ++hops) {
    Run("DEL A B");
    Send(OfA(), "first", script + "A");
    for (int i = 0; i < hops; ++i) nodes_.Hop();
    Send(OfB(), "second", script + "B");
    nodes_.Advance(kSecond / 10);
    EXPECT_EQ(Run("DBSIZE"), "(integer) 1") << "after " << hops << " hops";
  }
}

TEST_F(Spanning, ABlockCountsAllKeysOfAnotherBlockOrNone) {
  Send(gateway_, "writer", "MSETNX A 1 B 2");
  HopUntil([&] { return HoldsAt(OfA()).records() > 0 && HoldsAt(OfB()).records() > 0; });
  nodes_.Stall(gateway_);
  Send(OfA(), "counter", R"~(EVAL "return redis.call('dbsize')" 0)~");
  nodes_.Advance(kSecond / 10);
  nodes_.Resume(gateway_);
  nodes_.Advance(kSecond / 10);
  EXPECT_EQ(nodes_.at(OfA()).Take("counter"), ":2\r\n");
}

TEST_F(Spanning, ATransactionWithoutNamedKeysCountsAllKeysOfABlockOrNone) {
  Send(gateway_, "writer", "MSETNX A 1 B 2");
  HopUntil([&] { return HoldsAt(OfA()).records() > 0 && HoldsAt(OfB()).records() > 0; });
  nodes_.Stall(gateway_);
  Send(OfA(), "counter", "MULTI\r\nDBSIZE\r\nEXEC");
  nodes_.Advance(kSecond / 10);
  nodes_.Resume(gateway_);
  nodes_.Advance(kSecond / 10);
  EXPECT_THAT(nodes_.at(OfA()).Take("counter"), testing::EndsWith("*1\r\n:2\r\n"));
}

TEST_F(Spanning, AListingAndAFlushFailWhileATeamHasNoMajority) {
  Run("MSET A 1 B 2");
  nodes_.CutOff(Owners(keys_[1])[0]);
  nodes_.CutOff(Owners(keys_[1])[1]);
  nodes_.Advance(5 * kSecond);
  for (const char* const line : {"KEYS *", "FLUSHALL", R"~(EVAL "return redis.call('dbsize')" 0)~"})
    EXPECT_THAT(Run(line), StartsWith("(error)")) << line;
}

// The block fails when it has found its teams, and has sent them nothing yet.
TEST_F(Spanning, ATransactionWithAFlushIsRefusedWhileAMemberHasThePreviousRelease) {
  Run("MSET A 1 B 2");
  nodes_.at(gateway_).server().parts().member.node().peers().version().Learn(
      ClusterTester::IdOf(OfB()), cluster::kOldestProtocol);
  for (const char* const line : {"MULTI", "FLUSHDB", "SET A 3"}) Run(line);
  EXPECT_THAT(Run("EXEC"), StartsWith("(error) TRYAGAIN a transaction can flush"));
  EXPECT_EQ(Run("MGET A B"), "1) \"1\"\n2) \"2\"");
}

TEST_F(Spanning, AListingStopsOnlyWritesThatMatchAndOnlyWhileItsGatewayLives) {
  Send(gateway_, "lister", R"~(EVAL "return redis.call('keys', 'b*')" 0)~");
  HopUntil([&] { return HoldsAt(OfB()).size() > 0; });
  nodes_.Stall(gateway_);
  Send(OfB(), "matches", "SET B 1");
  Send(OfB(), "undeclared",
       R"~(EVAL "return redis.call('incr', ARGV[1])" 1 {)~" + keys_[1] + "}x b{" + keys_[1] + "}");
  Send(OfB(), "other", "SET {" + keys_[1] + "} 1\r\nSELECT 1\r\nSET B 1");
  nodes_.Advance(kSecond / 10);
  EXPECT_EQ(nodes_.at(OfB()).Take("other"), "+OK\r\n+OK\r\n+OK\r\n");
  EXPECT_EQ(nodes_.at(OfB()).Take("matches") + nodes_.at(OfB()).Take("undeclared"), "");
  nodes_.Advance(3 * kSecond);
  EXPECT_EQ(nodes_.at(OfB()).Take("matches"), "+OK\r\n");
  EXPECT_EQ(nodes_.at(OfB()).Take("undeclared"), ":1\r\n");
  nodes_.Resume(gateway_);
}

TEST_F(Spanning, AListingHoldsItsPatternWhileANodeIsDown) {
  Run("SET A 1");
  nodes_.CutOff(OfB());
  nodes_.Advance(3 * kSecond);
  Send(gateway_, "lister", R"~(EVAL "return redis.call('dbsize')" 0)~");
  HopUntil([&] { return HoldsAt(OfA()).size() > 0; });
  nodes_.Advance(kSecond);
  EXPECT_EQ(nodes_.at(gateway_).Take("lister"), ":1\r\n");
}

TEST_F(Spanning, AReadOfSeveralTeamsNeverShowsHalfABlock) {
  for (int hops = 0; hops < 12; ++hops) {
    Run("MSET A 100 B 100");
    nodes_.Advance(kSecond / 10);
    Send(gateway_, "reader", "MGET A B");
    for (int i = 0; i < hops % 3; ++i) nodes_.Hop();
    nodes_.Stall(gateway_);
    Send(OfB(), "payer", std::string(kPay) + "A B");
    for (int i = 0; i < hops * 4; ++i) nodes_.Hop();
    nodes_.Resume(gateway_);
    nodes_.Advance(kSecond);
    EXPECT_EQ(nodes_.at(OfB()).Take("payer"), "+OK\r\n");
    EXPECT_THAT(nodes_.at(gateway_).Take("reader"),
                AnyOf("*2\r\n$3\r\n100\r\n$3\r\n100\r\n", "*2\r\n$2\r\n99\r\n$3\r\n101\r\n"));
  }
}

TEST_F(Spanning, NoClockLetsAWritePassAnIntent) {
  gateway_ = Owners(keys_[1])[2];
  Run("MSET A 100 B 100");
  Pay();
  StallWithRecordAt(OfB());
  for (uint32_t i = 0; i < 2 * cluster::BlockRecords::kBeatsInDeadline; ++i)
    nodes_.at(OfB()).server().parts().replica.block_records().Beat();
  Send(OfB(), "writer", "SET B 7");
  nodes_.Hop();
  nodes_.Resume(gateway_);
  nodes_.Advance(kSecond);
  EXPECT_EQ(PayersReply(), "+OK\r\n");
  EXPECT_EQ(nodes_.at(OfB()).Take("writer"), "+OK\r\n");
  EXPECT_EQ(Run("MGET A B"), "1) \"99\"\n2) \"7\"");
  EXPECT_THAT(Run(OfB(), "INFO dynamo"), HasSubstr("sloppy_without_majority:0"));
}

TEST_F(Spanning, ATransactionThatCannotBeOneBlockIsRefused) {
  for (const char* const line : {"MULTI", "INCR A", "CONFIG SET maxclients 99", "INCR B"})
    Run(line);
  EXPECT_THAT(Run("EXEC"), AllOf(StartsWith("(error) EXECABORT"), HasSubstr("config|set")));
  EXPECT_EQ(Run("EXISTS A B"), "(integer) 0");
}

TEST_F(Spanning, ABlockEndsAfterItsClientHasGone) {
  Run("MSET A 100 B 100");
  Pay();
  HopUntil([&] { return HoldsAt(OfA()).size() == 1; });
  nodes_.at(gateway_).Disconnect("payer");
  nodes_.Settle();
  EXPECT_EQ(Run("MGET A B"), "1) \"99\"\n2) \"101\"");
}

// ---- failures

TEST_F(Spanning, ABlockLastsWholeOrNotAtAllWhicheverNodeIsLostAtWhicheverMoment) {
  for (const size_t lost : {gateway_, OfA(), OfB()}) {
    std::string early_reply;
    for (int hops = 0; early_reply.empty() && !HasFailure(); ++hops) {
      ASSERT_EQ(Run("MSET A 100 B 100"), "OK");
      Pay();
      for (int i = 0; i < hops; ++i) nodes_.Hop();
      early_reply = PayersReply();
      for (size_t other = 0; other < kNodes; ++other) nodes_.Stall(other);
      nodes_.CutOff(lost);
      for (size_t other = 0; other < kNodes; ++other) nodes_.Resume(other);
      nodes_.Advance(3 * kSecond);
      const std::string reply = early_reply + PayersReply();
      const std::string audit =
          R"~(EVAL "return table.concat(redis.call('mget', unpack(KEYS)), '+')" 2 A B)~";
      const std::string sum = Run((lost + 1) % kNodes, audit);
      EXPECT_THAT(reply.substr(0, 3) + sum,
                  AnyOf("+OK\"99+101\"", "-UN\"99+101\"", "-UN\"100+100\"", "-NO\"100+100\""))
          << "node " << lost << " after " << hops << " hops: " << reply;
      nodes_.HealAll();
      nodes_.Advance(kSecond);
      AwaitEnd();
      EXPECT_EQ(Run(lost, audit), sum);
    }
  }
}

TEST_F(Spanning, ASlowGatewayCommitsAfterItsIntentWasAskedAbout) {
  Run("MSET A 100 B 100");
  Pay();
  StallWithRecordAt(OfB());
  nodes_.Advance(kSecond * 45 / 100);
  nodes_.Resume(gateway_, /*with_clock=*/false);
  nodes_.Advance(2 * kSecond);
  EXPECT_EQ(PayersReply(), "+OK\r\n");
  EXPECT_EQ(Run("MGET A B"), "1) \"99\"\n2) \"101\"");
}

TEST_F(Spanning, ABranchWaitsForTwoOfTheLongestTurnsOfItsGateway) {
  Run("MSET A 100 B 100");
  Pay();
  StallWithRecordAt(OfB());
  HearOfWork(cluster::kLongWorkUs, 2 * cluster::kLongestWorkUs - kSecond);
  EXPECT_EQ(HoldsAt(OfB()).records(), 1U);
  HearOfWork(cluster::kLongWorkUs, 3 * kSecond);
  EXPECT_EQ(HoldsAt(OfB()).records(), 0U);
  nodes_.Resume(gateway_);
}

// The command that the gateway keeps may itself wait for the block's intent.
TEST_F(Spanning, ABranchDoesNotWaitForAGatewayThatOnlyKeepsACommand) {
  Run("MSET A 100 B 100");
  Pay();
  StallWithRecordAt(OfB());
  HearOfWork(/*worked_us=*/0, 2 * kSecond);
  EXPECT_EQ(HoldsAt(OfB()).records(), 0U);
  EXPECT_EQ(Run(OfB(), "GET B"), "\"100\"");
  nodes_.Resume(gateway_);
}

TEST_F(Spanning, AnAnchorDoesNotCommitAfterItsSuccessorHasAbortedTheBlock) {
  gateway_ = Owners(keys_[1])[2];
  Run("MSET A 100 B 100");
  Pay();
  StallWithRecordAt(OfB());
  for (size_t other = 0; other < kNodes; ++other) {
    if (other != gateway_) nodes_.Cut(OfA(), other);
  }
  for (int i = 0; i < 100 && HoldsAt(OfB()).records() > 0; ++i) nodes_.Advance(kSecond / 200);
  ASSERT_EQ(HoldsAt(OfB()).records(), 0U);
  nodes_.HealAll();
  nodes_.Advance(kSecond / 10);  // the anchor takes over again
  nodes_.Resume(gateway_);
  nodes_.Advance(2 * kSecond);
  EXPECT_EQ(PayersReply(), "+OK\r\n");
  EXPECT_EQ(Run("MGET A B"), "1) \"99\"\n2) \"101\"");
}

TEST_F(Spanning, TheGatewayFindsOutThatALostAnchorHasCommitted) {
  Run("MSET A 100 B 100");
  Pay();
  HopUntil([&] { return HoldsAt(gateway_).records() > 0; });
  nodes_.Stall(OfA());
  nodes_.CutOff(OfA());
  nodes_.Advance(kSecond);
  EXPECT_EQ(PayersReply(), "+OK\r\n");
  EXPECT_EQ(Run("MGET A B"), "1) \"99\"\n2) \"101\"");
  nodes_.Resume(OfA());
}

TEST_F(Spanning, AKeyIsRefusedWhileItsOutcomeCannotBeReached) {
  Run(R"~(EVAL "for i = 1, 200 do redis.call('rpush', KEYS[1], 'old ' .. i) end" 1 B)~");
  Send(gateway_, "payer",
       R"~(EVAL "redis.call('incr', KEYS[1]) redis.call('del', KEYS[2])" 2 A B)~");
  StallWithRecordAt(OfA());
  for (const size_t node : Owners(keys_[0])) {
    for (size_t other = 0; other < kNodes; ++other) {
      if (std::ranges::count(Owners(keys_[0]), other) == 0) nodes_.Cut(node, other);
    }
  }
  nodes_.Resume(gateway_);
  nodes_.Advance(3 * kSecond);
  EXPECT_THAT(PayersReply(), StartsWith("-UNCERTAIN"));
  EXPECT_THAT(Run(OfB(), "LPOP B"), StartsWith("(error) NOREPLICAS"));
  EXPECT_THAT(Run(OfB(), "RPUSH B new"), StartsWith("(error) NOREPLICAS"));
  EXPECT_THAT(Run(OfB(), "LLEN B"), StartsWith("(error) NOREPLICAS"));
  nodes_.HealAll();
  AwaitEnd();
  for (size_t node = 0; node < kNodes; ++node) EXPECT_EQ(Run(node, "EXISTS B"), "(integer) 0");
}

TEST_F(Spanning, WritesThatMergePassTheIntentOfAnMsetWhoseAnchorIsCutOff) {
  Send(gateway_, "payer", "MSET A 1 B 2");
  StallWithRecordAt(OfA());
  for (const size_t node : Owners(keys_[0])) {
    for (const size_t other : Owners(keys_[1])) nodes_.Cut(node, other);
  }
  nodes_.Resume(gateway_);
  nodes_.Advance(3 * kSecond);
  PayersReply();
  EXPECT_EQ(Run(OfB(), "SET B 3"), "OK");
  EXPECT_THAT(Run(OfB(), "INFO dynamo"), HasSubstr("sloppy_without_majority:1"));
  nodes_.HealAll();
  AwaitEnd();
  EXPECT_EQ(Run("MGET A B"), "1) \"1\"\n2) \"3\"");
}

TEST_F(Spanning, NoWriteOfATransactionRunsAfterItsBlockHasFailed) {
  Run("SET B kept");
  nodes_.CutOff(Owners(keys_[0])[1]);
  nodes_.CutOff(gateway_);
  Send(OfB(), "payer", "MULTI\r\nSELECT 1\r\nINCRBY A 1\r\nSET B lost\r\nSCRIPT FLUSH\r\nEXEC");
  nodes_.Advance(10 * kSecond);
  EXPECT_THAT(nodes_.at(OfB()).Take("payer"), HasSubstr("QUEUED\r\n-"));
  EXPECT_EQ(Run(OfB(), "GET B"), "\"kept\"");
}

TEST_F(Spanning, ACommandOnAVeryLargeCollectionSaysThatItNeedsAMajority) {
  Run(R"~(EVAL "for i = 1, 17 do redis.call('sadd', KEYS[1], string.rep('x', 2^20) .. i) end" 1 B)~");
  nodes_.CutOff(Owners(keys_[0])[1]);
  nodes_.CutOff(gateway_);
  nodes_.Advance(10 * kSecond);
  Send(OfA(), "client", "SUNIONSTORE A B");
  nodes_.Advance(5 * kSecond);
  EXPECT_THAT(nodes_.at(OfA()).Take("client"), StartsWith("-NOREPLICAS"));
}

TEST_F(Spanning, APlainWriteOfSeveralKeysNeedsNoMajority) {
  nodes_.CutOff(Owners(keys_[0])[1]);
  nodes_.CutOff(Owners(keys_[0])[2]);
  EXPECT_EQ(Run(OfA(), "MSET A 1 B 2"), "OK");
  EXPECT_THAT(Run(OfA(), "MSETNX A 1 B 2"), StartsWith("(error) NOREPLICAS"));
}

}  // namespace
}  // namespace cartwheel::server::spanning_test
