// Scripts and transactions: of one node, and of a cluster, where they are one atomic block.
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cluster/wire/message_codec.h"
#include "server/blocks/block_runner.h"
#include "server/peers/cluster_errors.h"
#include "tests/random.h"
#include "tests/server/cluster_tester.h"

namespace cartwheel::server::scripts_test {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::StartsWith;

std::string Eval(ServerTester& redis, const std::string& script,
                 const std::vector<std::string>& rest = {"0"}) {
  std::vector<std::string> args = {"EVAL", script};
  args.insert(args.end(), rest.begin(), rest.end());
  return resp::ToString(redis.SendArgs("c", args));
}

constexpr const char* kCompareAndDelete =
    "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) else return 0 "
    "end";

// ---- one node

TEST(Blocks, AScriptReadsWhatItWrote) {
  ServerTester redis;
  EXPECT_EQ(
      Eval(redis, "redis.call('set', KEYS[1], 'v'); return redis.call('get', KEYS[1])", {"1", "k"}),
      "\"v\"");
  EXPECT_EQ(redis.Run("c", "GET k"), "\"v\"");
  EXPECT_EQ(Eval(redis, kCompareAndDelete, {"1", "k", "w"}), "(integer) 0");
  EXPECT_EQ(Eval(redis, kCompareAndDelete, {"1", "k", "v"}), "(integer) 1");
  EXPECT_EQ(redis.Run("c", "EXISTS k"), "(integer) 0");
}

TEST(Blocks, AListingInAScriptShowsWhatItWrote) {
  ServerTester redis;
  EXPECT_EQ(Eval(redis, "redis.call('set', 'k', 'v'); return redis.call('keys', '*')"), "1) \"k\"");
  EXPECT_EQ(Eval(redis, "redis.call('flushall'); return redis.call('dbsize')"), "(integer) 0");
}

TEST(Blocks, WhatAScriptDidBeforeItsErrorStays) {
  ServerTester redis;
  EXPECT_THAT(Eval(redis, "redis.call('set', 'k', 'v'); redis.call('incr', 'k')"),
              HasSubstr("ERR value is not an integer or out of range"));
  EXPECT_EQ(redis.Run("c", "GET k"), "\"v\"");
}

TEST(Blocks, ScriptsCallNoCommandOfTheirConnection) {
  ServerTester redis;
  EXPECT_THAT(Eval(redis, "return redis.call('multi')"),
              HasSubstr("This Redis command is not allowed from script"));
  EXPECT_THAT(Eval(redis, "return redis.call('nosuch')"),
              HasSubstr("Unknown Redis command called from script"));
  EXPECT_THAT(Eval(redis, "return redis.call('get')"),
              HasSubstr("Wrong number of args calling Redis command from script"));
  EXPECT_THAT(resp::ToString(redis.SendArgs("c", {"EVAL_RO", "redis.call('set', 'k', 'v')", "0"})),
              HasSubstr("Write commands are not allowed from read-only scripts."));
}

TEST(Blocks, WatchedKeysThatAScriptChangesFailTheTransaction) {
  ServerTester redis;
  redis.Exchange("w", "WATCH k\r\nMULTI\r\nGET k\r\n");
  Eval(redis, "return redis.call('set', 'k', 'v')");
  EXPECT_EQ(redis.Run("w", "EXEC"), "(nil array)");
}

TEST(Blocks, AScriptRunsOnceWhateverErrorItReturns) {
  ClusterTester cluster(3);
  const std::string script = "redis.call('INCR', KEYS[1]) return redis.error_reply([[" +
                             std::string(kNoDecider.text) + "]])";
  for (size_t node = 0; node < 3; ++node) cluster.Run(node, "EVAL \"" + script + "\" 1 runs");
  EXPECT_EQ(cluster.Run(0, "GET runs"), "\"3\"");
}

TEST(Blocks, AFailedCommitIsTheReplyOfTheScript) {
  ServerTester redis;
  redis.engine().FailCommits(storage::Error::Kind::kNoSpace);
  EXPECT_THAT(Eval(redis, "return redis.call('set', 'k', 'v')"), StartsWith("(error) MISCONF"));
}

class SlowScript : public testing::Test {
 protected:
  SlowScript() { ServerTester::command_takes_us = 1'000'000; }
  ~SlowScript() override { ServerTester::command_takes_us = 0; }
  static std::string Request(const std::string& script) {
    return "*3\r\n$4\r\nEVAL\r\n$" + std::to_string(script.size()) + "\r\n" + script +
           "\r\n$1\r\n0\r\n";
  }

