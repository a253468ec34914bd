#include "cluster/members/peers_not_yet_reached.h"

#include <vector>

#include <gtest/gtest.h>

#include "cluster/base/time.h"
#include "cluster/members/peers.h"

namespace cartwheel::cluster::peers_not_yet_reached_test {
namespace {

constexpr NodeId kFirst{2};
constexpr NodeId kSecond{3};

class OwnAbsenceTest : public testing::Test {
 protected:
  OwnAbsenceTest() {
    peers_.LinkUp(kFirst, now_us_);
    peers_.LinkUp(kSecond, now_us_);
    Run(kSecondUs);
  }

  // The linked peers answer every ping, unless `are_answered` is false.
  void Run(int64_t for_us, bool are_answered = true) {
    for (const int64_t end_us = now_us_ + for_us; now_us_ < end_us; now_us_ += kSecondUs / 10) {
      peers_.OnTime(now_us_);
      if (!are_answered) continue;
      for (const NodeId peer : peers_.health().Linked()) Answer(peer, now_us_);
    }
  }
  void Answer(NodeId peer, int64_t pinged_us) {
    peers_.Heard(peer, now_us_);
    peers_.PingAnswered(peer, pinged_us);
  }
  void StandStill() { now_us_ += 60 * kSecondUs; }
  bool IsUnreached(NodeId peer) const { return peers_.IsUnreached(peer, now_us_); }

  const std::vector<Member> members_ = {
      {.node = NodeId{1}, .zone = ""}, {.node = kFirst, .zone = ""}, {.node = kSecond, .zone = ""}};
  Peers peers_{NodeId{1}, members_, {}};
  int64_t now_us_ = kSecondUs;
};

TEST_F(OwnAbsenceTest, APeerThatGoesAwayItselfIsNotUnreached) {
  peers_.LinkDown(kSecond);
  EXPECT_FALSE(IsUnreached(kSecond));
  Run(kSecondUs);
  EXPECT_FALSE(IsUnreached(kSecond));
  StandStill();
  EXPECT_FALSE(IsUnreached(kSecond));
  Run(kSecondUs);
  EXPECT_FALSE(IsUnreached(kSecond));
}

TEST_F(OwnAbsenceTest, AfterAStandstillOnlyANewPingReachesAPeer) {
  const int64_t before_us = now_us_;
  StandStill();
  EXPECT_TRUE(IsUnreached(kFirst)) << "before the node has looked at the time";
  peers_.OnTime(now_us_);
  Answer(kFirst, before_us);
  EXPECT_TRUE(IsUnreached(kFirst));
  Answer(kFirst, now_us_);
  EXPECT_FALSE(IsUnreached(kFirst));
  EXPECT_TRUE(IsUnreached(kSecond));
}

TEST_F(OwnAbsenceTest, APeerWhoseLinkClosedInTheStandstillIsUnreachedUntilItHasANewOne) {
  StandStill();
  peers_.LinkDown(kSecond);
  Run(5 * kSecondUs);
  EXPECT_TRUE(IsUnreached(kSecond));
  peers_.LinkUp(kSecond, now_us_);
  EXPECT_FALSE(IsUnreached(kSecond));
}

TEST_F(OwnAbsenceTest, TheFirstLinkAfterNoneLeavesTheOtherPeersUnreached) {
  peers_.LinkDown(kFirst);
  peers_.LinkDown(kSecond);
  peers_.LinkUp(kFirst, now_us_);
  EXPECT_FALSE(IsUnreached(kFirst));
  EXPECT_TRUE(IsUnreached(kSecond));
}

TEST_F(OwnAbsenceTest, TheFirstAnswerAfterSilenceLeavesTheOtherPeersUnreached) {
  Run(2 * PeersNotYetReached::kLinksReturnWithinUs, /*are_answered=*/false);
  Answer(kFirst, now_us_);
  EXPECT_FALSE(IsUnreached(kFirst));
  EXPECT_TRUE(IsUnreached(kSecond));
}

TEST_F(OwnAbsenceTest, FurtherStandstillsNeitherShortenNorProlongTheWaitForAPeer) {
  StandStill();
  peers_.LinkDown(kSecond);
  Run(PeersNotYetReached::kLinksReturnWithinUs / 2);
  StandStill();
  Run(kSecondUs);
  EXPECT_TRUE(IsUnreached(kSecond));
  Run(PeersNotYetReached::kLinksReturnWithinUs / 2);
  EXPECT_FALSE(IsUnreached(kSecond));
}

}  // namespace
}  // namespace cartwheel::cluster::peers_not_yet_reached_test
