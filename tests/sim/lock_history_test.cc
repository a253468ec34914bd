#include "tests/sim/lock_history.h"

#include <gtest/gtest.h>

namespace cartwheel::sim {
namespace {

LockCall Called(LockCall::Kind kind, const char* value, int64_t from, int64_t to,
                const char* reply) {
  LockCall call{.kind = kind, .value = value, .expected = value, .invoked = from};
  call.Answer(reply, to);
  return call;
}

TEST(LockHistory, ALockHasOneHolder) {
  const LockCall first = Called(LockCall::Kind::kTake, "a", 1, 4, "OK");
  EXPECT_TRUE(IsLinearizable({first, Called(LockCall::Kind::kTake, "b", 0, 2, "")}));
  EXPECT_FALSE(IsLinearizable({first, Called(LockCall::Kind::kTake, "b", 0, 2, "OK")}));
  EXPECT_FALSE(IsLinearizable({first, Called(LockCall::Kind::kLook, "", 5, 6, "")}));
}

TEST(LockHistory, AnUncertainCallHappensOnceOrNever) {
  std::vector calls = {Called(LockCall::Kind::kTake, "a", 1, 2, "-UNCERTAIN"),
                       Called(LockCall::Kind::kLook, "", 3, 4, ""),
                       Called(LockCall::Kind::kRelease, "", 5, 6, "a")};
  EXPECT_TRUE(IsLinearizable(calls));
  calls.push_back(Called(LockCall::Kind::kLook, "", 7, 8, "a"));
  EXPECT_FALSE(IsLinearizable(calls));
}

TEST(LockHistory, ARefusedCallNeverHappens) {
  EXPECT_FALSE(IsLinearizable({Called(LockCall::Kind::kTake, "a", 1, 2, "-NOREPLICAS"),
                               Called(LockCall::Kind::kLook, "", 3, 4, "a")}));
}

TEST(LockHistory, ALaterTokenIsLarger) {
  const LockCall first = Called(LockCall::Kind::kToken, "a", 1, 2, "9");
  EXPECT_TRUE(TokensGrow({first, Called(LockCall::Kind::kToken, "b", 3, 4, "10")}));
  EXPECT_FALSE(TokensGrow({first, Called(LockCall::Kind::kToken, "b", 3, 4, "9")}));
}

}  // namespace

}  // namespace cartwheel::sim
