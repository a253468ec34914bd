// What a team keeps across a restart of its coordinator, and what it hands over in a move.
#include "cluster/decision/own_team.h"

#include <gtest/gtest.h>

#include "tests/cluster/coordinator/moving_nodes.h"

namespace cartwheel::cluster::own_team_test {
namespace {

// A coordinates the team of A, X and Y.
class TeamOfThree : public MovingNodes {
 protected:
  Teams& TeamsOf(size_t at) { return machines_[at].node->teams(); }
  bool IsHandedOverTo(size_t at) { return TeamsOf(at).Arrived()[Moving()]; }

  // Makes a write as an entry of the log. Nothing is sent before the next turn.
  std::optional<RequestId> AddEntry(size_t at, size_t number, const std::string& value) {
    Machine& machine = machines_[at];
    const std::string key = Key(number);
    const auto id = machine.node->BeginWrite({0, key}, {}, now(), false, WriteWay::kEntry);
    if (!id) return std::nullopt;
    {
      const OpenKeys::Capture capture = TeamsOf(at).Capture(Moving());
      machine.store->Write({0, key}, Change::Put(value, kNoExpiry), now().unix_ms);
    }
    machine.node->writes().Logged(*id, Moving(), {0, key}, machine.store->effect, {}, now());
    return *id;
  }

