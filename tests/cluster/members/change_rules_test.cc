#include "cluster/members/change_rules.h"

#include "tests/cluster/members/three_members.h"

namespace cartwheel::cluster::change_rules_test {
namespace {

using ChangeRulesTest = ThreeMembers;

TEST_F(ChangeRulesTest, AChangeThatIsMadeAgainChangesNothingMore) {
  Link(kSecond);
  for (const MemberChange& change :
       {MemberChange(ForgetMember{kThird}), MemberChange(LeaveCluster{kSecond}),
        MemberChange(ReweightMember{kSecond, 3}), MemberChange(SetCopies{2})}) {
    EXPECT_EQ(WhyNotChange(change, *agreed_.topology(), roster_, kSelf), "") << change.index();
    const Topology once = Changed(change, *agreed_.topology(), roster_);
    EXPECT_NE(once, *agreed_.topology()) << change.index();
    EXPECT_EQ(Changed(change, once, roster_), once) << change.index();
  }
}

TEST_F(ChangeRulesTest, ACancelDropsThePlanIfNothingMoves) {
  const Topology planned = Changed(ReweightMember{kSecond, 3}, *agreed_.topology(), roster_);
  EXPECT_EQ(Changed(Pinned(CancelPlan{}, planned), planned, roster_), *agreed_.topology());
  EXPECT_EQ(WhyNotChange(CancelPlan{}, *agreed_.topology(), roster_, kSelf),
            "there is nothing to cancel");
}

TEST_F(ChangeRulesTest, AMemberThatIsAliveIsNotForgotten) {
  Link(kSecond);
  EXPECT_EQ(WhyNotChange(ForgetMember{kSecond}, *agreed_.topology(), roster_, kSelf),
            "it is alive; stop it first");
}

}  // namespace
}  // namespace cartwheel::cluster::change_rules_test
