#include "cluster/members/cluster_version.h"

#include <array>

#include <gtest/gtest.h>

namespace cartwheel::cluster::cluster_version_test {
namespace {

constexpr NodeId kA{1};
constexpr NodeId kB{2};

TEST(ClusterVersion, ANodeWithoutPeersSpeaksTheNewestProtocol) {
  EXPECT_TRUE(ClusterVersion().AllSpeak(kNewestProtocol));
}

TEST(ClusterVersion, AMemberThatHasSaidNothingHoldsTheOthersBack) {
  ClusterVersion version;
  version.SetPeers(std::array{kA, kB});
  version.Learn(kA, kNewestProtocol);
  EXPECT_TRUE(version.AllSpeak(kOldestProtocol));
  EXPECT_FALSE(version.AllSpeak(kNewestProtocol));
  version.Learn(kB, kNewestProtocol + 1);
  EXPECT_EQ(version.common(), kNewestProtocol) << "this node is a member too";
}

TEST(ClusterVersion, ItFallsWhenAMemberGoesBackAndRisesWhenThatMemberLeaves) {
  ClusterVersion version;
  version.SetPeers(std::array{kA, kB});
  version.Learn(kA, kNewestProtocol);
  version.Learn(kB, kNewestProtocol);
  version.Learn(kB, kOldestProtocol);
  EXPECT_EQ(version.common(), kOldestProtocol);
  version.SetPeers(std::array{kA});
  EXPECT_EQ(version.common(), kNewestProtocol);
}

TEST(ClusterVersion, AHelloCountsOnceItsSenderIsAMember) {
  ClusterVersion version;
  version.Learn(kA, kNewestProtocol);
  version.Learn(kB, kOldestProtocol);
  version.SetPeers(std::array{kA});
  EXPECT_EQ(version.common(), kNewestProtocol);
  version.SetPeers(std::array{kA, kB});
  EXPECT_EQ(version.common(), kOldestProtocol);
}

TEST(ClusterVersion, OnlyTheHelloOfAnOlderMemberClosesTheGateAgain) {
  ClusterVersion version;
  version.SetPeers(std::array{kA});
  version.Learn(kA, kNewestProtocol);
  version.SetPeers(std::array{kA, kB});
  EXPECT_EQ(version.common(), kNewestProtocol);
  version.Learn(kB, kOldestProtocol);
  EXPECT_EQ(version.common(), kOldestProtocol);
  version.Assume(kNewestProtocol);
  EXPECT_EQ(version.common(), kOldestProtocol);
}

TEST(ClusterVersion, AMemberThatIsAbsentAfterARestartCountsAsBefore) {
  ClusterVersion version;
  version.SetPeers(std::array{kA, kB});
  version.Assume(kNewestProtocol);
  EXPECT_EQ(version.common(), kNewestProtocol);
}

}  // namespace
}  // namespace cartwheel::cluster::cluster_version_test
