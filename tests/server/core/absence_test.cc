// What clients see while an owner is away for long, and when it is back
// (docs/internals/versions.md: R16).
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/server/cluster_tester.h"
#include "tests/server/large_collections.h"

namespace cartwheel::server::absence_test {
namespace {

using storage::Keyspace;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr int64_t kSecond = 1'000'000;
constexpr int64_t kForgotten = 12 * kSecond;

Config WithBudget(uint64_t bytes) {
  Config config = ServerTester::InMemory();
  config.cluster_absence_budget = bytes;
  config.notify_keyspace_events = kKeyeventChannels | kExpiredEvents;
  return config;
}

// Nodes are numbered by their place for the key k, and node 2 goes away.
class Absence : public testing::Test {
 protected:
  explicit Absence(size_t count = 3, uint64_t budget = 1000)
      : cluster_(count, {}, WithBudget(budget)) {}

  ServerTester& At(size_t node) { return cluster_.at(nodes_[node]); }
  std::string Run(size_t node, const std::string& line, std::string_view client = "client") {
    return cluster_.Run(nodes_[node], client, line);
  }
  cluster::Node& NodeAt(size_t node) { return At(node).server().parts().member.node(); }
  void WriteMany() {
    for (int i = 0; i < 30; ++i) Run(0, "SET {k}" + std::to_string(i) + " v");
  }
  void DeleteMany() {
    for (int i = 0; i < 30; ++i) Run(0, "DEL {k}" + std::to_string(i));
  }
  void DeleteWhileAway() {
    WriteMany();
    cluster_.CutOff(nodes_[2]);
    DeleteMany();
    cluster_.Advance(kForgotten);
  }

