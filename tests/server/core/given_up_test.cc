// What becomes of commands while the nodes that serve their keys are away: what is written later is
// not lost to them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/server/cluster_tester.h"

namespace cartwheel::server::given_up_test {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::StartsWith;

constexpr int64_t kSecond = 1'000'000;

TEST(GivenUp, AnUpdateSupersedesWhatItHasReadAndNotWhatItsClientHasSeenElsewhere) {
  ClusterTester cluster(5);
  const std::vector<size_t> nodes = cluster.NodesFor("k");
  cluster.Freeze(nodes[2]);
  EXPECT_EQ(cluster.Run(nodes[4], "SET k first"), "OK");
  // Now the two that have it are away, and the one that missed it is back.
  cluster.Freeze(nodes[0]);
  cluster.Freeze(nodes[1]);
  cluster.Thaw(nodes[2]);
  cluster.Advance(3 * kSecond);
  for (const size_t node : {nodes[2], nodes[4]}) cluster.Run(node, "CONFIG SET dyn-undecided yes");
  EXPECT_EQ(cluster.Run(nodes[4], "SETNX k mine"), "(integer) 1");
  cluster.Thaw(nodes[0]);
  cluster.Thaw(nodes[1]);
  cluster.Advance(5 * kSecond);
  for (const size_t node : {nodes[0], nodes[4]}) {
    EXPECT_THAT(cluster.Run(node, "DYN.GET k"), AllOf(HasSubstr("first"), HasSubstr("mine")));
  }
}

// The client is told that a command is uncertain, and goes on.
void GiveUp(ClusterTester& cluster, size_t gateway, const std::string& command) {
  cluster.at(gateway).Receive("patient", command + "\r\n");
  cluster.Settle();
  cluster.Advance(2 * kSecond);
  EXPECT_THAT(cluster.at(gateway).Take("patient"), StartsWith("-UNCERTAIN")) << command;
}

TEST(GivenUp, ANodeThatStoodStillDoesNothingThatWasGivenUp) {
  // Of a whole virtual machine that is paused the clock stands still, too.
  for (const bool with_clock : {false, true}) {
    for (const std::string command : {"DEL k", "SET k old", "GETDEL k", "PEXPIRE k 50",
                                      "SETEX k 1 old", "INCR k", "DYN.SET k old"}) {
      ClusterTester cluster(5);
      const std::vector<size_t> nodes = cluster.NodesFor("k");
      EXPECT_EQ(cluster.Run(nodes[4], "SET k 1"), "OK");
      cluster.Advance(kSecond);
      cluster.Stall(nodes[0]);
      if (with_clock) cluster.Advance(kSecond / 5);
      GiveUp(cluster, nodes[4], command);
      EXPECT_EQ(cluster.Run(nodes[4], "SET k 7"), "OK");
      cluster.Resume(nodes[0], with_clock);
      cluster.Advance(3 * kSecond);
      for (const size_t node : {nodes[0], nodes[1], nodes[4]}) {
        EXPECT_EQ(cluster.Run(node, "GET k"), "\"7\"") << command << ", clock: " << with_clock;
      }
      EXPECT_THAT(cluster.Run(nodes[0], "INFO dynamo"), HasSubstr("late_commands_refused:1"));
    }
  }
}

TEST(GivenUp, AnUpdateThatReadForTooLongChangesNothing) {
  ClusterTester cluster(5);
  const std::vector<size_t> nodes = cluster.NodesFor("k");
  EXPECT_EQ(cluster.Run(nodes[4], "SET k first"), "OK");
  cluster.Advance(kSecond);
  cluster.Stall(nodes[1]);
  cluster.Stall(nodes[2]);
  cluster.at(nodes[4]).Receive("patient", "APPEND k -late\r\n");
  cluster.Settle();
  cluster.Stall(nodes[0]);
  cluster.Resume(nodes[1]);
  cluster.Resume(nodes[2]);
  cluster.Advance(2 * kSecond);
  EXPECT_THAT(cluster.at(nodes[4]).Take("patient"), StartsWith("-UNCERTAIN"));
  EXPECT_EQ(cluster.Run(nodes[4], "SET k precious"), "OK");
  cluster.Resume(nodes[0]);
  cluster.Advance(3 * kSecond);
  EXPECT_EQ(cluster.Run(nodes[0], "GET k"), "\"precious\"");
}

TEST(GivenUp, AKeyWhoseOwnersAreAllLostIsNotTakenForMissing) {
  ClusterTester cluster(5);
  const std::vector<size_t> nodes = cluster.NodesFor("k");
  EXPECT_EQ(cluster.Run(nodes[4], "SET k v"), "OK");
  cluster.Advance(kSecond);
  for (size_t owner = 0; owner < 3; ++owner) cluster.CutOff(nodes[owner]);
  cluster.Advance(kSecond);
  for (const std::string command : {"GET k", "DEL k", "EXISTS k", "DYN.GET k"}) {
    EXPECT_THAT(cluster.Run(nodes[3], command),
                StartsWith("(error) CLUSTERDOWN none of the nodes that hold this key"))
        << command;
  }
  EXPECT_THAT(cluster.Run(nodes[3], "INFO dynamo"), HasSubstr("reads_without_owner:4"));
  EXPECT_THAT(cluster.Run(nodes[3], "EXPIRE k 9"), StartsWith("(error) CLUSTERDOWN R=2"));
  EXPECT_THAT(cluster.Run(nodes[3], "SET k mine NX"), StartsWith("(error) NOREPLICAS"));
  cluster.Run(nodes[3], "CONFIG SET cluster-allow-reads-when-down yes");
  EXPECT_EQ(cluster.Run(nodes[3], "GET k"), "(nil)");
  cluster.Run(nodes[3], "CONFIG SET cluster-allow-reads-when-down no");
  EXPECT_EQ(cluster.Run(nodes[3], "SET k new"), "OK") << "it is always writable";
  EXPECT_EQ(cluster.Run(nodes[4], "reader", "GET k"), "\"new\"") << "and what was written is read";
  EXPECT_THAT(cluster.Run(nodes[4], "GET k"), StartsWith("(error) CLUSTERDOWN"))
      << "no node here can tell whether that is newer than this connection's write";
}

TEST(GivenUp, ASideWithoutAnOwnerWaitsOnceAndThenTakesWhatIsAdded) {
  ClusterTester cluster(5);
  const std::vector<size_t> nodes = cluster.NodesFor("k");
  for (const char* line : {"INCRBY {k}count 10", "SADD {k}set a", "RPUSH {k}list a"})
    cluster.Run(nodes[0], line);
  for (size_t owner = 0; owner < 3; ++owner) cluster.Stall(nodes[owner]);
  EXPECT_THAT(cluster.Run(nodes[3], "SET k v"), StartsWith("(error) UNCERTAIN"));
  EXPECT_EQ(cluster.Run(nodes[3], "SET k v"), "OK");

  for (const char* line : {"INCR {k}count", "SADD {k}set b", "RPUSH {k}list b"})
    EXPECT_EQ(cluster.Run(nodes[3], line), "(integer) 1") << line;
  for (const char* line : {"RPUSHX {k}other b", "SREM {k}other a"})
    EXPECT_THAT(cluster.Run(nodes[3], line), StartsWith("(error) CLUSTERDOWN")) << line;

  for (size_t owner = 0; owner < 3; ++owner) cluster.Resume(nodes[owner]);
  cluster.Advance(3 * kSecond);
  EXPECT_EQ(cluster.Run(nodes[0], "GET {k}count"), "\"11\"");
  EXPECT_EQ(cluster.Run(nodes[0], "SCARD {k}set"), "(integer) 2");
  EXPECT_EQ(cluster.Run(nodes[0], "LLEN {k}list"), "(integer) 2");
}

}  // namespace
}  // namespace cartwheel::server::given_up_test
