#include "cluster/team/team_log.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cartwheel::cluster::team_log_test {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using Places = std::vector<size_t>;

// Owners whose messages arrive at once, but only at those that the test names.
class Team {
 public:
  explicit Team(size_t size) : owners_(size) {
    for (size_t at = 0; at < size; ++at) ids_.push_back(NodeId{at + 1});
    for (size_t at = 0; at < size; ++at) Restart(at);
  }

  TeamLog& operator[](size_t at) { return owners_[at].log.value(); }
  const std::vector<std::string>& applied(size_t at) const { return owners_[at].applied; }
  NodeId IdOf(size_t at) const { return ids_[at]; }

  void Restart(size_t at) {
    owners_[at].log.emplace(ids_[at], ids_, owners_[at].stored);
    for (size_t other = 0; other < owners_.size(); ++other) {
      if (other == at || !owners_[other].log) continue;
      (*this)[at].PeerUp(ids_[other]);
      (*this)[other].PeerUp(ids_[at]);
    }
  }
  void LoseDisk(size_t at) {
    owners_[at] = {.stored = {.has_lost_data = true}};
    Restart(at);
  }

  // Ends a turn of the owner. Returns the number of messages that arrive.
  size_t Turn(size_t at, const Places& hearers) {
    Owner& owner = owners_[at];
    while (const auto entry = (*this)[at].NextChosen()) {
      if (!entry->empty()) owner.applied.emplace_back(*entry);
    }
    if (const LogState* const state = (*this)[at].TakeUnsaved()) owner.stored = *state;
    size_t arrived = 0;
    for (const auto& [to, message, is_whole_log] : (*this)[at].TakeMessages()) {
      const size_t place = static_cast<size_t>(to) - 1;
      if (std::ranges::count(hearers, place) == 0) continue;
      (*this)[place].On(ids_[at], message);
      ++arrived;
    }
    return arrived;
  }
  // These owners talk until they have no more to say. Returns the number of their messages.
  size_t Talk(const Places& side) {
    for (size_t all = 0;;) {
      const size_t before = all;
      for (const size_t at : side) all += Turn(at, side);
      if (all == before) return all;
    }
  }
  // The first of these owners takes over. Returns whether it coordinates then.
  bool TakeOver(const Places& side) {
    TeamLog& log = (*this)[side[0]];
    last_term_ = std::max(last_term_, log.highest_term()) + 1;
    log.TakeOver(last_term_);
    Talk(side);
    return log.coordinates();
  }

 private:
  struct Owner {
    std::optional<TeamLog> log{};
    LogState stored{};
    std::vector<std::string> applied{};
  };
  std::vector<NodeId> ids_;
  std::vector<Owner> owners_;
  Term last_term_ = kNoTerm;
};

class LogOfThree : public testing::Test {
 protected:
  LogOfThree() { team_.TakeOver({0, 1, 2}); }
  Team team_{3};
};

class LogOfFive : public testing::Test {
 protected:
  LogOfFive() { team_.TakeOver({0, 1, 2, 3, 4}); }
  Team team_{5};
};

TEST(LogOfOne, AppliesAnEntryInTheTurnThatAddsIt) {
  Team team(1);
  ASSERT_TRUE(team.TakeOver({0}));
  team[0].Add("a");
  team.Turn(0, {});
  EXPECT_THAT(team.applied(0), ElementsAre("a"));
  EXPECT_THAT(team[0].state().log.entries, IsEmpty());
}

TEST_F(LogOfThree, TheEntriesOfATurnCostEachFollowerOneMessageAndOneAnswer) {
  team_[0].Add("a");
  const LogIndex last = team_[0].Add("b");
  EXPECT_EQ(team_.Talk({0, 1, 2}), 4U);
  for (size_t at = 0; at < 3; ++at) EXPECT_THAT(team_.applied(at), ElementsAre("a", "b"));
  EXPECT_EQ(team_[0].AppliedBy(team_.IdOf(2)), last);
}

TEST_F(LogOfThree, AFollowerAppliesAtOnceAndTheCoordinatorAfterTheAnswer) {
  team_[0].Add("a");
  team_.Turn(0, {1});
  EXPECT_THAT(team_.applied(0), IsEmpty());
  team_.Turn(1, {0});
  EXPECT_THAT(team_.applied(1), ElementsAre("a"));
  team_.Turn(0, {});
  EXPECT_THAT(team_.applied(0), ElementsAre("a"));
}

