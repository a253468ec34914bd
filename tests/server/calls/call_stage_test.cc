#include "server/calls/call_stage.h"

#include <set>
#include <vector>

#include <gtest/gtest.h>

namespace cartwheel::server::call_stage_test {
namespace {

using enum CallStage;

std::set<CallStage> ReachedFrom(CallStage first) {
  std::set<CallStage> reached;
  for (std::vector open = {first}; !open.empty();) {
    const CallStage stage = open.back();
    open.pop_back();
    for (int i = 0; i <= static_cast<int>(kHasReply); ++i) {
      const auto next = static_cast<CallStage>(i);
      if (MayFollow(stage, next) && reached.insert(next).second) open.push_back(next);
    }
  }
  return reached;
}

TEST(CallStages, EachIsReachedAndLeadsToAnEnd) {
  const std::set<CallStage> all = ReachedFrom(kNew);
  EXPECT_EQ(all.size(), static_cast<size_t>(kHasReply));
  for (const CallStage stage : all) {
    const bool ends = stage == kHasWritten || stage == kHasReply;
    EXPECT_EQ(ReachedFrom(stage).contains(kHasReply), !ends) << static_cast<int>(stage);
  }
}

}  // namespace
}  // namespace cartwheel::server::call_stage_test
