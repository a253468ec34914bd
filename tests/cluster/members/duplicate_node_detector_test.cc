#include "cluster/members/duplicate_node_detector.h"

#include <gtest/gtest.h>

namespace cartwheel::cluster::duplicate_node_detector_test {
namespace {

constexpr NodeId kFirst{1};
constexpr NodeId kSecond{2};
constexpr int64_t kSecondUs = 1'000'000;

TEST(DuplicateNodeDetector, WhoComesToMembersThatAreLinkedWithTheOtherKeepsOut) {
  DuplicateNodeDetector twin;
  twin.Hear(kFirst, std::nullopt, 0);
  EXPECT_FALSE(twin.keeps_out());
  twin.Hear(kSecond, 3600 * kSecondUs, 0);
  EXPECT_TRUE(twin.keeps_out());
}

TEST(DuplicateNodeDetector, ComesInWhenTheMemberThatSaidSoSaysItNoMore) {
  DuplicateNodeDetector twin;
  twin.Hear(kFirst, 3600 * kSecondUs, 0);
  twin.Hear(kSecond, std::nullopt, kSecondUs);
  EXPECT_TRUE(twin.keeps_out()) << "the second one may have started just now";
  twin.Hear(kFirst, std::nullopt, kSecondUs);
  EXPECT_FALSE(twin.keeps_out());
}

TEST(DuplicateNodeDetector, DoesNotWaitForAMemberThatIsGone) {
  DuplicateNodeDetector twin;
  twin.Hear(kFirst, 3600 * kSecondUs, 0);
  twin.Hear(kSecond, std::nullopt, 9 * kSecondUs);
  EXPECT_TRUE(twin.keeps_out());
  twin.Hear(kSecond, std::nullopt, 11 * kSecondUs);
  EXPECT_FALSE(twin.keeps_out());
}

TEST(DuplicateNodeDetector, WhereBothAreLinkedTheLaterOneGoes) {
  DuplicateNodeDetector original;
  DuplicateNodeDetector copy;
  original.SetLinked(true, 0);
  copy.SetLinked(true, 60 * kSecondUs);
  const int64_t now_us = 61 * kSecondUs;
  original.Hear(kFirst, kSecondUs, now_us);
  copy.Hear(kSecond, 61 * kSecondUs, now_us);
  EXPECT_FALSE(original.keeps_out());
  EXPECT_TRUE(copy.keeps_out());
}

TEST(DuplicateNodeDetector, WhereNobodyCanTellWhichIsTheLaterOneBothGoAndAskAgain) {
  DuplicateNodeDetector one;
  one.SetLinked(true, 0);
  one.Hear(kFirst, kSecondUs, kSecondUs);
  EXPECT_TRUE(one.keeps_out());
}

TEST(DuplicateNodeDetector, TheTimeOfTheLinksCountsFromTheFirst) {
  DuplicateNodeDetector twin;
  twin.SetLinked(true, 0);
  twin.SetLinked(true, 10 * kSecondUs);
  twin.Hear(kFirst, 5 * kSecondUs, 10 * kSecondUs);
  EXPECT_FALSE(twin.keeps_out());
  twin.SetLinked(false, 10 * kSecondUs);
  twin.SetLinked(true, 11 * kSecondUs);
  twin.Hear(kFirst, 5 * kSecondUs, 11 * kSecondUs);
  EXPECT_TRUE(twin.keeps_out());
}

}  // namespace
}  // namespace cartwheel::cluster::duplicate_node_detector_test
