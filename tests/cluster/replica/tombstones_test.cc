#include "cluster/replica/tombstones.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cartwheel::cluster::tombstones_test {
namespace {

TEST(Tombstones, APartitionNeedsOneWalkAndThenNamesEachRecordOnce) {
  Tombstones tombstones;
  EXPECT_TRUE(tombstones.NeedsWalk(7));
  tombstones.BeginWalk(7);
  for (const char* const key : {"ab", "b", "b", "ab"}) tombstones.Note(7, key);
  EXPECT_FALSE(tombstones.NeedsWalk(7));
  const auto taken = tombstones.Take(7);
  EXPECT_THAT(std::vector(taken.begin(), taken.end()), testing::ElementsAre("ab", "b"));
  EXPECT_FALSE(tombstones.HasNoted(7));
}

TEST(Tombstones, APartitionWithTooManyNeedsAWalkAgain) {
  Tombstones tombstones;
  tombstones.BeginWalk(7);
  for (size_t i = 0; i < Tombstones::kMostBytesOfPartition; ++i)
    tombstones.Note(7, std::to_string(i));
  EXPECT_TRUE(tombstones.NeedsWalk(7));
  EXPECT_LT(tombstones.Take(7).size(), Tombstones::kMostBytesOfPartition / 4);
}

}  // namespace
}  // namespace cartwheel::cluster::tombstones_test
