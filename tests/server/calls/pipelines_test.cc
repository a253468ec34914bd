// Pipelines at a node that does not coordinate their keys.
#include <algorithm>
#include <ranges>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/calls/cluster_calls.h"
#include "tests/random.h"
#include "tests/server/cluster_tester.h"

namespace cartwheel::server::pipelines_test {
namespace {

constexpr int64_t kMs = 1000;

// Each script adds to one list, and returns its length. So the replies show the order.
class Lines : public testing::TestWithParam<size_t> {
 protected:
  Lines() { CalmDown(); }

  void CalmDown() {
    nodes_.Advance(500 * kMs);
    for (int i = 0; i < 20; ++i) nodes_.Run(gateway_, "EVAL \"redis.call('del', 'q')\" 1 q");
  }
  static std::string Text(std::string_view before = "") {
    return fmt::format("{} return redis.call('rpush', KEYS[1], 'x')", before);
  }
  static std::string Scripts(int count, std::string_view before = "") {
    std::string lines;
    for (int i = 0; i < count; ++i) lines += fmt::format("EVAL \"{}\" 1 q\r\n", Text(before));
    return lines;
  }
  // Only the gateway knows it, so the coordinator refuses it once.
  std::string UnknownScript() {
    const auto script = parts().blocks.MakeEngine().Load(Text(fmt::format("local v{}", ++texts_)));
    return fmt::format("EVALSHA {} 1 q\r\n", (*script)->sha());
  }
  static std::string SpanningScript() {
    return Scripts(1, "for i = 1, 8 do redis.call('set', 'other' .. i, i) end");
  }
  const Parts& parts() { return nodes_.at(gateway_).server().parts(); }
  // Returns how many commands have left at once.
  uint64_t Send(const std::string& lines) {
    const uint64_t before = parts().cluster_calls->hops().passed_on;
    nodes_.at(gateway_).Receive("c", lines);
    return parts().cluster_calls->hops().passed_on - before;
  }
  void ExpectInOrder(int count) {
    std::string wanted;
    for (int i = 1; i <= count; ++i) wanted += fmt::format(":{}\r\n", i);
    std::string replies;
    for (int i = 0; i < 1000 && replies.size() < wanted.size(); ++i) {
      nodes_.Advance(2 * kMs);
      replies += nodes_.at(gateway_).Take("c");
    }
    EXPECT_EQ(replies, wanted);
    EXPECT_EQ(nodes_.Run(gateway_, "LLEN q"), fmt::format("(integer) {}", count));
  }

  ClusterTester nodes_{GetParam()};
  size_t coordinator_ = nodes_.NodesFor("q").front();
  size_t gateway_ = nodes_.NodesFor("q").back();
  int texts_ = 0;
};

INSTANTIATE_TEST_SUITE_P(OfNodes, Lines, testing::Values(3, 5));

TEST_P(Lines, ScriptsOnOneKeyLeaveTogether) {
  EXPECT_EQ(Send(Scripts(100)), 100U);
  ExpectInOrder(100);
}

TEST_P(Lines, NoScriptOvertakesOneThatIsRefusedOrSpans) {
  EXPECT_EQ(Send(Scripts(2) + UnknownScript() + Scripts(3)), 6U);
  ExpectInOrder(6);
  CalmDown();
  EXPECT_EQ(Send(Scripts(2) + SpanningScript() + Scripts(3)), 6U);
  ExpectInOrder(6);
}

TEST_P(Lines, ScriptsThatComeTooLateRunOnceAndInOrder) {
  nodes_.Stall(coordinator_);
  EXPECT_EQ(Send(Scripts(5)), 5U);
  nodes_.Advance(255 * kMs);
  nodes_.Resume(coordinator_);
  ExpectInOrder(5);
}

TEST_P(Lines, ScriptsAtALostCoordinatorAreUncertainAndDoNotRunAgain) {
  nodes_.Freeze(coordinator_);
  EXPECT_EQ(Send(Scripts(5)), 5U);
  nodes_.Settle();
  nodes_.CutOff(coordinator_);
  nodes_.Advance(2000 * kMs);
  const std::vector<resp::Reply> replies = nodes_.at(gateway_).TakeReplies("c");
  EXPECT_EQ(replies.size(), 5U);
  for (const resp::Reply& reply : replies)
    EXPECT_THAT(reply.text, testing::StartsWith("UNCERTAIN"));
  Send(Scripts(5));
  ExpectInOrder(5);
}

TEST_P(Lines, NothingStaysOfAClientThatLeaves) {
  EXPECT_EQ(Send(UnknownScript() + Scripts(3)), 4U);
  nodes_.Settle();
  nodes_.at(gateway_).Disconnect("c");
  CalmDown();
  EXPECT_EQ(Send(Scripts(4)), 4U);
  ExpectInOrder(4);
}

TEST_P(Lines, TheScriptsOfAUserWithLimitsKeepTheirOrderToo) {
  EXPECT_EQ(nodes_.Run(gateway_, "ACL SETUSER app on >secret ~q +@all"), "OK");
  EXPECT_EQ(nodes_.Run(gateway_, "c", "AUTH app secret"), "OK");
  Send(Scripts(1) + UnknownScript() + Scripts(3));
  ExpectInOrder(5);
}

TEST_P(Lines, RandomPipelinesKeepTheirOrderBesideAnotherClient) {
  Random random(1);
  for (int round = 0; round < 20; ++round) {
    for (int i = 0; i < 30; ++i) {
      const uint64_t kind = random.Below(20);
      Send(kind == 0   ? UnknownScript()
           : kind == 1 ? SpanningScript()
           : kind == 2 ? "RPUSH q x\r\n"
                       : Scripts(1));
      if (random.Percent(15))
        nodes_.at(gateway_).Receive("other", "EVAL \"redis.call('incr', KEYS[1])\" 1 {q}n\r\n");
      if (random.Percent(25)) nodes_.Hop();
    }
    ExpectInOrder(30);
    CalmDown();
  }
}

// Five nodes, and keys of all teams.
class OverTeams : public testing::Test {
 protected:
  static constexpr int kKeys = 500;

