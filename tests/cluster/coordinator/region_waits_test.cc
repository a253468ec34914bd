#include "cluster/coordinator/region_waits.h"

#include <gtest/gtest.h>

namespace cartwheel::cluster::region_waits_test {
namespace {

constexpr RequestId kAwaitedWrite{1};

TEST(RegionWaits, AWriteNeedsItsOwnRegionAndEnoughOthers) {
  RegionWaits waits;
  waits.Begin(kAwaitedWrite, /*needed=*/2, /*possible=*/3, /*until_us=*/100);
  waits.Missed(kAwaitedWrite);
  waits.Reached(kAwaitedWrite);
  EXPECT_FALSE(waits.TakeDone());
  EXPECT_TRUE(waits.Holds(kAwaitedWrite, {}));
  EXPECT_EQ(waits.TakeDone(), RegionWaits::Done(kAwaitedWrite, {}));
  EXPECT_FALSE(waits.Holds(RequestId{2}, {}));
}

TEST(RegionWaits, AWriteIsUncertainAtItsDeadline) {
  RegionWaits waits;
  waits.Begin(kAwaitedWrite, /*needed=*/2, /*possible=*/2, /*until_us=*/100);
  waits.Holds(kAwaitedWrite, {});
  waits.OnTime(99);
  EXPECT_FALSE(waits.TakeDone());
  waits.OnTime(100);
  EXPECT_EQ(waits.TakeDone(), RegionWaits::Done(kAwaitedWrite, {WriteOutcome::Kind::kUncertain,
                                                                Level::kRegions, 1, 2}));
}

TEST(RegionWaits, AFailureInItsOwnRegionWaitsForNoOther) {
  RegionWaits waits;
  waits.Begin(kAwaitedWrite, /*needed=*/2, /*possible=*/2, /*until_us=*/100);
  const WriteOutcome failure{.kind = WriteOutcome::Kind::kNotStored};
  waits.Holds(kAwaitedWrite, failure);
  EXPECT_EQ(waits.TakeDone(), RegionWaits::Done(kAwaitedWrite, failure));
}

}  // namespace
}  // namespace cartwheel::cluster::region_waits_test