  ClusterTester cluster_;
  std::vector<size_t> nodes_ = cluster_.NodesFor("k");
};

TEST_F(Absence, PastTheBudgetNoHintAndNoTombstoneIsKept) {
  DeleteWhileAway();
  for (const size_t node : {0, 1}) {
    EXPECT_THAT(StoreKeysOf(At(node), Keyspace::kData), IsEmpty());
    EXPECT_THAT(NodeAt(node).hints().waiting(), IsEmpty());
    EXPECT_THAT(Run(node, "INFO dynamo"), HasSubstr("members_given_up:1"));
  }
}

TEST_F(Absence, TheOwnerRebuildsAndNoDeletedKeyIsEverShown) {
  DeleteWhileAway();
  Run(0, "SET k new");
  cluster_.HealAll();
  EXPECT_EQ(NodeAt(2).repair().RebuildingPartitions(), 1U);
  for (int i = 0; i < 30; ++i, cluster_.Advance(kSecond / 2))
    EXPECT_EQ(Run(2, "GET {k}" + std::to_string(i), "reader"), "(nil)") << i;
  for (const size_t node : {0, 1, 2}) {
    EXPECT_EQ(NodeAt(node).repair().RebuildingPartitions(), 0U);
    EXPECT_EQ(At(node).server().parts().replica.counts(0).keys, 1U);
  }
}

TEST_F(Absence, TheOwnerServesAReadOfKeysOfWhichItRebuildsSome) {
  std::string large = "SADD {k}large";
  for (int i = 0; i < 5000; ++i) large += " member" + std::to_string(i);
  Run(0, large);
  Run(0, "SADD small member1");
  DeleteWhileAway();
  cluster_.HealAll();
  for (int i = 0; i < 10; ++i) {
    cluster_.Advance(kSecond / 10);
    ASSERT_EQ(NodeAt(2).repair().RebuildingPartitions(), 1U);
    EXPECT_EQ(Run(2, "SINTERCARD 2 small {k}large"), "(integer) 1") << i;
  }
}

TEST_F(Absence, NoDeletedKeyIsShownIfASilentOwnerAnswersAfterAll) {
  DeleteWhileAway();
  cluster_.Heal(nodes_[2], nodes_[0]);
  cluster_.Hop();
  cluster_.Stall(nodes_[0]);
  cluster_.Advance(3 * kSecond);
  ASSERT_EQ(NodeAt(2).repair().RebuildingPartitions(), 1U);
  At(2).Receive("reader", "EXISTS {k}0\r\n");
  cluster_.Settle();
  cluster_.Resume(nodes_[0]);
  cluster_.Advance(kSecond);
  EXPECT_THAT(At(2).Take("reader"), testing::AnyOf(":0\r\n", testing::StartsWith("-CLUSTERDOWN")));
}

TEST_F(Absence, TheOwnerAndOneOtherDecideAtOnceAndEndTheRebuild) {
  DeleteWhileAway();
  EXPECT_EQ(Run(0, "SET {k}held anna NX"), "OK");
  cluster_.CutOff(nodes_[0]);
  cluster_.Heal(nodes_[1], nodes_[2]);
  cluster_.Advance(kSecond);
  ASSERT_EQ(NodeAt(2).repair().RebuildingPartitions(), 1U);
  EXPECT_EQ(Run(2, "SET {k}held ben NX"), "(nil)");
  EXPECT_EQ(Run(2, "SET {k}0 ben NX"), "OK");
  cluster_.Advance(kForgotten);
  EXPECT_EQ(NodeAt(2).repair().RebuildingPartitions(), 0U);
  EXPECT_EQ(At(2).server().parts().replica.counts(0).keys, 2U);
}

// It may have been the second owner of a decision that the one remaining owner lacks.
TEST_F(Absence, AnOwnerThatHasLostItsDiskGivesNoMajority) {
  DeleteWhileAway();
  cluster_.LoseData(nodes_[2]);
  cluster_.CutOff(nodes_[0]);
  cluster_.Heal(nodes_[1], nodes_[2]);
  cluster_.Advance(kForgotten);
  EXPECT_GT(NodeAt(2).repair().RebuildingPartitions(), 0U);
  EXPECT_THAT(Run(1, "SET {k}0 ben NX"), HasSubstr("NOREPLICAS"));
}

TEST_F(Absence, TheHorizonGoesOnceAllOwnersArePastIt) {
  DeleteWhileAway();
  EXPECT_FALSE(NodeAt(0).repair().horizons().empty());
  cluster_.HealAll();
  cluster_.Advance(2 * kForgotten);
  for (const size_t node : {0, 1, 2}) EXPECT_TRUE(NodeAt(node).repair().horizons().empty());
}

// It takes the old keys from the owner that is back, before it hears the one that knows better.
TEST_F(Absence, AnOwnerThatLosesItsDiskMeanwhileBringsNothingBack) {
  DeleteWhileAway();
  cluster_.LoseData(nodes_[1]);
  cluster_.Heal(nodes_[1], nodes_[2]);
  cluster_.Advance(kForgotten);
  ASSERT_EQ(At(1).server().parts().replica.counts(0).keys, 30U);
  cluster_.HealAll();
  cluster_.Advance(3 * kForgotten);
  for (const size_t node : {0, 1, 2})
    EXPECT_EQ(At(node).server().parts().replica.counts(0).keys, 0U) << node;
}

class AbsenceWithinBudget : public Absence {
 protected:
  AbsenceWithinBudget() : Absence(3, 1 << 20) {}
};

TEST_F(AbsenceWithinBudget, TheOwnerGetsItsHintsAndDoesNotRebuild) {
  DeleteWhileAway();
  EXPECT_EQ(StoreKeysOf(At(1), Keyspace::kData).size(), 30U);
  cluster_.HealAll();
  cluster_.Advance(kSecond);
  EXPECT_EQ(NodeAt(2).statistics().partitions_left_behind, 0U);
  EXPECT_EQ(At(2).server().parts().replica.counts(0).keys, 0U);
}

TEST_F(AbsenceWithinBudget, ACollectionIsToldAtOnceAndGoesWhenTheOwnerIsBack) {
  cluster_.CutOff(nodes_[2]);
  Run(1, "SUBSCRIBE __keyevent@0__:expired", "listener");
  Run(0, "HSET k f v");
  Run(0, "PEXPIRE k 100");
  cluster_.Advance(2 * kSecond);
  EXPECT_THAT(At(1).Take("listener"), HasSubstr("\r\nk\r\n"));
  cluster_.HealAll();
  cluster_.Advance(kForgotten);
  EXPECT_EQ(At(1).Take("listener"), "");
  EXPECT_EQ(At(1).server().parts().replica.counts(0).keys, 0U);
}

// The two others may have lifted the expiry between them.
TEST_F(AbsenceWithinBudget, ACollectionThatHasToStayIsToldOnce) {
  Run(0, "SUBSCRIBE __keyevent@0__:expired", "listener");
  Run(0, "HSET k f v");
  Run(0, "PEXPIRE k 100");
  cluster_.CutOff(nodes_[0]);
  cluster_.Advance(2 * kSecond);
  EXPECT_THAT(At(0).Take("listener"), HasSubstr("\r\nk\r\n"));
  cluster_.Advance(2 * kForgotten);
  EXPECT_EQ(At(0).server().parts().replica.counts(0).keys, 1U);
  cluster_.HealAll();
  cluster_.Advance(kForgotten);
  EXPECT_EQ(At(0).Take("listener"), "");
  EXPECT_EQ(At(0).server().parts().replica.counts(0).keys, 0U);
}

TEST_F(AbsenceWithinBudget, AReaderOfTwoStreamsGetsBothEntriesOfATransaction) {
  At(1).Receive("reader", "XREAD BLOCK 0 STREAMS orders payments $ $\r\n");
  cluster_.Advance(kSecond);
  for (const char* const line : {"MULTI", "XADD orders * id 1", "XADD payments * id 1", "EXEC"})
    Run(2, line);
  cluster_.Advance(kSecond);
  EXPECT_THAT(At(1).Take("reader"), testing::AllOf(HasSubstr("orders"), HasSubstr("payments")));
}

class AbsenceAmongFive : public Absence {
 protected:
  AbsenceAmongFive() : Absence(5) {}
};

TEST_F(AbsenceAmongFive, AStandInLetsItsRecordsGo) {
  cluster_.CutOff(nodes_[2]);
  WriteMany();
  ASSERT_EQ(StoreKeysOf(At(3), Keyspace::kData).size(), 30U);
  cluster_.Advance(3 * kSecond);
  EXPECT_THAT(StoreKeysOf(At(3), Keyspace::kData), IsEmpty());
  cluster_.HealAll();
  cluster_.Advance(3 * kForgotten);
  EXPECT_EQ(At(2).server().parts().replica.counts(0).keys, 30U);
}

TEST_F(AbsenceAmongFive, StandInsKeepTheOnlyCopies) {
  for (const size_t owner : {0, 1, 2}) cluster_.CutOff(nodes_[owner]);
  for (int i = 0; i < 30; ++i) ASSERT_EQ(Run(3, "SET {k}" + std::to_string(i) + " v"), "OK");
  cluster_.Advance(kForgotten);
  cluster_.HealAll();
  cluster_.Advance(3 * kForgotten);
  for (const size_t owner : {0, 1, 2})
    EXPECT_EQ(At(owner).server().parts().replica.counts(0).keys, 30U);
}

class CutAmongFive : public Absence {
 protected:
  CutAmongFive() : Absence(5, 1 << 20) {}
};

TEST_F(CutAmongFive, ARenewedFieldOutlastsAHashThatHasVanishedOnTheOtherSide) {
  Run(0, "HSETEX k EX 5 FIELDS 1 renewed v");
  for (const size_t larger : {0, 1, 4}) {
    for (const size_t smaller : {2, 3}) cluster_.Cut(nodes_[larger], nodes_[smaller]);
  }
  cluster_.Advance(kSecond);
  ASSERT_EQ(Run(2, "DYN.QUORUM R 1 HPERSIST k FIELDS 1 renewed"), "1) (integer) 1");
  cluster_.Advance(kForgotten);
  ASSERT_EQ(Run(0, "EXISTS k"), "(integer) 0");
  cluster_.HealAll();
  cluster_.Advance(3 * kForgotten);
  EXPECT_EQ(Run(0, "HGET k renewed"), "\"v\"");
}

// Node 2 is back and rebuilds, with sets that the other owners have deleted and forgotten. The
// parameter says whether node 1 is lost, so that a read needs the answer of node 2 for R.
class OldCopies : public Absence, public testing::WithParamInterface<bool> {
 protected:
  OldCopies() : Absence(5) {}