  // Returns the number of hops until all replies are there.
  int Load(std::string_view value) {
    std::string lines;
    for (int i = 0; i < kKeys; ++i) lines += fmt::format("SET k{} {}\r\n", i, value);
    nodes_.at(0).Receive("client", lines);
    int hops = 0;
    std::string replies;
    for (; replies.size() < 5UL * kKeys && hops < 10'000; ++hops) {
      if (!nodes_.Hop()) nodes_.Advance(kMs);
      replies += nodes_.at(0).Take("client");
    }
    EXPECT_EQ(replies.find('-'), std::string::npos) << replies;
    return hops;
  }
  std::string KeyOfOthers() {
    std::string key = "far";
    while (std::ranges::contains(nodes_.NodesFor(key) | std::views::take(3), 0U)) key += "r";
    return key;
  }
  uint64_t batches() { return nodes_.at(0).server().parts().cluster_calls->batches(); }

  ClusterTester nodes_{5};
};

TEST_F(OverTeams, WaitingWritesAndReadsGoInBatches) {
  Load("first");
  EXPECT_LT(Load("v"), 60);
  const uint64_t of_writes = batches();
  std::string lines;
  std::string wanted;
  for (int i = 0; i < kKeys; ++i) {
    lines += fmt::format("GET k{}\r\n", i);
    wanted += "$1\r\nv\r\n";
  }
  nodes_.at(0).Receive("client", lines + "LLEN k1\r\n");
  nodes_.Advance(100 * kMs);
  EXPECT_THAT(nodes_.at(0).Take("client"), testing::StartsWith(wanted + "-WRONGTYPE"));
  EXPECT_GT(batches(), of_writes);
}

// Returns the replies to GETs of the first keys, and how many calls went to other nodes for them.
std::pair<std::string, uint64_t> GetAll(ClusterTester& nodes, int keys,
                                        std::string_view behind = "") {
  const Router::Hops& hops = nodes.at(0).server().parts().cluster_calls->hops();
  const uint64_t before = hops.passed_on;
  std::string lines;
  for (int i = 0; i < keys; ++i) lines += fmt::format("GET k{}\r\n", i);
  nodes.at(0).Receive("client", lines.append(behind));
  nodes.Advance(20 * kMs);
  return {nodes.at(0).Take("client"), hops.passed_on - before};
}

TEST_F(OverTeams, TheReadsOfABatchGoToEachNodeAsOneCall) {
  Load("v");
  const std::string without_leases = GetAll(nodes_, kKeys).first;
  const auto [replies, calls] =
      GetAll(nodes_, kKeys, "EXISTS k1 k2 k3 k4 none\r\nLLEN k1\r\nGET none\r\n");
  EXPECT_EQ(without_leases.size(), kKeys * std::string_view("$1\r\nv\r\n").size());
  EXPECT_THAT(replies, testing::StartsWith(without_leases + ":4\r\n-WRONGTYPE"));
  EXPECT_THAT(replies, testing::EndsWith("\r\n$-1\r\n"));
  EXPECT_LE(calls, 2 * 4U) << "a read and a confirmation at each peer";
}

TEST_F(OverTeams, ReadsThatANodeLeavesGoSingly) {
  constexpr int kLong = 40;
  std::string wanted;
  for (int i = 0; i < kLong; ++i) {
    const size_t bytes = JoinedReadsService::kMostReplyBytes / 8 + static_cast<size_t>(i);
    nodes_.Run(0, fmt::format("SETRANGE k{} {} x", i, bytes - 1));
    wanted += fmt::format("${}\r\n{}x\r\n", bytes, std::string(bytes - 1, '\0'));
  }
  for (int round = 0; round < 2; ++round) EXPECT_TRUE(GetAll(nodes_, kLong).first == wanted);
}

TEST_F(OverTeams, ACommandAboutTheNodeInATransactionFollowsCallsThatWait) {
  const std::string far = KeyOfOthers();
  nodes_.at(0).Receive("client",
                       "GET " + far + "\r\nMULTI\r\nSET k v\r\nINFO keyspace\r\nEXEC\r\n");
  nodes_.Advance(500 * kMs);
  EXPECT_THAT(nodes_.at(0).Take("client"), testing::HasSubstr("in_cluster=1"));
}

TEST_F(OverTeams, TheSessionRemembersTheLastKeysOfJoinedReads) {
  const std::string tag = "{" + KeyOfOthers() + "}";
  std::string lines;
  for (int i = 0; i < kKeys; ++i) {
    nodes_.Run(1, "writer", fmt::format("SET {}{} v", tag, i));
    lines += fmt::format("GET {}{}\r\n", tag, i);
  }
  GetAll(nodes_, 10, lines);  // which asks for the leases
  nodes_.at(0).session("client").seen = {};
  EXPECT_LT(GetAll(nodes_, 10, lines).second, 20U);
  EXPECT_NE(nodes_.at(0).session("client").seen.Find({0, tag + std::to_string(kKeys - 1)}),
            nullptr);
}

TEST_F(OverTeams, OrderKeyNeedsNoBatchAndEndsWithReset) {
  EXPECT_EQ(nodes_.Run(0, "DYN.QUORUM ORDER KEY"), "OK");
  Load("first");
  EXPECT_LT(Load("v"), 20);
  EXPECT_EQ(batches(), 0U);
  nodes_.Run(0, "RESET");
  Load("v");
  EXPECT_GT(batches(), 0U);
}

TEST_F(OverTeams, TheWritesOfAClientThatLeavesStillRun) {
  std::string lines;
  for (int i = 0; i < kKeys; ++i) lines += fmt::format("SET k{} v\r\n", i);
  nodes_.at(0).Receive("gone", lines);
  nodes_.at(0).Disconnect("gone");
  nodes_.Advance(1000 * kMs);
  EXPECT_EQ(nodes_.Run(1, "DBSIZE"), fmt::format("(integer) {}", kKeys));
  EXPECT_TRUE(nodes_.at(0).server().parts().cluster_calls->HasDrained());
}

// A node takes over the team of one that is lost, besides its own.
TEST(TeamsOfOneHolder, ReleaseTheirEntriesInTheOrderOfThePipeline) {
  ClusterTester nodes(5);
  const std::vector<size_t> owners = nodes.NodesFor("first");
  nodes.CutOff(owners[0]);
  nodes.Advance(2000 * kMs);
  const size_t holder = owners[1];
  std::string second;
  const auto is_of_other_team = [&](const std::vector<size_t>& others) {
    return others[0] == holder && others[1] != owners[0] && others[2] != owners[0];
  };
  for (int i = 0; !is_of_other_team(nodes.NodesFor(second)); second = std::to_string(++i))
    ASSERT_LT(i, 10'000) << "the holder has such a team";
  ASSERT_EQ(nodes.Run(holder, "MSET first old \"" + second + "\" old"), "OK");
  nodes.Stall(owners[2]);
  nodes.at(holder).Receive("writer", "SET first new\r\nSET \"" + second + "\" new\r\n");
  nodes.Settle();
  nodes.at(holder).Receive("reader", "GET \"" + second + "\"\r\n");
  nodes.Advance(10 * kMs);
  EXPECT_EQ(nodes.at(holder).Take("reader"), "");
  nodes.Resume(owners[2]);
  nodes.Advance(10 * kMs);
  EXPECT_EQ(nodes.at(holder).Take("writer"), "+OK\r\n+OK\r\n");
  EXPECT_EQ(nodes.at(holder).Take("reader"), "$3\r\nnew\r\n");
}

}  // namespace
}  // namespace cartwheel::server::pipelines_test
