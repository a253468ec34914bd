#include "cluster/record/cleared_dots.h"

#include <string>

#include <gtest/gtest.h>

#include "tests/random.h"

namespace cartwheel::cluster::cleared_dots_test {
namespace {

ReceivedDots UpTo(uint64_t number, ActorId actor = ActorId{7}) {
  ReceivedDots dots;
  dots.RaiseBase(actor, number);
  return dots;
}

std::string AnyCleared(Random& random) {
  ClearedDots cleared;
  for (uint64_t left = random.Below(4); left > 0; --left) {
    const ReceivedDots dots = UpTo(1 + random.Below(4), ActorId{7 + random.Below(2)});
    const uint64_t first = random.Below(3);
    cleared.Join(random.Percent(20) ? ClearedDots(dots)
                                    : ClearedDots::OfTrim(
                                          PageRange::Coarse(first, first + random.Below(3)), dots));
  }
  return EncodeCleared(cleared);
}

TEST(ClearedDots, JoinsToTheSameBytesInAnyOrder) {  // P3
  Random random(1);
  for (int i = 0; i < 2000; ++i) {
    const std::string a = AnyCleared(random);
    const std::string b = AnyCleared(random);
    const std::string c = AnyCleared(random);
    ASSERT_EQ(JoinCleared(a, a), a);
    ASSERT_EQ(JoinCleared(a, b), JoinCleared(b, a));
    ASSERT_EQ(JoinCleared(JoinCleared(a, b), c), JoinCleared(a, JoinCleared(b, c)));
    ASSERT_EQ(DecodeCleared(a).Includes(DecodeCleared(b)), JoinCleared(a, b) == a);
  }
}

TEST(ClearedDots, KeepsOnlyTheLastTrimOfOneEnd) {
  ClearedDots cleared;
  for (uint64_t i = 1; i < 100; ++i)
    cleared.Join(ClearedDots::OfTrim(PageRange::Coarse(0, i), UpTo(i)));
  EXPECT_EQ(cleared, ClearedDots::OfTrim(PageRange::Coarse(0, 99), UpTo(99)));
  cleared.Join(ClearedDots(UpTo(99)));
  EXPECT_FALSE(HasTrims(EncodeCleared(cleared)));
}

}  // namespace
}  // namespace cartwheel::cluster::cleared_dots_test
