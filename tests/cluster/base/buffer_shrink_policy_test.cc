#include "cluster/base/buffer_shrink_policy.h"

#include <gtest/gtest.h>

namespace cartwheel::cluster::buffer_shrink_policy_test {
namespace {

constexpr size_t kLarge = 4 * BufferShrinkPolicy::kFew;

// Returns after how many turns without use the buffer is too large, or 0 if it never is.
int IdleTurnsUntilTooMuch(BufferShrinkPolicy& slack, size_t capacity) {
  for (int turn = 1; turn <= 2 * BufferShrinkPolicy::kTurns; ++turn) {
    if (slack.IsTooMuch(0, capacity)) return turn;
  }
  return 0;
}

TEST(BufferShrinkPolicy, ASmallBufferStaysAndAHugeOneGoesAtOnce) {
  BufferShrinkPolicy slack;
  EXPECT_EQ(IdleTurnsUntilTooMuch(slack, BufferShrinkPolicy::kFew), 0);
  EXPECT_EQ(IdleTurnsUntilTooMuch(slack, BufferShrinkPolicy::kTooMany), 1);
}

TEST(BufferShrinkPolicy, ALargeBufferStaysUntilTheBurstsHaveEnded) {
  BufferShrinkPolicy slack;
  for (int turn = 0; turn <= 4 * BufferShrinkPolicy::kTurns; ++turn)
    ASSERT_FALSE(
        slack.IsTooMuch(turn % (BufferShrinkPolicy::kTurns / 2) == 0 ? kLarge : 0, kLarge));
  EXPECT_EQ(IdleTurnsUntilTooMuch(slack, kLarge), BufferShrinkPolicy::kTurns);
}

}  // namespace
}  // namespace cartwheel::cluster::buffer_shrink_policy_test
