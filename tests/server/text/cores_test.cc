#include "server/text/cores.h"

#include <sched.h>

#include <gtest/gtest.h>

namespace cartwheel::server {
namespace {

TEST(Cores, AQuotaCountsInWholeCoresAndAtLeastOne) {
  EXPECT_EQ(CoresOfQuota("450000 100000"), 4);
  EXPECT_EQ(CoresOfQuota("50000 100000"), 1);
}

TEST(Cores, AGroupWithoutAQuotaSetsNoLimit) {
  for (const char* const text : {"max 100000", "-1 100000", "", " ", "100000", "100000 0"})
    EXPECT_EQ(CoresOfQuota(text), std::nullopt) << text;
}

TEST(Cores, AProcessThatIsBoundToOneCoreMayUseOne) {
  cpu_set_t before;
  ASSERT_EQ(sched_getaffinity(0, sizeof before, &before), 0);
  cpu_set_t one{};
  CPU_SET(sched_getcpu(), &one);
  ASSERT_EQ(sched_setaffinity(0, sizeof one, &one), 0);
  EXPECT_EQ(UsableCores(), 1);
  sched_setaffinity(0, sizeof before, &before);
}

TEST(Cores, SmallMachinesGetNoIoThreadsAndLargeOnesSeven) {
  EXPECT_EQ(IoThreadsFor(1), 1);
  EXPECT_EQ(IoThreadsFor(3), 1);
  EXPECT_EQ(IoThreadsFor(4), 3);
  EXPECT_EQ(IoThreadsFor(64), 8);
  EXPECT_EQ(IoThreadsOf(20, 1), 20);
}

}  // namespace
}  // namespace cartwheel::server
