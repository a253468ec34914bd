// A healthy cluster in which every node owns every key answers as one Redis does.
#include <set>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/server/cluster_tester.h"

namespace cartwheel::server::one_coordinator_test {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

constexpr int64_t kSecond = 1'000'000;
constexpr std::string_view kAddJob =
    "EVAL \"local id = redis.call('incr', KEYS[1]) redis.call('hset', 'job:' .. id, 'n', id) "
    "return redis.call('rpush', KEYS[2], id)\" 2 last waiting";

// On three nodes, node 0 coordinates.
class Nodes : public testing::Test {
 protected:
  explicit Nodes(size_t count = 3, const Config& config = ServerTester::InMemory())
      : cluster_(count, {}, config) {}

  std::string Run(size_t node, std::string_view line) { return cluster_.Run(node, line); }
  // The node gets the requests, but no other node hears of them yet.
  void Send(size_t node, const std::vector<std::string>& lines) {
    std::string bytes;
    for (const std::string& line : lines) bytes += line + "\r\n";
    cluster_.at(node).Receive("sender", bytes);
  }
  std::string Replies(size_t node) {
    cluster_.Advance(100'000);
    return cluster_.at(node).Take("sender");
  }
  uint64_t Count(size_t node, const std::string& field) {
    const std::string info = cluster_.Ask(node, "client", "INFO everything").text;
    const size_t at = info.find("\n" + field);
    return at == std::string::npos ? 0 : std::stoull(info.substr(at + 1 + field.size()));
  }

  ClusterTester cluster_;
};

// ---- atomic blocks

using OneCoordinator = Nodes;

TEST_F(OneCoordinator, IsTheFirstOwnerOfEveryKey) {
  for (const std::string key : {"a", "b", "c", "d"})
    EXPECT_THAT(Run(2, "DYN.KEYINFO " + key), HasSubstr("1) \"node 1 (up)\""));
}

TEST_F(OneCoordinator, RunsATransactionWithSelectAsOneBlock) {
  Run(1, "SET a zero");
  const uint64_t before = Count(0, "decisions:");
  Send(2, {"MULTI", "DEL a", "SELECT 3", "SELECT 99", "SET a three", "RPUSH b x", "EXEC", "GET a"});
  EXPECT_THAT(Replies(2), testing::EndsWith("*5\r\n:1\r\n+OK\r\n"
                                            "-ERR DB index is out of range\r\n+OK\r\n:1\r\n"
                                            "$5\r\nthree\r\n"));
  EXPECT_GT(Count(0, "decisions:"), before) << "none of the commands is a decision by itself";
  EXPECT_EQ(Run(1, "EXISTS a b"), "(integer) 0");
  Run(1, "SELECT 3");
  EXPECT_EQ(Run(1, "EXISTS a b"), "(integer) 2");
}

TEST(SeveralCoordinators, ATransactionWithSelectChangesTheDatabaseAtEveryNode) {
  ClusterTester cluster(5);
  for (size_t node = 0; node < 5; ++node) {
    const std::string value = std::to_string(node);
    cluster.Run(node, "MULTI");
    for (const std::string& line : {"SET a zero" + value, std::string("SELECT 3"),
                                    std::string("SELECT 99"), "SET a three" + value})
      cluster.Run(node, line);
    EXPECT_THAT(cluster.Run(node, "EXEC"), HasSubstr("out of range"));
    EXPECT_EQ(cluster.Run(node, "GET a"), "\"three" + value + "\"");
    cluster.Run(node, "SELECT 0");
    EXPECT_EQ(cluster.Run(node, "GET a"), "\"zero" + value + "\"");
  }
}

TEST_F(OneCoordinator, ATransactionThatWatchStopsSelectsNothing) {
  Run(2, "SELECT 1");
  Run(2, "WATCH a");
  Run(2, "SELECT 0");
  Run(2, "SET b zero");
  Run(1, "SELECT 1");
  Run(1, "SET a changed");
  for (const char* line : {"MULTI", "SELECT 3", "SET b three"}) Run(2, line);
  EXPECT_EQ(Run(2, "EXEC"), "(nil array)");
  EXPECT_EQ(Run(2, "GET b"), "\"zero\"");
}

TEST_F(OneCoordinator, RunsAScriptOnKeysOfAnySlotDeclaredOrNot) {
  for (size_t node = 0; node < 3; ++node)
    EXPECT_EQ(Run(node, kAddJob), "(integer) " + std::to_string(node + 1));
  EXPECT_EQ(Run(1, "EXISTS job:1 job:2 job:3"), "(integer) 3");
  EXPECT_EQ(Count(1, "take_overs:") + Count(2, "take_overs:"), 0U);
}

TEST_F(OneCoordinator, RunsAScriptOnceThoughItComputesItsKeys) {
  Run(1, kAddJob);
  cluster_.Advance(100'000);
  const uint64_t before = Count(0, "cmdstat_incr:calls=");
  for (size_t i = 0; i < 30; ++i) Run(i % 3, kAddJob);
  EXPECT_EQ(Count(0, "cmdstat_incr:calls="), before + 30);
}

TEST_F(OneCoordinator, RunsAScriptWithoutDeclaredKeysInAnyDatabase) {
  Run(2, "SET a 5");
  EXPECT_EQ(Run(1,
                "EVAL \"local a = redis.call('get', 'a') redis.call('select', 3) "
                "return redis.call('incrby', 'b', a)\" 0"),
            "(integer) 5");
  EXPECT_EQ(Run(1, "GET b"), "(nil)");
  Run(2, "SELECT 3");
  EXPECT_EQ(Run(2, "GET b"), "\"5\"");
}

TEST_F(OneCoordinator, LetsAScriptListKeysWithItsOwnChanges) {
  Run(0, "MSET job:1 a job:2 b other c");
  EXPECT_EQ(Run(1,
                "EVAL \"redis.call('del', 'job:1') redis.call('hset', 'job:3', 'f', 1) "
                "local keys = redis.call('keys', 'job:*') table.sort(keys) "
                "local hashes = redis.call('scan', 0, 'count', 1000, 'type', 'hash')[2] "
                "return table.concat(keys, ' ') .. ', ' .. hashes[1] .. ', ' .. "
                "redis.call('dbsize')\" 0"),
            "\"job:2 job:3, job:3, 3\"");
}

TEST_F(OneCoordinator, LetsAScriptSortByAPattern) {
  Run(0, "RPUSH ids 1 2");
  Run(1, "MSET weight:1 20 name:1 anna name:2 bert");
  EXPECT_EQ(Run(2,
                "EVAL \"redis.call('set', 'weight:2', 10) "
                "return redis.call('sort', KEYS[1], 'by', 'weight:*', 'get', 'name:*')\" 1 ids"),
            "1) \"bert\"\n2) \"anna\"");
}

TEST_F(OneCoordinator, RunsATransactionThatListsKeysAsOneBlock) {
  Run(0, "MSET job:1 a other c");
  const uint64_t before = Count(0, "decisions:");
  Send(1, {"MULTI", "DEL job:1", "SET job:2 b", "KEYS job:*", "DBSIZE", "EXEC", "DEL other"});
  EXPECT_THAT(Replies(1),
              testing::EndsWith("*4\r\n:1\r\n+OK\r\n*1\r\n$5\r\njob:2\r\n:2\r\n:1\r\n"));
  EXPECT_EQ(Count(0, "decisions:"), before + 1);
}

TEST_F(OneCoordinator, RunsATransactionThatSortsByAPatternAsOneBlock) {
  Run(0, "RPUSH ids 1 2");
  Run(1, "MSET weight:1 20 name:1 a name:2 b");
  const uint64_t before = Count(0, "decisions:");
  Send(2, {"MULTI", "SET weight:2 10", "SORT ids BY weight:* GET name:*", "EXEC"});
  EXPECT_THAT(Replies(2), testing::EndsWith("*2\r\n+OK\r\n*2\r\n$1\r\nb\r\n$1\r\na\r\n"));
  EXPECT_GT(Count(0, "decisions:"), before);
}

TEST_F(OneCoordinator, ThatComesBackDoesNotRunAScriptOnWhatItHadBefore) {
  const std::string append = "EVAL \"return redis.call('append', 'log', 'x')\" 0";
  Run(0, append);
  cluster_.CutOff(0);
  EXPECT_EQ(Run(2, append), "(integer) 2");
  EXPECT_EQ(Run(2, append), "(integer) 3");
  cluster_.Heal(0, 2);  // the hints are at node 1
  EXPECT_EQ(Run(0, append), "(integer) 4");
}

TEST_F(OneCoordinator, WithoutAMajorityRunsNoScriptOnUndeclaredKeys) {
  Run(0, kAddJob);
  cluster_.Advance(100'000);
  cluster_.CutOff(0);
  EXPECT_THAT(Run(0, "EVAL \"return redis.call('incr', 'n')\" 0"),
              StartsWith("(error) NOREPLICAS"));
  cluster_.HealAll();
  cluster_.Advance(2 * kSecond);
  EXPECT_EQ(Run(1, "GET n"), "(nil)");
}

TEST_F(OneCoordinator, LetsOnlyOneOfTwoTransactionsWithCrossedWatchesCommit) {
  EXPECT_EQ(cluster_.Run(1, "sender", "WATCH a"), "OK");
  EXPECT_EQ(cluster_.Run(2, "sender", "WATCH b"), "OK");
  Send(1, {"MULTI", "SET b 1", "EXEC"});
  Send(2, {"MULTI", "SET a 1", "EXEC"});
  Replies(1);
  EXPECT_EQ(Run(0, "EXISTS a b"), "(integer) 1");
}

TEST_F(OneCoordinator, KeepsTheOrderOfAPipelineAroundAScript) {
  Run(1, kAddJob);
  Send(1, {"SET a 1", "EVAL \"return redis.call('incr', 'a')\" 1 other", "GET a"});
  EXPECT_EQ(Replies(1), "+OK\r\n:2\r\n$1\r\n2\r\n");
}

TEST_F(OneCoordinator, KeepsTheOrderOfAPipelineBehindATransactionWithAScript) {
  Send(1, {"MULTI", "SET a 1", "EVAL \"redis.call('set', 'x', 1)\" 0", "EXEC", "GET x"});
  EXPECT_THAT(Replies(1), testing::EndsWith("$1\r\n1\r\n"));
}

TEST_F(OneCoordinator, ThatIsDeposedUnawaresAnswersNoScriptFromItsLease) {
  const std::string look = "EVAL \"return redis.call('exists', 'lock')\" 0";
  Run(0, look);
  cluster_.Advance(100'000);
  cluster_.Freeze(1);
  cluster_.Freeze(2);
  EXPECT_THAT(Run(0, look), StartsWith("(error)"));
}

TEST_F(OneCoordinator, PopsFromManyListsWithoutARead) {
  std::string pop = "BRPOP";
  for (int i = 0; i < 100; ++i) pop += " q" + std::to_string(i);
  Run(1, "RPUSH q99 a b");
  Run(1, pop + " 0");
  cluster_.Advance(100'000);
  const uint64_t before = Count(0, "quorum_reads:");
  EXPECT_EQ(Run(1, pop + " 0"), "1) \"q99\"\n2) \"a\"");
  EXPECT_EQ(Count(0, "quorum_reads:"), before);
}

TEST_F(OneCoordinator, ServesABlockedClientFromTheKeyThatWasFilledFirst) {
  Send(2, {"BLPOP bulk urgent 0"});
  EXPECT_EQ(Replies(2), "");
  for (const char* line : {"MULTI", "RPUSH urgent u", "RPUSH bulk b", "EXEC"}) Run(1, line);
  EXPECT_THAT(Replies(2), HasSubstr("urgent"));
}

TEST_F(OneCoordinator, CanBeTurnedOff) {
  Run(1, "CONFIG SET dyn-one-coordinator no");
  EXPECT_THAT(Run(1, kAddJob), StartsWith("(integer)"));
  EXPECT_EQ(Count(1, "spanning_blocks:"), 1U);
  EXPECT_EQ(Count(1, "one_coordinator:"), 0U);
  EXPECT_EQ(Count(2, "one_coordinator:"), 1U);
}

// ---- more nodes than copies

class SeveralTeams : public Nodes {
 protected:
  SeveralTeams() : Nodes(5) {}

  // Returns a key of another slot than that of "k".
  std::string KeyWhere(bool has_same_owners) {
    const cluster::TeamTable& teams = cluster_.at(0).server().parts().member.node().ring().teams();
    for (int i = 0;; ++i) {
      std::string key = std::to_string(i);
      const cluster::Partition partition = cluster::PartitionOfKey(key);
      if (partition != cluster::PartitionOfKey("k") &&
          teams.AreOfOne(partition, cluster::PartitionOfKey("k")) == has_same_owners)
        return key;
    }
  }
};

TEST_F(SeveralTeams, RunAScriptOnTheKeysOfOneOfThem) {
  const std::string script =
      "EVAL \"redis.call('incr', KEYS[1]) return redis.call('incr', ARGV[1])\" ";
  const std::string key = KeyWhere(/*has_same_owners=*/true);
  for (size_t node = 0; node < 5; ++node) {
    EXPECT_EQ(Run(node, script + "1 k " + key), "(integer) " + std::to_string(2 * node + 1));
    EXPECT_EQ(Run(node, script + "2 k " + key + ' ' + key),
              "(integer) " + std::to_string(2 * node + 2));
  }
  const std::string other = KeyWhere(/*has_same_owners=*/false);
  EXPECT_EQ(Count(0, "spanning_blocks:"), 0U);
  EXPECT_EQ(Run(0, script + "2 k " + other + ' ' + other), "(integer) 1");
  EXPECT_EQ(Count(0, "spanning_blocks:"), 1U);
}

TEST_F(SeveralTeams, RunATransactionOnTheKeysOfOneOfThemAsOneDecision) {
  const std::vector<size_t> nodes = cluster_.NodesFor("k");
  const uint64_t before = Count(nodes[0], "decisions:");
  Send(nodes[4],
       {"MULTI", "INCR k", "SELECT 1", "INCR " + KeyWhere(/*has_same_owners=*/true), "EXEC"});
  EXPECT_THAT(Replies(nodes[4]), HasSubstr("*3\r\n:1\r\n+OK\r\n:1\r\n"));
  EXPECT_GT(Count(nodes[0], "decisions:"), before) << "INCR alone is none";
}

// ---- updates of one key

class Updates : public Nodes, public testing::WithParamInterface<size_t> {
 protected:
  Updates() : Nodes(GetParam()) {}

  const std::vector<size_t> nodes_ = cluster_.NodesFor("k");
};

TEST_P(Updates, AtDifferentNodesCountDifferentNumbers) {
  for (const size_t node : nodes_) Send(node, {"INCR k"});
  std::set<std::string> numbers;
  for (const size_t node : nodes_) numbers.insert(Replies(node));
  EXPECT_EQ(numbers.size(), nodes_.size());
}

TEST_P(Updates, AtDifferentNodesAllAppend) {
  for (const size_t node : nodes_) Send(node, {"APPEND k x"});
  Replies(0);
  EXPECT_EQ(Run(0, "STRLEN k"), "(integer) " + std::to_string(nodes_.size()));
}

TEST_P(Updates, OfTheExpiryDoNotUndoADeletion) {
  Run(0, "SET k session");
  Send(nodes_[1], {"DEL k"});
  Send(nodes_[2], {"EXPIRE k 100"});
  Replies(0);
  EXPECT_EQ(Run(0, "EXISTS k"), "(integer) 0");
}

TEST_P(Updates, OfAPipelineKeepTheirOrderAtEveryNode) {
  for (const size_t node : nodes_) {
    cluster_.Advance(6 * kSecond);  // the lease ends, so APPEND reads first and INCR does not
    Send(node, {"SET k 1", "APPEND k 0", "INCR k", "APPEND k 0", "GET k", "SET k 5", "INCR k"});
    EXPECT_EQ(Replies(node), "+OK\r\n:2\r\n:11\r\n:3\r\n$3\r\n110\r\n+OK\r\n:6\r\n") << node;
  }
}

TEST_P(Updates, OfAPipelineAreForwardedTogether) {
  const uint64_t before = Count(nodes_[1], "passed_on:");
  Send(nodes_[1], {"INCR k", "EXPIRE k 100", "INCR k"});
  cluster_.Stall(nodes_[0]);
  EXPECT_EQ(Count(nodes_[1], "passed_on:"), before + 3);
}

TEST_P(Updates, NeedNoReadUnderTheLease) {
  Run(nodes_[1], "HSET k a 1");
  cluster_.Advance(100'000);
  const uint64_t before = Count(nodes_[0], "quorum_reads:");
  const uint64_t without_read = Count(nodes_[0], "updates_without_read:");
  for (const size_t node : nodes_) EXPECT_EQ(Run(node, "HSET k a 2"), "(integer) 0");
  EXPECT_EQ(Count(nodes_[0], "quorum_reads:"), before);
  EXPECT_EQ(Count(nodes_[0], "updates_without_read:"), without_read + nodes_.size());
}

INSTANTIATE_TEST_SUITE_P(Clusters, Updates, testing::Values(3, 5),
                         testing::PrintToStringParamName());

}  // namespace
}  // namespace cartwheel::server::one_coordinator_test