TEST_F(LogOfThree, AHeartbeatEmptiesTheLogsOfTheFollowers) {
  team_[0].Add("a");
  team_.Talk({0, 1, 2});
  EXPECT_THAT(team_[0].state().log.entries, IsEmpty());
  EXPECT_THAT(team_[1].state().log.entries, ElementsAre("a"));
  team_[0].Heartbeat();
  team_.Talk({0, 1, 2});
  EXPECT_THAT(team_[1].state().log.entries, IsEmpty());
}

TEST_F(LogOfThree, AFollowerWithAGapGetsTheWholeLog) {
  team_[0].Add("a");
  team_.Turn(0, {});
  team_[0].Add("b");
  team_.Talk({0, 1});
  EXPECT_THAT(team_.applied(1), ElementsAre("a", "b"));
}

TEST_F(LogOfThree, WhatAMajorityHasAppliedIsLeftToRepair) {
  team_[0].Add("a");
  team_.Talk({0, 1});
  team_[0].Add("b");
  team_.Talk({0, 2});
  EXPECT_THAT(team_.applied(2), ElementsAre("b"));
}

TEST_F(LogOfThree, ANewCoordinatorAdoptsAnEntryThatOneFollowerHasApplied) {
  team_[0].Add("a");
  team_.Turn(0, {1});
  team_.Turn(1, {});
  ASSERT_TRUE(team_.TakeOver({2, 1}));
  EXPECT_THAT(team_.applied(2), ElementsAre("a"));
  EXPECT_THAT(team_[2].voters(), ElementsAre(team_.IdOf(1)));
}

TEST_F(LogOfThree, AnEntryOfACoordinatorThatWasCutOffReachesNoReplica) {
  team_[0].Add("a");
  team_.Turn(0, {});
  ASSERT_TRUE(team_.TakeOver({1, 2}));
  team_[1].Add("b");
  team_.Talk({1, 2});
  team_[0].Add("c");
  team_.Talk({0, 2});
  EXPECT_FALSE(team_[0].coordinates());
  ASSERT_TRUE(team_.TakeOver({0, 2}));
  for (size_t at = 0; at < 3; ++at) EXPECT_THAT(team_.applied(at), testing::Each("b"));
}

TEST_F(LogOfThree, ARestartedCoordinatorNeedsANewTermAndKeepsItsEntries) {
  team_[0].Add("a");
  team_.Turn(0, {});
  team_.Restart(0);
  EXPECT_FALSE(team_[0].coordinates());
  ASSERT_TRUE(team_.TakeOver({0, 1}));
  EXPECT_THAT(team_.applied(1), ElementsAre("a"));
}

TEST_F(LogOfThree, OfTwoCandidatesForOneTermOneWins) {
  const Term term = team_[0].highest_term() + 1;
  team_[1].TakeOver(term);
  team_[2].TakeOver(term);
  team_.Talk({1, 2, 0});
  EXPECT_TRUE(team_[1].coordinates());
  EXPECT_FALSE(team_[2].coordinates() || team_[2].is_candidate());
}

TEST_F(LogOfThree, ACandidateAwaitsNoOwnerThatHasRefusedOrIsDown) {
  const Term term = team_[0].highest_term() + 1;
  team_[1].TakeOver(term);
  team_[2].TakeOver(term);
  team_.Talk({1, 2});
  EXPECT_TRUE(team_[1].AwaitsPromise());
  team_[1].PeerDown(team_.IdOf(0));
  EXPECT_FALSE(team_[1].AwaitsPromise());
}

TEST_F(LogOfThree, AnOwnerThatLostItsDiskMakesNoMajority) {
  team_.LoseDisk(2);
  team_[2].NoteComplete();
  team_[0].Add("a");
  team_.Talk({0, 2});
  EXPECT_THAT(team_.applied(0), IsEmpty());
  EXPECT_THAT(team_[0].Excluded(), ElementsAre(team_.IdOf(2)));
  EXPECT_FALSE(team_.TakeOver({1, 2}));
  EXPECT_FALSE(team_.TakeOver({2, 1}));
}

TEST_F(LogOfThree, AnOwnerThatLostItsDiskCountsOnceItIsCompleteAndAllHavePromised) {
  team_.LoseDisk(2);
  EXPECT_FALSE(team_[2].MayTakeOver());
  ASSERT_TRUE(team_.TakeOver({0, 1, 2}));
  EXPECT_TRUE(team_[2].state().has_lost_data);
  team_[2].NoteComplete();
  ASSERT_TRUE(team_.TakeOver({0, 1, 2}));
  EXPECT_THAT(team_[0].Excluded(), IsEmpty());
  EXPECT_TRUE(team_.TakeOver({2, 1}));
}