  void SetUp() override {
    for (int i = 0; i < 30; ++i) Run(0, "SADD " + Key(i) + " old");
    for (const std::string& other : kOthers)
      Run(0, "SADD {k}large" + other + NumberedItems(0, 2000));
    cluster_.CutOff(nodes_[2]);
    DeleteMany();
    for (const std::string& other : kOthers) Run(0, "DEL {k}large" + other);
    cluster_.Advance(kForgotten);
    ASSERT_THAT(StoreKeysOf(At(0), Keyspace::kData), IsEmpty());
    if (GetParam()) cluster_.CutOff(nodes_[1]);
    if (!GetParam()) cluster_.Heal(nodes_[2], nodes_[1]);
    for (const size_t node : {0, 3, 4}) cluster_.Heal(nodes_[2], nodes_[node]);
    cluster_.Settle();
    ASSERT_EQ(NodeAt(2).repair().RebuildingPartitions(), 1U);
  }
  // The rebuild would have removed the old copies.
  void TearDown() override { EXPECT_EQ(NodeAt(2).repair().RebuildingPartitions(), 1U); }

  static std::string Key(int number) { return "{k}" + std::to_string(number); }

  // Keys of other slots, with which a command can run at any node.
  const std::vector<std::string> kOthers = {"a", "b", "c", "d", "e", "f"};
};

TEST_P(OldCopies, NoNodeShowsThem) {
  int number = 0;
  for (const size_t node : {0, 2, 3, 4}) {
    for (const std::string& other : kOthers) {
      const std::string line = "SUNION " + other + " " + Key(number++);
      EXPECT_EQ(Run(node, line, "reader"), "(empty array)") << node << ": " << line;
    }
  }
}

// Node 3 reaches no owner but node 2, so its writes are relayed.
TEST_P(OldCopies, NoWriteRestsOnThem) {
  for (const size_t owner : {0, 1}) cluster_.Cut(nodes_[3], nodes_[owner]);
  EXPECT_EQ(Run(3, "SADD {k}0 old", "writer"), "(integer) 1");
  EXPECT_EQ(Run(3, "SREM {k}1 old", "writer"), "(integer) 0");
  EXPECT_EQ(Run(3, "DEL {k}2", "writer"), "(integer) 0");
  EXPECT_EQ(Run(3, "INCR {k}3", "writer"), "(integer) 1");
  EXPECT_EQ(Run(3, "SADD {k}largea m0", "writer"), "(integer) 1");
}

// A read repairs only when it awaits no more answers. This one still awaits node 3.
TEST_P(OldCopies, NoWriteRestsOnThemBeforeItsReadHasRepaired) {
  for (const size_t owner : {0, 1}) cluster_.Cut(nodes_[4], nodes_[owner]);
  for (const size_t slow : {0, 3}) cluster_.Stall(nodes_[slow]);
  At(4).Receive("writer", "SADD {k}0 old\r\n");
  cluster_.Advance(kSecond / 50);
  cluster_.Resume(nodes_[0]);
  cluster_.Resume(nodes_[3]);
  EXPECT_EQ(At(4).Take("writer"), ":1\r\n");
}

TEST_P(OldCopies, ALargeOneIsNotShownAtItsOwnNodeBesideAKeyOfAnotherTeam) {
  for (const std::string& other : kOthers)
    EXPECT_EQ(Run(2, "SUNION " + other + " {k}large" + other, "reader"), "(empty array)");
}

TEST_P(OldCopies, NoOtherNodeShowsALargeOne) {
  for (size_t i = 0; i < kOthers.size(); ++i) {
    const std::string line = "SUNION " + kOthers[i] + " {k}large" + kOthers[i];
    EXPECT_EQ(Run(i % 2 == 0 ? 3 : 0, line, "reader").substr(0, 80), "(empty array)") << line;
  }
}

INSTANTIATE_TEST_SUITE_P(WithOwners, OldCopies, testing::Bool(),
                         [](const auto& info) { return info.param ? "OneLost" : "AllThere"; });

}  // namespace
}  // namespace cartwheel::server::absence_test
