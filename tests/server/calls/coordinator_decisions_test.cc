#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/planted.h"
#include "tests/server/cluster_tester.h"

namespace cartwheel::server {
namespace {

class Decisions : public testing::Test {
 protected:
  // The first owner decides and stores the command, and is cut off before a copy has left.
  void DecideUnheard(const std::string& command) {
    ServerTester& decider = nodes_.at(first_);
    decider.Exchange("unheard", command + "\r\n");
    decider.TakePeerOutput();
    nodes_.CutOff(first_);
    EXPECT_THAT(decider.Take("unheard"), testing::StartsWith("-UNCERTAIN"));
  }
  void HealAndWait() {
    nodes_.HealAll();
    nodes_.Advance(2'000'000);
  }
  uint64_t CountAt(size_t node, uint64_t CallCounts::* count) {
    return nodes_.at(node).server().parts().cluster_calls->coordinator().counts().*count;
  }

  ClusterTester nodes_{4};
  const size_t first_ = nodes_.NodesFor("k")[0];
  const size_t second_ = nodes_.NodesFor("k")[1];
  const size_t third_ = nodes_.NodesFor("k")[2];
  const size_t other_ = nodes_.NodesFor("k")[3];
};

TEST_F(Decisions, NeedAMajorityOfOwnersButWritesThatMergeDoNot) {
  EXPECT_EQ(nodes_.Run(other_, "SET k a NX"), "OK");
  nodes_.CutOff(second_);
  nodes_.CutOff(third_);
  for (const char* command :
       {"SET k b XX", "SETNX k b", "GETSET k b", "GETDEL k", "SET k b GET", "MSETNX k b",
        "LPOP {k}l", "BLPOP {k}l 1", "SPOP {k}s", "ZPOPMIN {k}z", "EVAL return 1 k",
        "DYN.TOKEN k a", "SET k plain", "DEL k", "APPEND {k}t x", "SETBIT {k}t 1 1",
        "INCRBYFLOAT {k}f 1", "RENAME k {k}2", "DYN.QUORUM PR 2 PW 2 SET {k}t x"}) {
    EXPECT_THAT(nodes_.Run(other_, command), testing::StartsWith("(error) NOREPLICAS")) << command;
  }
  EXPECT_EQ(nodes_.Run(other_, "GET k"), "\"a\"");
  const uint64_t sloppy = CountAt(other_, &CallCounts::sloppy_without_majority);
  EXPECT_EQ(nodes_.Run(other_, "SET {k}t plain"), "OK");
  EXPECT_EQ(nodes_.Run(other_, "INCR {k}n"), "(integer) 1");
  EXPECT_EQ(CountAt(other_, &CallCounts::sloppy_without_majority), sloppy + 2);
  for (const size_t node : {first_, other_}) nodes_.Run(node, "CONFIG SET dyn-undecided yes");
  EXPECT_EQ(nodes_.Run(other_, "APPEND {k}t x"), "(integer) 6");
  EXPECT_EQ(nodes_.Run(other_, "DEL k"), "(integer) 1");
  EXPECT_EQ(nodes_.Run(other_, "SET k b NX"), "OK");
  EXPECT_EQ(CountAt(first_, &CallCounts::undecided_writes), 2U);
  EXPECT_THAT(nodes_.Run(other_, "DYN.TOKEN k b"), testing::StartsWith("(error) NOREPLICAS"));
}

TEST_F(Decisions, APlainWriteOfALockGivesItALargerToken) {
  nodes_.Run(third_, "SET k a NX");
  const int64_t token = nodes_.Ask(third_, "client", "DYN.TOKEN k a").integer;
  for (const char* command : {"PEXPIRE k 9000", "SET k b"}) nodes_.Run(third_, command);
  EXPECT_GT(nodes_.Ask(third_, "client", "DYN.TOKEN k b").integer, token);
}

TEST_F(Decisions, AnUnacknowledgedOneDoesNotOutliveALaterTerm) {
  nodes_.Run(first_, "SET k a NX");
  DecideUnheard("SET k fork XX");
  EXPECT_EQ(nodes_.Run(third_, "GETDEL k"), "\"a\"");
  HealAndWait();
  EXPECT_EQ(nodes_.Run(first_, "DYN.QUORUM R 3 GET k"), "(nil)");
}

// As scylladb#6299.
TEST_F(Decisions, ANoKeepsTheValueThatItRestsOn) {
  nodes_.Run(first_, "SET k a NX");
  DecideUnheard("GETDEL k");
  EXPECT_EQ(nodes_.Run(third_, "SET k b NX"), "(nil)");
  HealAndWait();
  EXPECT_EQ(nodes_.Run(first_, "DYN.QUORUM R 3 GET k"), "\"a\"");
}

// It runs without and with its mutation, which random faults seldom find.
class DecisionRule : public Decisions, public testing::WithParamInterface<bool> {};
INSTANTIATE_TEST_SUITE_P(IsMutated, DecisionRule, testing::ValuesIn(WithoutAndWithFault()));

// The home was moved by force, say, and its terms are ahead.
TEST_P(DecisionRule, TokensGrowAfterARecordHasBroughtALaterTerm) {
  const Planted planted(GetParam() ? Mutation::kIgnoresLaterTerms : Mutation::kNone);
  nodes_.Run(first_, "SET k a NX");
  const int64_t ahead = nodes_.Ask(first_, "client", "DYN.TOKEN k a").integer +
                        (int64_t{100} << cluster::kDecisionBits);
  cluster::Container deleted;
  deleted.context.Append({cluster::ActorId{7}, 1});
  deleted.decision = static_cast<uint64_t>(ahead);
  ASSERT_TRUE(nodes_.at(first_).server().parts().replica.merger().MergeCopy({0, "{k}other"},
                                                                            deleted, {}, 0));
  nodes_.Run(first_, "SET k b XX");
  EXPECT_EQ(nodes_.Ask(first_, "client", "DYN.TOKEN k b").integer > ahead, !GetParam());
}

TEST_F(Decisions, ANoDoesNotUndoTheDeletionOfAPlainValue) {
  nodes_.Run(first_, "SET k plain");
  nodes_.Cut(third_, first_);
  nodes_.Cut(third_, second_);
  nodes_.Cut(other_, first_);
  nodes_.Cut(other_, second_);
  EXPECT_EQ(nodes_.Run(third_, "DEL k"), "(integer) 1");
  EXPECT_EQ(nodes_.Run(first_, "SET k b NX"), "(nil)");
  HealAndWait();
  EXPECT_EQ(nodes_.Run(first_, "DYN.QUORUM R 3 GET k"), "(nil)");
}

// As scylladb#6149.
TEST_F(Decisions, AnOwnerThatLostItsDiskMakesNoMajority) {
  nodes_.CutOff(third_);
  nodes_.CutOff(other_);
  EXPECT_EQ(nodes_.Run(first_, "SET k a NX"), "OK");
  nodes_.LoseData(second_);
  nodes_.Heal(second_, third_);
  nodes_.Advance(5'000'000);
  EXPECT_THAT(nodes_.Run(third_, "SET k b NX"), testing::StartsWith("(error) NOREPLICAS"));
}

TEST_F(Decisions, ADeciderFinishesItsWorkBeforeAnotherTakesOver) {
  nodes_.CutOff(first_);
  nodes_.Run(second_, "SET k a NX");
  nodes_.at(second_).Receive("client", "GETSET k b\r\n");
  for (const size_t node : {second_, third_, other_}) nodes_.Heal(first_, node);
  EXPECT_EQ(nodes_.Run(first_, "GETSET k c"), "\"b\"");
  EXPECT_EQ(nodes_.at(second_).Take("client"), "$1\r\na\r\n");
}

TEST_F(Decisions, ALockExpiresOnTimeAtItsDeciderAndHalfASecondLateAtTheNext) {
  const auto time_of_taking = [&] {
    const int64_t began_us = nodes_.at(third_).now().monotonic_us;
    EXPECT_EQ(nodes_.Run(third_, "SET k a NX PX 100"), "OK");
    return nodes_.at(third_).now().monotonic_us - began_us;
  };
  time_of_taking();
  nodes_.Advance(105'000);
  EXPECT_EQ(time_of_taking(), 0);
  nodes_.CutOff(first_);
  EXPECT_EQ(nodes_.Run(third_, "SET k b NX"), "(nil)");
  nodes_.Advance(105'000);
  EXPECT_GE(time_of_taking(), 495'000);
}

TEST(Token, OfANodeAloneGrowsAndIsOnlyForTheHolder) {
  ServerTester redis;
  redis.Run("a", "SET k a NX");
  const int64_t first = redis.Send("a", "DYN.TOKEN k a").integer;
  EXPECT_GT(first, 0);
  EXPECT_LT(first, int64_t{1} << 53);
  redis.JumpWall(-60'000'000);
  redis.Run("a", "SET k b");
  EXPECT_EQ(redis.Run("a", "DYN.TOKEN k a"), "(nil)");
  EXPECT_GT(redis.Send("a", "DYN.TOKEN k b").integer, first);
}

}  // namespace

}  // namespace cartwheel::server