  // Only the talk of teams gets through, and signs of life.
  void HoldBackRecords() {
    passes_over = [](const Message& message) {
      return !std::holds_alternative<TeamTalk>(message) &&
             !std::holds_alternative<Standing>(message) && !std::holds_alternative<Ping>(message) &&
             !std::holds_alternative<Pong>(message);
    };
  }
};

TEST_F(TeamOfThree, ARestartTakesAnOpenEntryBack) {
  Write(kA, 1, "old");
  ASSERT_NE(TeamsOf(kA).Enter(Moving()), kNoTerm);
  ASSERT_TRUE(AddEntry(kA, 1, "open").has_value());
  passes_over = [](const Message&) { return true; };
  Settle();
  ASSERT_EQ(ValueAt(kA, 1), "open");

  Stop(kA);
  Start(kA, State::kBefore);
  EXPECT_EQ(ValueAt(kA, 1), "old");
}

TEST_F(TeamOfThree, ARestartTakesSmallChangesOfALongValueBack) {
  const std::string old(8000, 'a');
  Write(kA, 1, old);
  ASSERT_NE(TeamsOf(kA).Enter(Moving()), kNoTerm);
  passes_over = [](const Message&) { return true; };
  for (const std::string& value : {"b" + old.substr(1), old + "longer", old.substr(100), old}) {
    ASSERT_TRUE(AddEntry(kA, 1, value).has_value());
    Settle();
    ASSERT_EQ(ValueAt(kA, 1), value);
  }

  Stop(kA);
  Start(kA, State::kBefore);
  EXPECT_EQ(ValueAt(kA, 1), old);
}

TEST_F(TeamOfThree, AWriteUnderWayIsAcknowledgedThoughAnOwnerIsDeclaredDead) {
  Stop(kY);
  Run(kSecondUs);
  const Term term = TeamsOf(kA).Enter(Moving());
  ASSERT_NE(term, kNoTerm);
  const auto id = AddEntry(kA, 1, "kept");
  ASSERT_TRUE(id.has_value());
  TeamsOf(kA).Leave(Moving(), term);

  gone = kY;
  SetRing(State::kBefore);
  Run(kSecondUs);
  EXPECT_EQ(OutcomeOf(*id), WriteOutcome());
  EXPECT_EQ(ValueAt(kX, 1), "kept");
  EXPECT_GT(TeamsOf(kA).Enter(Moving()), term);
}

// X may have been the only follower with the last entries of A.
TEST_F(TeamOfThree, AnOwnerThatHasLostItsDiskMakesNoMajorityForATerm) {
  const auto has_term = [this](size_t at) {
    return TeamsOf(at).TeamOf(Moving())->term() != kNoTerm;
  };
  ASSERT_TRUE(has_term(kA));
  Stop(kX);
  Stop(kA);
  machines_[kX] = {};
  Start(kX, State::kBefore);
  Run(5 * kSecondUs);
  EXPECT_FALSE(has_term(kX));
  EXPECT_FALSE(has_term(kY));

  Start(kA, State::kBefore);
  Run(10 * kSecondUs);
  EXPECT_TRUE(has_term(kA) || has_term(kX) || has_term(kY));
}

// A stands still while Y promises a later term to X, and then forgets that.
TEST_F(TeamOfThree, AnOwnerThatHasLostItsDiskGivesAFormerHolderNoLease) {
  Write(kA, 1, "a replica that starts empty would rebuild");
  Run(kSecondUs);
  const Term term = TeamsOf(kA).TeamOf(Moving())->term();
  std::unique_ptr<Node> standing_still = std::move(machines_[kA].node);
  for (const size_t other : {kB, kX, kY}) machines_[other].node->PeerDown(IdOf(kA), now());
  Run(kSecondUs);
  ASSERT_GT(std::max(TeamsOf(kX).TeamOf(Moving())->term(), TeamsOf(kY).TeamOf(Moving())->term()),
            term);
  Stop(kX);
  Stop(kY);
  machines_[kA].node = std::move(standing_still);
  machines_[kY] = {};
  Start(kY, State::kBefore);
  for (int i = 0; i < 5; ++i) {
    EXPECT_FALSE(TeamsOf(kA).MayRead(Moving(), now().monotonic_us));
    Run(20'000);
  }
  EXPECT_TRUE(TeamsOf(kA).Holds(Moving(), term));
}

TEST_F(TeamOfThree, AnOwnerThatNoLongerWantsTheTermLeavesItToItsHolder) {
  const Term term = TeamsOf(kA).TeamOf(Moving())->term();
  ASSERT_NE(term, kNoTerm);
  passes_over = [](const Message& message) { return std::holds_alternative<TeamTalk>(message); };
  TeamsOf(kX).AwaitTerm(Moving(), now());
  Run(160'000);
  passes_over = [](const Message&) { return false; };
  Run(kSecondUs);
  EXPECT_EQ(TeamsOf(kA).TeamOf(Moving())->term(), term);
}

// The decisions of another region bring such terms.
TEST_F(TeamOfThree, AHolderTakesANewTermForAnAwaitedPartitionThatHasALaterOne) {
  const Term later = TeamsOf(kA).TeamOf(Moving())->term() + 5;
  machines_[kA].store->promises().Promise(Moving(), later);
  TeamsOf(kA).AwaitTerm(Moving(), now());
  Run(200'000);
  EXPECT_GT(TeamsOf(kA).TeamOf(Moving())->term(), later);
}

// A finishes a decision, so both others sound at once. Y has the answer of X from before.
TEST_F(TeamOfThree, AnOwnerThatHasGivenWayLetsTheOtherOneFinishItsDecision) {
  const Term first = TeamsOf(kA).Enter(Moving());
  for (const size_t at : {kY, kX}) {
    TeamsOf(at).AwaitTerm(Moving(), now());
    Settle();
  }
  TeamsOf(kA).Leave(Moving(), first);
  Term term = kNoTerm;
  after_input = [&](size_t at) {
    if (at == kX && term == kNoTerm) term = TeamsOf(kX).Enter(Moving());
  };
  Run(40'000);
  EXPECT_TRUE(TeamsOf(kX).Holds(Moving(), term));
}

TEST_F(TeamOfThree, ACoordinatorMayFinishThoughAnOwnerThatStartsDoesNotReachItYet) {
  const Term term = TeamsOf(kA).Enter(Moving());
  machines_[kX].node->peers().status().SetPhase(IdOf(kY), PeerPhase::kStarts);
  Cut(kA, kY);
  Run(80'000);
  EXPECT_TRUE(TeamsOf(kA).Holds(Moving(), term));
  TeamsOf(kA).Leave(Moving(), term);
  Run(40'000);
  EXPECT_NE(TeamsOf(kX).TeamOf(Moving())->term(), kNoTerm);
}

// Y is back and reaches A. The last that X has heard from A is that it misses Y.
TEST_F(TeamOfThree, ACoordinatorMayFinishThoughItHasSaidThatItMissesAnOwner) {
  const Term term = TeamsOf(kA).Enter(Moving());
  machines_[kA].node->PeerDown(IdOf(kY), now());
  Run(80'000);
  EXPECT_TRUE(TeamsOf(kA).Holds(Moving(), term));
  TeamsOf(kA).Leave(Moving(), term);
  Run(40'000);
  EXPECT_NE(TeamsOf(kX).TeamOf(Moving())->term(), kNoTerm);
}

TEST_F(TeamOfThree, HandsOverOnlyToAnOwnerThatHasAllItsWrites) {
  SetRing(State::kPrepare);
  Run(kSecondUs);
  ASSERT_TRUE(HasArrived());
  for (const size_t other : {kA, kX, kY}) Cut(kB, other);
  ASSERT_EQ(Write(kA, 1, "late")->kind, WriteOutcome::Kind::kAcknowledged);
  HoldBackRecords();
  for (const size_t other : {kA, kX, kY}) Mend(kB, other);
  SetRing(State::kSwitch);
  Run(kSecondUs);
  EXPECT_TRUE(IsHandedOverTo(kX));
  EXPECT_FALSE(IsHandedOverTo(kB));

  passes_over = nullptr;
  Run(10 * kSecondUs);
  EXPECT_TRUE(IsHandedOverTo(kB));
  EXPECT_EQ(ValueAt(kB, 1), "late");
}

TEST_F(TeamOfThree, HandsOverThroughAThirdMemberWhereALinkIsBroken) {
  SetRing(State::kPrepare);
  Run(kSecondUs);
  muted = {{kA, kB}};
  ASSERT_TRUE(BeginWrite(kA, 1, "late").has_value());
  Settle();
  SetRing(State::kSwitch);
  Run(200'000);
  EXPECT_TRUE(IsHandedOverTo(kB));
  EXPECT_EQ(ValueAt(kB, 1), "late");
}

TEST_F(TeamOfThree, HandsOverItsTermThoughItHasDecidedNothing) {
  const Term term = TeamsOf(kA).TeamOf(Moving())->term();
  ASSERT_NE(term, kNoTerm);
  SetRing(State::kPrepare);
  Run(kSecondUs);
  SetRing(State::kSwitch);
  Run(kSecondUs);
  ASSERT_TRUE(IsHandedOverTo(kB));
  EXPECT_GT(machines_[kB].store->promises().promised(Moving()), term);
}

TEST_F(TeamOfThree, AFollowerReadsOnlyOnceItHasTheEpochOfTheLogsSeal) {
  const auto may_y_read_soon = [this] {
    for (int i = 0; i < 25; ++i) {
      if (TeamsOf(kY).MayRead(Moving(), now().monotonic_us)) return true;
      Run(20'000);
    }
    return false;
  };
  ASSERT_TRUE(may_y_read_soon());
  SetRing(State::kPrepare, {kA, kB, kX});
  Run(kSecondUs);
  EXPECT_FALSE(may_y_read_soon());
  SetRing(State::kPrepare, {kY});
  EXPECT_TRUE(may_y_read_soon());
}

// Y reads under a lease that only A has granted, and is then cut off.
class LeaseOfCutOwner : public TeamOfThree {
 protected:
  LeaseOfCutOwner() {
    Write(kA, 1, "a replica that starts empty would rebuild");
    Cut(kX, kY);
    for (int i = 0; i < 25; ++i) {
      YMayRead();
      Run(20'000);
    }
    EXPECT_TRUE(YMayRead());
    Cut(kA, kY);
  }

  bool YMayRead() { return TeamsOf(kY).MayRead(Moving(), now().monotonic_us); }

  // Returns when one of the nodes has released the first entry of its term, which Y does not have.
  void AwaitRelease(const std::vector<size_t>& nodes) {
    const auto has_released = [&](size_t at) {
      const OwnTeam& team = *TeamsOf(at).TeamOf(Moving());
      return team.term() != kNoTerm && team.replica().has_ended_leases();
    };
    for (int i = 0; i < 100 && std::ranges::none_of(nodes, has_released); ++i) {
      TeamsOf(nodes.back()).AwaitTerm(Moving(), now());
      Run(20'000);
    }
    ASSERT_TRUE(std::ranges::any_of(nodes, has_released));
  }
};

TEST_F(LeaseOfCutOwner, EndsBeforeASuccessorReleasesAnEntry) {
  machines_[kA].node->peers().status().SetOwnPhase(PeerPhase::kStops);
  machines_[kX].node->peers().status().SetPhase(IdOf(kA), PeerPhase::kStops);
  AwaitRelease({kX});
  EXPECT_FALSE(YMayRead());
}

TEST_F(LeaseOfCutOwner, EndsBeforeItsRestartedGrantorReleasesAnEntry) {
  Stop(kA);
  Start(kA, State::kBefore);
  AwaitRelease({kA, kX});
  EXPECT_FALSE(YMayRead());
}

// With five owners, the grant that completes a majority can come after the holder's revocation.
TEST_F(TeamOfThree, AGrantThatComesAfterTheRevocationGivesNoLease) {
  std::vector<std::string> grants;
  passes_over = [&](const Message& message) {
    const auto* const talk = std::get_if<TeamTalk>(&message);
    if (talk == nullptr) return false;
    const TeamWord word = DecodeTeamMessage(talk->bytes).value().word;
    const auto* const grant = std::get_if<LeaseGrant>(&word);
    if (grant != nullptr && grant->is_of_holder) grants.emplace_back(talk->bytes);
    return grant != nullptr;
  };
  EXPECT_FALSE(TeamsOf(kY).MayRead(Moving(), now().monotonic_us));
  Run(20'000);
  ASSERT_FALSE(grants.empty());
  const OwnTeam& holder = *TeamsOf(kA).TeamOf(Moving());
  std::string revocation;
  AppendTeamMessage(holder.duties().team.owners, 1, RevokeLease{holder.term()}, revocation);
  for (const std::string& bytes : {revocation, grants.back()})
    machines_[kY].node->OnMessage(IdOf(kA), TeamTalk{.bytes = bytes}, now());
  EXPECT_FALSE(TeamsOf(kY).MayRead(Moving(), now().monotonic_us));
}

}  // namespace
}  // namespace cartwheel::cluster::own_team_test
