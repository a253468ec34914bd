#include "server/calls/call_plan.h"

#include <gtest/gtest.h>

namespace cartwheel::server::call_plan_test {
namespace {

using enum CallWay;

constexpr cluster::NodeId kSelf{1};
constexpr cluster::NodeId kOfFirstKey{2};
constexpr cluster::NodeId kDecider{3};
constexpr cluster::NodeId kWithIndex{4};

constexpr CallShape kGet{.keys = 1, .only_reads = true};
constexpr CallShape kMget{.keys = 2, .only_reads = true, .can_be_split = true};
constexpr CallShape kSinter{.keys = 2, .only_reads = true};
constexpr CallShape kSet{.ordering = Ordering::kLikeKey, .keys = 1};
constexpr CallShape kMset{.ordering = Ordering::kLikeKey, .keys = 2, .can_be_split = true};
constexpr CallShape kRename{.ordering = Ordering::kInHome, .keys = 2};
constexpr CallShape kPop{.ordering = Ordering::kLinearizable, .keys = 1};
constexpr CallShape kScript{.ordering = Ordering::kLinearizable, .keys = 2, .is_block = true};
constexpr CallShape kScriptWithoutKeys{.ordering = Ordering::kLinearizable, .is_block = true};

constexpr KeyPlaces kTogether{.self = kSelf, .of_first_key = kOfFirstKey, .decider = kDecider};
constexpr KeyPlaces kHere{.self = kSelf, .of_first_key = kSelf, .decider = kSelf};

template <typename Struct, typename Field>
Struct With(Struct all, Field Struct::* field, Field value) {
  all.*field = value;
  return all;
}
template <typename Struct>
Struct With(Struct all, bool Struct::* flag) {
  return With(all, flag, true);
}

const KeyPlaces kApart =
    With(With(kTogether, &KeyPlaces::has_several_teams), &KeyPlaces::has_several_nodes);
const KeyPlaces kApartAndCutOff = With(kApart, &KeyPlaces::is_cut_off);

TEST(CallPlan, OneKeyGoesToItsNode) {
  EXPECT_EQ(PlanOf(kGet, kTogether), (CallPlan{kAtNode, kOfFirstKey}));
  EXPECT_EQ(PlanOf(kSet, kTogether), (CallPlan{kAtNode, kOfFirstKey}));
  EXPECT_EQ(PlanOf(kPop, kTogether), (CallPlan{kDecision, kDecider}));
}

TEST(CallPlan, WritesOfSeveralTeamsAreASpanningBlock) {
  for (const CallShape& shape : {kMset, kRename, kScript})
    EXPECT_EQ(PlanOf(shape, kApart), CallPlan{kSpanning});
  EXPECT_EQ(PlanOf(With(kScript, &CallShape::finds_keys), kTogether), CallPlan{kSpanning});
}

TEST(CallPlan, OnlyAWriteThatMergesIsSplitAndOnlyIfOneOfItsTeamsIsCutOff) {
  EXPECT_EQ(PlanOf(kMset, kApartAndCutOff), CallPlan{kByTeam});
  for (const CallShape& shape : {kRename, kScript})
    EXPECT_EQ(PlanOf(shape, kApartAndCutOff), CallPlan{kSpanning});
}

TEST(CallPlan, ATransactionWithAFlushIsASpanningBlockEvenInOneTeam) {
  EXPECT_EQ(PlanOf(With(kScript, &CallShape::flushes), With(kTogether, &KeyPlaces::is_one_team)),
            CallPlan{kSpanning});
}

TEST(CallPlan, AReadOfSeveralTeamsIsValidatedOrABlock) {
  EXPECT_EQ(PlanOf(kMget, kApart), CallPlan{kValidated});
  EXPECT_EQ(PlanOf(kSinter, kApart), CallPlan{kSpanning});
}

TEST(CallPlan, AReadOfOneTeamRunsWholeAtOneOwner) {
  const KeyPlaces places =
      With(With(kHere, &KeyPlaces::has_several_nodes), &KeyPlaces::coordinator, kDecider);
  for (const CallShape& shape : {kMget, kSinter})
    EXPECT_EQ(PlanOf(shape, places), (CallPlan{kAtNode, kDecider}));
}

TEST(CallPlan, AScriptWithoutKeysIsADecisionOnlyIfTheClusterIsOneTeam) {
  EXPECT_EQ(PlanOf(kScriptWithoutKeys, With(kTogether, &KeyPlaces::is_one_team)),
            (CallPlan{kDecision, kDecider}));
  EXPECT_EQ(PlanOf(kScriptWithoutKeys, kTogether), (CallPlan{kKept, kSelf}));
}

TEST(CallPlan, ACallThatMayMeetAPausedKeyIsKept) {
  const KeyPlaces with_rules =
      With(With(kTogether, &KeyPlaces::has_tag_rules), &KeyPlaces::is_one_team);
  EXPECT_EQ(PlanOf(With(kSet, &CallShape::has_unnamed_keys), with_rules),
            (CallPlan{kKept, kOfFirstKey}));
  EXPECT_EQ(PlanOf(kSet, with_rules).way, kAtNode);
}

TEST(CallPlan, AReadAtThisNodeMayTakeADetour) {
  EXPECT_EQ(PlanOf(kGet, With(kHere, &KeyPlaces::with_index, kWithIndex)),
            (CallPlan{.way = kAtNode, .node = kWithIndex, .is_detour = true}));
}

TEST(CallPlan, ALaterAttemptGoesToTheDeciderUnlessItsKeysHaveParted) {
  const CallHistory later{.is_later = true};
  EXPECT_EQ(PlanOf(With(kScript, &CallShape::history, later), kTogether),
            (CallPlan{kDecision, kDecider}));
  EXPECT_EQ(PlanOf(With(kScript, &CallShape::history, later), kApart), CallPlan{kSpanning});
}

// Over the whole table of first attempts on several keys.
TEST(CallPlan, NoCallOfSeveralTeamsRunsAtOneNodeAndNoDecisionIsSplit) {
  constexpr unsigned kFlags = 11;
  for (unsigned bits = 0; bits < 1U << kFlags; ++bits) {
    const auto flag = [bits](unsigned number) { return (bits >> number & 1) != 0; };
    const CallShape shape{.ordering = flag(0) ? Ordering::kLinearizable : Ordering::kNone,
                          .keys = 2,
                          .only_reads = !flag(0),
                          .is_block = flag(1),
                          .can_be_split = flag(2) && !flag(1),
                          .finds_keys = flag(3),
                          .has_unnamed_keys = flag(4)};
    KeyPlaces places = kTogether;
    places.coordinator = kDecider;
    places.is_one_team = flag(5);
    places.has_several_teams = flag(6) && !flag(5);
    places.has_several_nodes = flag(7);
    places.has_tag_rules = flag(8);
    places.is_cut_off = flag(9);
    places.may_part = flag(10);
    const CallWay way = PlanOf(shape, places).way;
    if (places.has_several_teams) {
      EXPECT_EQ(way, shape.only_reads && shape.can_be_split ? kValidated : kSpanning) << bits;
    } else {
      EXPECT_TRUE(way != kByTeam && (!shape.wants_term() || way == kDecision || way == kSpanning))
          << bits;
    }
  }
}

}  // namespace
}  // namespace cartwheel::server::call_plan_test