TEST_F(LogOfThree, OwnersThatAreAllNewBeginTogether) {
  for (size_t at = 0; at < 3; ++at) {
    team_.LoseDisk(at);
    team_[at].NoteComplete();
  }
  EXPECT_FALSE(team_.TakeOver({0, 1}));
  EXPECT_TRUE(team_.TakeOver({0, 1, 2}));
  EXPECT_TRUE(team_.TakeOver({1, 2}));
}

TEST_F(LogOfThree, ASealKeepsOutCandidatesThatDoNotKnowItsEpoch) {
  team_[0].SetEpoch(7);
  team_.Turn(0, {});
  EXPECT_FALSE(team_[0].IsSealed(7));
  team_[0].Heartbeat();
  team_.Talk({0, 1});
  EXPECT_TRUE(team_[0].IsSealed(7));
  EXPECT_FALSE(team_[1].MayTakeOver());
  EXPECT_FALSE(team_.TakeOver({2, 1}));
  team_[2].SetEpoch(7);
  EXPECT_TRUE(team_.TakeOver({2, 1}));
}

TEST_F(LogOfThree, APartitionThatArrivesNeedsANewTermAboveThatOfItsFormerTeam) {
  team_[1].Inherit(100);
  team_[0].Add("a");
  team_.Talk({0, 1});
  EXPECT_THAT(team_.applied(0), ElementsAre("a")) << "the other partitions go on";
  team_[0].SetEpoch(8);
  EXPECT_FALSE(team_[0].MayDecideSince(8));
  EXPECT_FALSE(team_.TakeOver({0, 1}));
  ASSERT_TRUE(team_.TakeOver({0, 1}));
  EXPECT_TRUE(team_[0].MayDecideSince(8));
  EXPECT_GT(team_[0].term(), 100U);
}

TEST_F(LogOfFive, NoOwnerAppliesAnEntryThatTwoHaveStored) {
  team_[0].Add("a");
  team_.Talk({0, 1});
  for (size_t at = 0; at < 5; ++at) EXPECT_THAT(team_.applied(at), IsEmpty());
  team_[0].Heartbeat();
  team_.Talk({0, 1, 2});
  for (size_t at = 0; at < 3; ++at) EXPECT_THAT(team_.applied(at), ElementsAre("a"));
}

TEST_F(LogOfFive, AChosenEntryStaysInTheLogUntilAMajorityHasAppliedIt) {
  team_[0].Add("a");
  team_.Turn(0, {1, 2});
  team_.Turn(1, {0});
  team_.Turn(2, {0});
  team_.Turn(0, {});
  EXPECT_THAT(team_.applied(0), ElementsAre("a"));
  EXPECT_THAT(team_[0].state().log.entries, ElementsAre("a"));
  ASSERT_TRUE(team_.TakeOver({4, 3, 2}));
  EXPECT_THAT(team_.applied(4), ElementsAre("a"));
}

TEST_F(LogOfFive, ALogOfALaterTermWinsOverALongerOne) {
  for (const char* entry : {"a", "b", "c"}) team_[0].Add(entry);
  team_.Talk({0, 1});
  ASSERT_TRUE(team_.TakeOver({2, 3, 4}));
  team_[2].Add("d");
  team_.Turn(2, {3});
  team_.Turn(3, {});
  ASSERT_TRUE(team_.TakeOver({0, 1, 3}));
  EXPECT_THAT(team_.applied(0), ElementsAre("d"));
}

// It may have promised a later term to the owner that is away, which still counts on that.
TEST_F(LogOfFive, AnOwnerThatLostItsDiskFollowsNoTermThatAnOwnerHasNotPromised) {
  team_.LoseDisk(3);
  team_[3].NoteComplete();
  ASSERT_TRUE(team_.TakeOver({0, 1, 2, 3}));
  EXPECT_THAT(team_[0].Excluded(), ElementsAre(team_.IdOf(3)));
  ASSERT_TRUE(team_.TakeOver({0, 1, 2, 3, 4}));
  EXPECT_FALSE(team_[3].state().has_lost_data);
}

}  // namespace
}  // namespace cartwheel::cluster::team_log_test