  ServerTester redis_;
};

TEST_F(SlowScript, HoldsOthersUpNoLongerAndCanBeKilled) {
  EXPECT_EQ(redis_.Exchange("slow", Request("redis.call('set', 'k', 'v'); while true do end")), "");
  EXPECT_THAT(redis_.Run("c", "GET k"), StartsWith("(error) BUSY"));
  redis_.Advance(1);
  EXPECT_EQ(redis_.Take("slow"), "");
  EXPECT_EQ(redis_.Run("c", "SCRIPT KILL"), "OK");
  redis_.Advance(1);
  EXPECT_THAT(redis_.Take("slow"), HasSubstr("Script killed by user with SCRIPT KILL"));
  EXPECT_EQ(redis_.Run("c", "GET k"), "(nil)") << "nothing of it has happened";
  EXPECT_THAT(redis_.Run("c", "SCRIPT KILL"), StartsWith("(error) NOTBUSY"));
}

TEST_F(SlowScript, EndsByItself) {
  const std::string script =
      "for i = 1, 3000000 do end redis.call('set', 'k', 'v') return redis.call('get', 'k')";
  EXPECT_EQ(redis_.Exchange("slow", Request(script) + "PING\r\n"), "");
  for (int i = 0; i < 1000 && redis_.server().parts().blocks.paused(); ++i) redis_.Advance(1);
  EXPECT_EQ(redis_.Take("slow"), "$1\r\nv\r\n+PONG\r\n");
  EXPECT_EQ(redis_.Run("c", "GET k"), "\"v\"");
}

TEST_F(SlowScript, KeepsTheBytesOfAStringThatExpiresMeanwhile) {
  ASSERT_EQ(redis_.Run("c", "DEBUG SET-ACTIVE-EXPIRE 0"), "OK");
  redis_.Run("c", "SET k " + std::string(5000, 'x') + " PX 1");
  redis_.Exchange("slow", Request("for i = 1, 3000000 do end redis.call('append', 'k', '!') "
                                  "return redis.call('persist', 'k')"));
  for (int i = 0; i < 1000 && redis_.server().parts().blocks.paused(); ++i) redis_.Advance(1000);
  EXPECT_EQ(redis_.Take("slow"), ":1\r\n");
  EXPECT_EQ(redis_.Run("c", "GETRANGE k 4999 -1"), "\"x!\"");
}

TEST_F(SlowScript, EndsWithAnErrorInATransaction) {
  EXPECT_THAT(
      redis_.Exchange("slow", "MULTI\r\n" + Request("while true do end") + "SET k v\r\nEXEC\r\n"),
      AllOf(HasSubstr("lua-time-limit"), testing::EndsWith("+OK\r\n")));
}

TEST_F(SlowScript, SaysNothingToAClientThatSkipsTheReply) {
  redis_.Exchange("slow",
                  "CLIENT REPLY SKIP\r\n" + Request("for i = 1, 3000000 do end") + "PING\r\n");
  for (int i = 0; i < 1000 && redis_.server().parts().blocks.paused(); ++i) redis_.Advance(1);
  EXPECT_EQ(redis_.Take("slow"), "+PONG\r\n");
}

TEST_F(SlowScript, IsNotKilledOnceItHasDeletedEverything) {
  redis_.Run("c", "SET k v");
  redis_.Exchange("slow", Request("redis.call('flushall') while true do end"));
  EXPECT_THAT(redis_.Run("c", "SCRIPT KILL"), StartsWith("(error) UNKILLABLE"));
}

// Half of a transaction would be worse than none.
TEST_F(SlowScript, InAClustersTransactionLeavesNothingOfIt) {
  ClusterTester cluster(3);
  ServerTester::command_takes_us = 1'000'000;
  cluster.Run(0, "MULTI");
  cluster.Run(0, "SET {t}a 1");
  EXPECT_EQ(
      resp::ToString(cluster.at(0).SendArgs("client", {"EVAL", "while true do end", "1", "{t}a"})),
      "QUEUED");
  EXPECT_THAT(cluster.Run(0, "EXEC"), AllOf(StartsWith("(error)"), HasSubstr("lua-time-limit")));
  EXPECT_EQ(cluster.Run(0, "GET {t}a"), "(nil)");
}

// Whatever a transaction does, the same commands do in a script, whose changes gather before they
// reach the store.
TEST(BlocksProperty, ScriptsDoWhatTransactionsDo) {
  const std::vector<std::vector<std::string>> commands = {
      {"SET", "K", "V"},
      {"SET", "K", "7"},
      {"SET", "K", "V", "PX", "5000"},
      {"SET", "K", "V", "NX"},
      {"SET", "K", "V", "XX", "GET"},
      {"SET", "K", "V", "KEEPTTL"},
      {"GET", "K"},
      {"INCR", "K"},
      {"INCRBY", "K", "-5"},
      {"INCRBYFLOAT", "K", "1.5"},
      {"APPEND", "K", "xy"},
      {"SETRANGE", "K", "3", "ab"},
      {"DEL", "K"},
      {"DEL", "K", "L"},
      {"EXPIRE", "K", "100"},
      {"EXPIRE", "K", "-1"},
      {"PERSIST", "K"},
      {"PTTL", "K"},
      {"RENAME", "K", "L"},
      {"COPY", "K", "L"},
      {"COPY", "K", "L", "REPLACE"},
      {"GETDEL", "K"},
      {"GETEX", "K", "PX", "90"},
      {"MSET", "K", "1", "L", "2"},
      {"MGET", "K", "L"},
      {"SETNX", "K", "V"},
      {"EXISTS", "K", "L"},
      {"STRLEN", "K"},
      {"SETBIT", "K", "9", "1"},
      {"TYPE", "K"},
      {"BITFIELD", "K", "INCRBY", "u8", "0", "3"}};
  const std::vector<std::string> keys = {"a", "b", "c"};
  ServerTester scripts;
  ServerTester transactions;
  Random random(1);
  for (int round = 0; round < 2000; ++round) {
    std::string script = "return {";
    std::string lines = "MULTI\r\n";
    for (size_t left = 1 + random.Below(6); left > 0; --left) {
      script += "redis.pcall(";
      const auto& command = commands[random.Below(commands.size())];
      for (const std::string& word : command) {
        const bool is_key = word == "K" || word == "L";
        const std::string& arg = is_key ? keys[random.Below(keys.size())] : word;
        script += (&word == &command[0] ? "'" : ",'") + arg + "'";
        lines += arg + " ";
      }
      script += "),";
      lines += "\r\n";
    }
    transactions.Exchange("c", lines);
    ASSERT_EQ(Eval(scripts, script + "}"), transactions.Run("c", "EXEC")) << script;
    for (const std::string& key : keys) {
      ASSERT_EQ(scripts.Run("c", "GET " + key), transactions.Run("c", "GET " + key)) << script;
      ASSERT_EQ(scripts.Run("c", "PTTL " + key), transactions.Run("c", "PTTL " + key)) << script;
    }
  }
}

// ---- a cluster

std::string RunScript(ClusterTester& cluster, size_t node, const std::string& script,
                      const std::string& rest = "0") {
  return cluster.Run(node, "EVAL \"" + script + "\" " + rest);
}

TEST(Blocks, AGrownCollectionShowsAChangeThatFollowsManyReads) {
  ServerTester redis;
  const std::string script =
      "for i = 1, 129 do redis.call('sadd', 's', i) end "
      "for i = 1, 9 do redis.call('sismember', 's', i) end "
      "return redis.call('sadd', 's', 'm') + redis.call('sadd', 's', 'm')";
  EXPECT_EQ(redis.SendArgs("client", {"EVAL", script, "0"}).integer, 1);
  EXPECT_EQ(redis.Run("client", "SCARD s"), "(integer) 130");
}

// From some 128 items on, a block keeps a collection open between its commands.
TEST(BlocksProperty, ManyChangesOfACollectionDoWhatTheyDoOneByOne) {
  const std::vector<std::vector<std::string>> kinds = {
      {"HGETALL k", "HSET k f# #", "HSET k f# x#", "HINCRBY k n# 2", "HINCRBY k f# 1",
       "HDEL k f# n#", "HGET k f#"},
      {"ZRANGE k 0 -1 WITHSCORES", "ZADD k # m#", "ZADD k # m#", "ZINCRBY k 3 m#", "ZREM k m#",
       "ZRANK k m#", "ZREMRANGEBYSCORE k # 2"},
      {"LRANGE k 0 -1", "RPUSH k # #", "LPUSH k #", "LSET k # x", "LREM k 1 #",
       "LMOVE k k LEFT RIGHT", "LINSERT k BEFORE # y"},
      {"SORT k", "SADD k # #", "SADD k #", "SREM k #", "SMOVE k k #", "SCARD k"}};
  Random random(1);
  const auto fill_in = [&](const std::string& pattern) {
    std::string line;
    for (const char c : pattern)
      line += c == '#' ? std::to_string(random.Below(400)) : std::string(1, c);
    return line;
  };
  const auto sorted_if_hash = [](resp::Reply reply, const std::string& read) {
    if (read.starts_with("HGETALL")) std::ranges::sort(reply.elements, {}, &resp::Reply::text);
    return reply;
  };
  for (const auto& patterns : kinds) {
    ServerTester model;
    ClusterTester cluster(3);
    resp::Reply expected{.type = resp::Reply::Type::kArray};
    cluster.Run(1, "MULTI");
    for (int i = 0; i < 900; ++i) {
      const std::string line = fill_in(patterns[1 + random.Below(patterns.size() - 1)]);
      expected.elements.push_back(model.Send("client", line));
      cluster.Run(1, line);
    }
    EXPECT_TRUE(cluster.Ask(1, "client", "EXEC") == expected) << patterns[0];
    EXPECT_TRUE(sorted_if_hash(cluster.Ask(2, "client", patterns[0]), patterns[0]) ==
                sorted_if_hash(model.Send("client", patterns[0]), patterns[0]))
        << patterns[0];
  }
}

// A few counted items keep it open too.
TEST(BlocksProperty, ChangesOfCountedItemsDoWhatTheyDoOneByOne) {
  const std::vector<std::vector<std::string>> kinds = {
      {"HINCRBY k # 2", "HINCRBY k # -1", "HINCRBY k # 7", "HSET k # 5", "HDEL k #", "HGET k #",
       "HLEN k", "EXPIRE k 1000"},
      {"ZINCRBY k 2 #", "ZINCRBY k -1 #", "ZINCRBY k 7 #", "ZADD k 5 #", "ZREM k #", "ZRANK k #",
       "ZPOPMIN k", "ZRANGE k 0 -1 WITHSCORES"}};
  Random random(1);
  for (const auto& patterns : kinds) {
    ServerTester model;
    ClusterTester cluster(3);
    const auto draw = [&](size_t of_first) {
      std::string line = patterns[random.Below(of_first)];
      if (const size_t at = line.find('#'); at != std::string::npos)
        line.replace(at, 1, std::to_string(random.Below(12)));
      return line;
    };
    for (int round = 0; round < 60; ++round) {
      for (int i = 0; i < 8; ++i) {
        const std::string increment = draw(3);
        ASSERT_EQ(cluster.Run(1, increment), model.Run("client", increment)) << round;
      }
      resp::Reply expected{.type = resp::Reply::Type::kArray};
      cluster.Run(1, "MULTI");
      for (int i = 0; i < 30; ++i) {
        const std::string line = draw(patterns.size());
        expected.elements.push_back(model.Send("client", line));
        cluster.Run(1, line);
      }
      ASSERT_TRUE(cluster.Ask(1, "client", "EXEC") == expected) << patterns[0] << ' ' << round;
    }
  }
}

TEST(BlocksInCluster, AScriptRunsAtAnyNodeOnWhatAllKnow) {
  ClusterTester cluster(5);
  cluster.Run(0, "SET lock mine");
  for (size_t node = 1; node < 5; ++node) {
    EXPECT_EQ(RunScript(cluster, node, kCompareAndDelete, "1 lock other"), "(integer) 0");
  }
  EXPECT_EQ(RunScript(cluster, 4, kCompareAndDelete, "1 lock mine"), "(integer) 1");
  for (size_t node = 0; node < 5; ++node) EXPECT_EQ(cluster.Run(node, "GET lock"), "(nil)");
}

TEST(BlocksInCluster, CountersOfScriptsAreNotLost) {
  ClusterTester cluster(5);
  const std::string count =
      "local n = redis.call('incr', KEYS[1]); if n == 1 then redis.call('expire', KEYS[1], 60) end "
      "return n";
  for (int i = 1; i <= 10; ++i) {
    EXPECT_EQ(RunScript(cluster, static_cast<size_t>(i) % 5, count, "1 n"),
              "(integer) " + std::to_string(i));
  }
  EXPECT_EQ(cluster.Run(0, "TTL n"), "(integer) 60");
}

// Two clients ask two nodes at the same moment: neither node has heard of the other's yet.
TEST(BlocksInCluster, OneOfTwoClientsGetsTheLockWhicheverNodesTheyAsk) {
  for (const char* request : {"SET lock me NX PX 1000", "SETNX lock me",
                              "EVAL \"if redis.call('exists', KEYS[1]) == 0 then return "
                              "redis.call('set', KEYS[1], 'me') else return false end\" 1 lock"}) {
    ClusterTester cluster(3);
    for (size_t node = 0; node < 3; ++node) {
      cluster.at(node).Receive("c", std::string(request) + "\r\n");
    }
    cluster.Settle();
    std::string replies;
    for (size_t node = 0; node < 3; ++node) replies += cluster.at(node).Take("c");
    const bool by_number = replies.contains(':');
    const std::string got = by_number ? ":1" : "+OK";
    EXPECT_THAT(replies, HasSubstr(got)) << request;
    EXPECT_EQ(replies.find(got), replies.rfind(got)) << request << ": " << replies;
  }
}

TEST(BlocksInCluster, AScriptThatOneNodeKnowsRunsAtAll) {
  ClusterTester cluster(3);
  const std::string sha = cluster.Ask(0, "c", "SCRIPT LOAD \"return 42\"").text;
  for (size_t node = 0; node < 3; ++node) {
    EXPECT_EQ(cluster.Run(node, "EVALSHA " + sha + " 0"), "(integer) 42");
  }
  cluster.LoseData(2);
  cluster.HealAll();
  EXPECT_EQ(cluster.Run(2, "SCRIPT EXISTS " + sha + " " + std::string(40, 'f')),
            "1) (integer) 1\n2) (integer) 0");
  EXPECT_EQ(cluster.Run(2, "EVALSHA " + sha + " 0"), "(integer) 42");
  EXPECT_EQ(cluster.Run(1, "SCRIPT FLUSH"), "OK");
  for (size_t node = 0; node < 3; ++node) {
    EXPECT_THAT(cluster.Run(node, "EVALSHA " + sha + " 0"), StartsWith("(error) NOSCRIPT"));
  }
}

TEST(BlocksInCluster, KeysThatAScriptDoesNotDeclareAreServed) {
  ClusterTester cluster(5);
  cluster.Run(0, "SET {t}a one");
  cluster.Run(0, "SET {t}b two");
  for (size_t node = 0; node < 5; ++node) {
    EXPECT_EQ(
        RunScript(cluster, node, "return redis.call('get', '{t}a') .. redis.call('get', '{t}b')"),
        "\"onetwo\"");
  }
  std::string other = "elsewhere";
  while (cluster.NodesFor(other)[0] == cluster.NodesFor("t")[0]) other += '0';
  cluster.Run(0, "SET " + other + " three");
  EXPECT_EQ(RunScript(cluster, 0, "return redis.call('get', '" + other + "')", "1 {t}a"),
            "\"three\"");
  EXPECT_EQ(RunScript(cluster, 0, "return #redis.call('keys', '*')"), "(integer) 3");
}

TEST(BlocksInCluster, WhatAScriptPublishesIsHeardOnce) {
  ClusterTester cluster(3);
  cluster.Run(1, "listener", "SUBSCRIBE news");
  RunScript(cluster, 0, "redis.call('publish', 'news', 'now') return redis.call('get', '{t}k')");
  const std::string heard = cluster.at(1).Take("listener");
  EXPECT_EQ(heard, "*3\r\n$7\r\nmessage\r\n$4\r\nnews\r\n$3\r\nnow\r\n");
}

// The frames that hold copies of values, by what they hold.
template <typename M>
size_t CountIn(const cluster::Message& message) {
  if (const auto* const together = std::get_if<cluster::Together>(&message)) {
    size_t count = 0;
    for (const cluster::Frame& frame : cluster::FramesOf(*together)) {
      count += CountIn<M>(*cluster::DecodeMessage(frame));
    }
    return count;
  }
  if (!std::holds_alternative<M>(message)) return 0;
  const auto* const stored = std::get_if<cluster::Stored>(&message);
  return stored == nullptr ? 1 : stored->ids.size();
}

// Of what a node says to the others: how many there are in each message that has any.
template <typename M>
std::vector<size_t> Count(const std::map<cluster::NodeId, std::string>& said) {
  std::vector<size_t> counts;
  cluster::FrameReader reader;
  for (const auto& [peer, bytes] : said) {
    for (std::string_view rest = bytes;
         reader.Parse(rest) == cluster::FrameReader::Status::kComplete;
         rest.remove_prefix(reader.consumed())) {
      const size_t count = CountIn<M>(*cluster::DecodeMessage(reader.frame()));
      if (count > 0) counts.push_back(count);
    }
  }
  return counts;
}

TEST(BlocksInCluster, WhatATransactionWroteReachesEachReplicaInOneMessage) {
  ClusterTester cluster(3);
  const auto owners = cluster.NodesFor("{t}a");
  ServerTester& node = cluster.at(owners[0]);
  cluster.Run(owners[0], "MULTI");
  for (const char* command : {"SET {t}a 1", "INCR {t}a", "SET {t}b 2"}) {
    EXPECT_EQ(cluster.Run(owners[0], command), "QUEUED");
  }
  node.Receive("client", "EXEC\r\n");
  std::map<cluster::NodeId, std::string> said;
  for (int turn = 0; turn < 10 && Count<cluster::TeamTalk>(said).empty(); ++turn) {
    cluster.Carry(owners[0], said);
    node.EndTurn();
    said = node.TakePeerOutput();
  }
  EXPECT_THAT(Count<cluster::TeamTalk>(said), testing::ElementsAre(1, 1));
  EXPECT_THAT(Count<cluster::Replicate>(said), testing::IsEmpty());
  cluster.Carry(owners[0], said);
  EXPECT_EQ(cluster.at(owners[1]).Exchange("reader", "DYN.QUORUM R 1 MGET {t}a {t}b\r\n"),
            "*2\r\n$1\r\n2\r\n$1\r\n2\r\n");
}

TEST(BlocksInCluster, ATransactionOfOneSlotIsAnsweredAsByOneNode) {
  ClusterTester cluster(5);
  for (size_t node = 0; node < 5; ++node) {
    cluster.Run(node, "MULTI");
    for (const char* command :
         {"SET {t}k 5", "INCR {t}k", "GET {t}k", "PING", "INCR {t}x", "DEL {t}x"}) {
      EXPECT_EQ(cluster.Run(node, command), "QUEUED");
    }
    EXPECT_EQ(cluster.Run(node, "EXEC"),
              "1) OK\n2) (integer) 6\n3) \"6\"\n4) PONG\n5) (integer) 1\n6) (integer) 1");
  }
}

TEST(BlocksInCluster, APatternOfSortNeverTakesAKeyOfOtherNodesForMissing) {
  ClusterTester cluster(5);
  cluster.Run(0, "RPUSH list 1 2 3 4 5 6 7 8");
  std::string values = "*8\r\n";
  for (int i = 1; i <= 8; ++i) {
    cluster.Run(0, "SET of" + std::to_string(i) + " v");
    values += "$1\r\nv\r\n";
  }
  cluster.at(0).Receive("c", "MULTI\r\nLLEN list\r\nSORT list GET of*\r\nEXEC\r\n");
  cluster.Advance(100'000);
  EXPECT_EQ(cluster.at(0).Take("c"), "+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n:8\r\n" + values);
  EXPECT_EQ(
      cluster.Run(0,
                  "EVAL \"return table.concat(redis.call('sort', KEYS[1], 'get', 'of*'))\" 1 list"),
      "\"vvvvvvvv\"");
  EXPECT_EQ(cluster.Run(0, "EVAL \"return #redis.call('sort', KEYS[1], 'by', 'nosort')\" 1 list"),
            "(integer) 8");
}

TEST(BlocksInCluster, ATransactionMayHoldScripts) {
  ClusterTester cluster(5);
  const std::string sha =
      cluster.Ask(0, "c", "SCRIPT LOAD \"return redis.call('incr', KEYS[1])\"").text;
  for (size_t node = 0; node < 5; ++node) {
    cluster.Run(node, "MULTI");
    cluster.Run(node, "SET {t}k 5");
    cluster.Run(node, "EVALSHA " + sha + " 1 {t}k");
    cluster.Run(node, "GET {t}k");
    EXPECT_EQ(cluster.Run(node, "EXEC"), "1) OK\n2) (integer) 6\n3) \"6\"");
  }
}

// Without the same time for all that a step writes, the nodes' counters within a millisecond would
// let one step win the first key and another one the last.
TEST(BlocksInCluster, OfTwoStepsThatRacedOneWinsAllItsKeys) {
  Config config = ServerTester::InMemory();
  config.dyn_undecided = true;
  for (int i = 0; i < 8; ++i) {
    ClusterTester cluster(3, {.n = 3, .r = 1, .w = 1, .pr = 0, .pw = 0, .dw = 0}, config);
    const std::string tag = "{" + std::to_string(i) + "}";
    cluster.CutOff(0);
    cluster.Advance(1'000'000);
    const auto run = [&](size_t node, const std::string& value, const std::string& names) {
      cluster.Run(node, "MULTI");
      for (const char name : names) cluster.Run(node, "SET " + tag + name + " " + value);
      EXPECT_THAT(cluster.Run(node, "EXEC"), StartsWith("1) OK"));
    };
    run(0, "mine", "ac");
    run(1, "theirs", "abc");
    cluster.HealAll();
    cluster.Advance(3'000'000);
    EXPECT_THAT(cluster.Run(2, "MGET " + tag + "a " + tag + "c"),
                testing::AnyOf("1) \"mine\"\n2) \"mine\"", "1) \"theirs\"\n2) \"theirs\""));
  }
}

// The transaction's keys are not of one slot, so that no owner compares them.
TEST(BlocksInCluster, WatchNoticesWhatAnotherTransactionBrings) {
  ClusterTester cluster(3);
  EXPECT_EQ(cluster.Run(0, "watcher", "WATCH {t}a"), "OK");
  cluster.Run(1, "MULTI");
  cluster.Run(1, "SET {t}a 1");
  cluster.Run(1, "SET {t}b 1");
  EXPECT_EQ(cluster.Run(1, "EXEC"), "1) OK\n2) OK");
  cluster.Run(0, "watcher", "MULTI");
  cluster.Run(0, "watcher", "SET {other}k mine");
  EXPECT_EQ(cluster.Run(0, "watcher", "EXEC"), "(nil array)");
}

// The watcher's node stores nothing of the key, and hears of no write.
TEST(BlocksInCluster, WatchNoticesAWriteThroughAnyNode) {
  ClusterTester cluster(7);
  const auto nodes = cluster.NodesFor("k");
  const size_t stranger = nodes[5];
  for (const bool changes : {false, true}) {
    EXPECT_EQ(cluster.Run(stranger, "watcher", "WATCH k"), "OK");
    if (changes) cluster.Run(nodes[6], "SET k other");
    cluster.Run(stranger, "watcher", "MULTI");
    cluster.Run(stranger, "watcher", "SET k mine");
    EXPECT_EQ(cluster.Run(stranger, "watcher", "EXEC"), changes ? "(nil array)" : "1) OK");
  }
  EXPECT_EQ(cluster.Run(0, "GET k"), "\"other\"");
}

TEST(ScriptsAndCursors, ACursorSurvivesTostring) {
  ServerTester redis;
  redis.Run("a",
            "EVAL \"for i = 1, 3000 do redis.call('sadd', 's', 'm' .. i) redis.call('set', i, i) "
            "end\" 0");
  for (const std::string scan : {"'sscan', 's'", "'scan'"}) {
    EXPECT_EQ(
        redis.Run("a", "EVAL \"local cursor, n = 0, 0 repeat local page = redis.call(" + scan +
                           ", tostring(cursor), 'match', '*[0-9]') cursor, n = tonumber(page[1]), "
                           "n + #page[2] "
                           "until cursor == 0 return n\" 0"),
        "(integer) 3000");
  }
}

TEST(ScriptsAndPauses, APauseOfWritesHoldsOnlyScriptsThatMayWrite) {
  ServerTester redis;
  const std::string reads = "EVAL \"#!lua flags=no-writes\\nreturn 1\" 0\r\n";
  redis.Run("admin", "CLIENT PAUSE 10000 WRITE");
  EXPECT_EQ(redis.Exchange("a", reads), ":1\r\n");
  EXPECT_EQ(redis.Exchange("a", "MULTI\r\n" + reads + "EXEC\r\n"),
            "+OK\r\n+QUEUED\r\n*1\r\n:1\r\n");
  EXPECT_EQ(redis.Exchange("b", "EVAL \"return 1\" 0\r\n"), "");
}

TEST(ScriptsAndKeys, AScriptWithoutKeysNamesNone) {
  EXPECT_EQ(ServerTester().Exchange("a", "COMMAND GETKEYS EVAL x 0\r\n"), "*0\r\n");
}

}  // namespace
}  // namespace cartwheel::server::scripts_test
