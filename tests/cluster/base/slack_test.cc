#include "cluster/base/slack.h"

#include <gtest/gtest.h>

namespace cartwheel::cluster::slack_test {
namespace {

constexpr size_t kLarge = 4 * Slack::kFew;

// Returns after how many turns without use the buffer is too large, or 0 if it never is.
int IdleTurnsUntilTooMuch(Slack& slack, size_t capacity) {
  for (int turn = 1; turn <= 2 * Slack::kTurns; ++turn) {
    if (slack.IsTooMuch(0, capacity)) return turn;
  }
  return 0;
}

TEST(Slack, ASmallBufferStaysAndAHugeOneGoesAtOnce) {
  Slack slack;
  EXPECT_EQ(IdleTurnsUntilTooMuch(slack, Slack::kFew), 0);
  EXPECT_EQ(IdleTurnsUntilTooMuch(slack, Slack::kTooMany), 1);
}

TEST(Slack, ALargeBufferStaysUntilTheBurstsHaveEnded) {
  Slack slack;
  for (int turn = 0; turn <= 4 * Slack::kTurns; ++turn)
    ASSERT_FALSE(slack.IsTooMuch(turn % (Slack::kTurns / 2) == 0 ? kLarge : 0, kLarge));
  EXPECT_EQ(IdleTurnsUntilTooMuch(slack, kLarge), Slack::kTurns);
}

}  // namespace
}  // namespace cartwheel::cluster::slack_test
