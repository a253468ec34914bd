#include "cluster/members/cluster_clock.h"

#include <array>

#include <gtest/gtest.h>

namespace cartwheel::cluster::cluster_clock_test {
namespace {

constexpr int64_t kNow = 1'700'000'000'000;
constexpr int64_t kMinute = 60'000;
constexpr int64_t kSecond = 1'000'000;

// A cluster of five, as its first node knows it. Peers' clocks are as far from `kNow` as given.
class ClusterClockTest : public testing::Test {
 protected:
  ClusterClockTest() { SetMembers(5); }

  void SetMembers(size_t count) {
    std::vector<Member> members;
    for (size_t i = 1; i <= count; ++i) members.push_back({.node = NodeId{i}, .zone = ""});
    clock_.SetMembers(members);
  }
  Time Own(int64_t ahead_ms = 0) const {
    return {.unix_ms = kNow + passed_us_ / 1000 + ahead_ms,
            .monotonic_us = 5 * kSecond + passed_us_};
  }
  void Hear(uint64_t peer, int64_t ahead_ms) {
    clock_.Heard(NodeId{peer},
                 {.unix_ms = kNow + passed_us_ / 1000 + ahead_ms,
                  .monotonic_us = static_cast<int64_t>(peer) * 100 * kSecond + passed_us_},
                 Own());
  }
  int64_t Error(int64_t own_ahead_ms) const {
    return clock_.UnixMs(Own(own_ahead_ms)) - Own().unix_ms;
  }

  ClusterClock clock_{NodeId{1}};
  int64_t passed_us_ = 0;
};

TEST_F(ClusterClockTest, ANodeThatHasHeardNobodyGoesByItsOwnClock) {
  EXPECT_EQ(Error(0), 0);
  EXPECT_EQ(Error(2 * kMinute), 2 * kMinute);
}

TEST_F(ClusterClockTest, AWrongClockIsCorrectedByTheMedianAndARightOneIsLeftAlone) {
  Hear(2, 10);
  Hear(3, -10);
  EXPECT_EQ(Error(7), 7);
  EXPECT_EQ(Error(200), 200);
  EXPECT_EQ(Error(2 * kMinute), 10);
  EXPECT_EQ(Error(-2 * kMinute), -10);
  EXPECT_EQ(clock_.AheadMs(Own(2 * kMinute)), 2 * kMinute - 10);
}

TEST_F(ClusterClockTest, OneWrongClockOfAnotherChangesNothing) {
  Hear(2, 0);
  Hear(3, 1000 * kMinute);
  EXPECT_EQ(Error(0), 0);
  Hear(3, -1000 * kMinute);
  EXPECT_EQ(Error(0), 0);
}

TEST_F(ClusterClockTest, OfTwoTheOneThatIsBehindCounts) {
  Hear(2, 0);
  EXPECT_EQ(Error(2 * kMinute), 0);
  EXPECT_EQ(Error(-2 * kMinute), -2 * kMinute);
}

TEST_F(ClusterClockTest, TheOwnClockMayJumpAndThePeersAreStillKnown) {
  Hear(2, 0);
  Hear(3, 0);
  passed_us_ += 100 * kSecond;
  EXPECT_EQ(Error(30 * kMinute), 0);
}

TEST_F(ClusterClockTest, WhatCameLateDoesNotCountBesideWhatCameSoon) {
  Hear(2, 0);
  Hear(3, 0);
  passed_us_ += kSecond;
  Hear(2, -900);  // it had waited
  Hear(3, -900);
  EXPECT_EQ(Error(0), 0);
  for (int i = 0; i < 5; ++i) {
    passed_us_ += kSecond;
    Hear(2, -900);
    Hear(3, -900);
  }
  EXPECT_EQ(Error(0), -900) << "they were set back";
}

TEST_F(ClusterClockTest, WhatHasExpiredIsKeptUntilItHasForTheSlowestClock) {
  EXPECT_EQ(clock_.LagMs(Own()), ClusterClock::kNever);
  Hear(2, 0);
  EXPECT_EQ(clock_.LagMs(Own()), ClusterClock::kNever) << "two of five";
  Hear(3, 0);
  EXPECT_EQ(clock_.LagMs(Own()), 0);
  EXPECT_EQ(clock_.LagMs(Own(2 * kMinute)), 0) << "it goes by the others'";
  EXPECT_EQ(clock_.LagMs(Own(-2 * kMinute)), 2 * kMinute);
  Hear(4, -3 * kMinute);
  EXPECT_EQ(clock_.LagMs(Own()), 3 * kMinute);
  Hear(4, -1'000'000 * kMinute);
  passed_us_ += 10 * kSecond;
  Hear(4, -1'000'000 * kMinute);
  EXPECT_EQ(clock_.LagMs(Own()), ClusterClock::kLongestLagMs) << "nobody waits for 1970";
  SetMembers(3);
  EXPECT_EQ(clock_.LagMs(Own()), 0) << "it is a member no more";
}

TEST_F(ClusterClockTest, AMonotonicClockIsKnownUntilTheLinkIsLost) {
  EXPECT_EQ(clock_.MonotonicOf(NodeId{2}, Own().monotonic_us), std::nullopt);
  Hear(2, 0);
  passed_us_ += 3 * kSecond;
  EXPECT_EQ(clock_.MonotonicOf(NodeId{2}, Own().monotonic_us), 203 * kSecond);
  clock_.LinkDown(NodeId{2});
  EXPECT_EQ(clock_.MonotonicOf(NodeId{2}, Own().monotonic_us), std::nullopt);
}

TEST_F(ClusterClockTest, AMessageThatHasWaitedDoesNotShowThatAClockIsBehind) {
  SetMembers(2);
  Hear(2, 0);
  const Time said = Own();
  passed_us_ += 10 * kSecond;
  clock_.Heard(NodeId{2}, said, Own(), /*has_waited=*/true);
  EXPECT_EQ(clock_.AheadMs(Own()), 0);
}

}  // namespace
}  // namespace cartwheel::cluster::cluster_clock_test
