#include "cluster/record/received_dots.h"

#include <set>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "tests/cluster/allocation_counter.h"
#include "tests/random.h"

namespace cartwheel::cluster::received_dots_test {
namespace {

constexpr ActorId kA{7};
constexpr ActorId kB{0xffff'ffff'ffff'fff0};
constexpr uint64_t kHuge = uint64_t{1} << 32;

std::string Stored(const ReceivedDots& dots) {
  std::string bytes;
  dots.EncodeTo(bytes);
  return bytes;
}

TEST(ReceivedDots, TheBaseFollowsWhatArrivesInOrder) {
  ReceivedDots dots;
  EXPECT_EQ(dots.BaseOf(kA), 0u);
  for (uint64_t number = 1; number <= 5; ++number) EXPECT_TRUE(dots.Add({kA, number}));
  EXPECT_FALSE(dots.Add({kA, 3}));
  EXPECT_EQ(dots.BaseOf(kA), 5u);
  EXPECT_EQ(dots.HighestOf(kA), 5u);
  EXPECT_EQ(dots.missing(), 0u);
  EXPECT_FALSE(dots.Has({kA, 6}));
  EXPECT_FALSE(dots.Has({kB, 1}));
}

TEST(ReceivedDots, RangesComeAndGoAsSingleNumbersWould) {
  Random random(1);
  for (const uint64_t offset : {uint64_t{0}, kHuge - 20}) {
    ReceivedDots dots;
    std::set<uint64_t> model;
    for (int i = 0; i < 500; ++i) {
      const uint64_t first = offset + 1 + random.Below(30);
      const uint64_t last = first + random.Below(20);
      const bool adds = random.Percent(50);
      adds ? dots.AddAll(kA, first, last) : dots.RemoveAll(kA, first, last);
      for (uint64_t number = first; number <= last; ++number)
        adds ? void(model.insert(number)) : void(model.erase(number));
      ReceivedDots singly;
      for (const uint64_t number : model) singly.Add({kA, number});
      ASSERT_EQ(Stored(dots), Stored(singly)) << i;
    }
  }
}

TEST(ReceivedDots, GapsAreKnownUntilTheyAreFilled) {
  ReceivedDots dots;
  EXPECT_TRUE(dots.Add({kA, 3}));
  EXPECT_TRUE(dots.Add({kA, 5}));
  EXPECT_FALSE(dots.Add({kA, 5}));
  EXPECT_EQ(dots.BaseOf(kA), 0u);
  EXPECT_EQ(dots.HighestOf(kA), 5u);
  EXPECT_EQ(dots.missing(), 3u);
  EXPECT_TRUE(dots.Has({kA, 3}));
  EXPECT_FALSE(dots.Has({kA, 4}));
  dots.Add({kA, 1});
  dots.Add({kA, 2});
  EXPECT_EQ(dots.BaseOf(kA), 3u);
  dots.RaiseBase(kA, 4);
  EXPECT_EQ(dots.BaseOf(kA), 5u);
  EXPECT_EQ(dots.missing(), 0u);
}

TEST(ReceivedDots, AllOfARangeAreThereOrNot) {
  ReceivedDots dots;
  EXPECT_FALSE(dots.HasAll(kA, 1, 1));
  for (const uint64_t number :
       {uint64_t{1}, uint64_t{2}, uint64_t{4}, uint64_t{5}, kHuge - 1, kHuge, kHuge + 1}) {
    dots.Add({kA, number});
  }
  EXPECT_TRUE(dots.HasAll(kA, 1, 2));
  EXPECT_TRUE(dots.HasAll(kA, 4, 5)) << "a gap before it does not matter";
  EXPECT_TRUE(dots.HasAll(kA, 5, 5));
  EXPECT_TRUE(dots.HasAll(kA, kHuge - 1, kHuge + 1));
  EXPECT_FALSE(dots.HasAll(kA, 2, 4));
  EXPECT_FALSE(dots.HasAll(kA, 3, 3));
  EXPECT_FALSE(dots.HasAll(kA, 5, 6));
  EXPECT_FALSE(dots.HasAll(kA, 5, kHuge));
  EXPECT_FALSE(dots.HasAll(kA, 1, kMaxDotNumber));
  EXPECT_FALSE(dots.HasAll(kB, 1, 1));
}

TEST(ReceivedDots, WhatArrivesInOrderNeedsNoAllocation) {
  ReceivedDots dots;
  dots.Add({kA, 1});
  const size_t before = AllocationCount();
  for (uint64_t number = 2; number <= 10'000; ++number) dots.Add({kA, number});
  EXPECT_EQ(AllocationCount(), before);
}

TEST(ReceivedDots, ARaisedBaseNeverFalls) {
  ReceivedDots dots;
  dots.RaiseBase(kA, 0);
  EXPECT_TRUE(dots.actors().empty());
  dots.RaiseBase(kA, 9);
  dots.RaiseBase(kA, 4);
  EXPECT_EQ(dots.BaseOf(kA), 9u);
}

TEST(ReceivedDots, AGapThatHeldUpMillionsClosesAtOnce) {
  ReceivedDots dots;
  constexpr uint64_t kMany = 300'000;
  for (uint64_t number = 2; number <= kMany; ++number) dots.Add({kA, number});
  EXPECT_EQ(dots.missing(), 1u);
  dots.Add({kA, 1});
  EXPECT_EQ(dots.BaseOf(kA), kMany);
}

TEST(ReceivedDots, OfAClosedActorEverythingCountsAsReceived) {
  ReceivedDots dots;
  dots.Add({kA, 3});
  dots.Add({kB, 1});
  EXPECT_FALSE(dots.IsClosed(kA));
  ReceivedDots closed;
  closed.Close(kA);
  EXPECT_FALSE(dots.Includes(closed));
  dots.Join(closed);
  EXPECT_TRUE(dots.IsClosed(kA));
  EXPECT_FALSE(dots.IsClosed(kB));
  EXPECT_TRUE(dots.Includes(closed));
  EXPECT_TRUE(dots.HasAll(kA, 1, kMaxDotNumber));
  EXPECT_EQ(dots.missing(), 0U);
  EXPECT_FALSE(dots.Add({kA, 9}));
  const std::string stored = Stored(dots);
  std::string_view bytes = stored;
  ReceivedDots read;
  ASSERT_TRUE(ReceivedDots::TakeFrom(bytes, read));
  EXPECT_EQ(read, dots);
}

TEST(ReceivedDots, TheSameOfOneActorMayBeReceivedAmongOthers) {
  ReceivedDots a;
  ReceivedDots b;
  EXPECT_TRUE(a.IsSameOf(kA, b)) << "nothing";
  a.Add({kB, 7});
  a.Add({kA, 2});
  EXPECT_FALSE(a.IsSameOf(kA, b));
  EXPECT_FALSE(b.IsSameOf(kA, a));
  b.Add({kA, 2});
  EXPECT_TRUE(a.IsSameOf(kA, b));
  b.Add({kA, 1});
  EXPECT_FALSE(a.IsSameOf(kA, b)) << "no gap";
}

TEST(ReceivedDots, ActorsComeInOrder) {
  ReceivedDots dots;
  dots.Add({kB, 1});
  dots.Add({kA, 3});
  EXPECT_EQ(dots.actors(), (std::vector{kA, kB}));
}

// Against a plain set, around the bounds of the bitmaps and of Roaring's containers.
TEST(ReceivedDots, TheyAreASetOfNumbers) {
  for (uint64_t seed = 0; seed < 300; ++seed) {
    SCOPED_TRACE(seed);
    Random random(seed);
    const uint64_t origins[] = {0, 65'500, kHuge - 50, 3 * kHuge - 10, kMaxDotNumber - 200};
    const uint64_t origin = origins[random.Below(5)];
    ReceivedDots dots;
    dots.RaiseBase(kA, origin);
    std::set<uint64_t> numbers;  // above the origin
    const auto base = [&] {
      uint64_t last = origin;
      while (numbers.contains(last + 1)) ++last;
      return last;
    };
    for (int step = 0; step < 150; ++step) {
      const uint64_t number = origin + 1 + random.Below(100);
      if (random.Percent(3)) {
        dots.RaiseBase(kA, number);
        for (uint64_t i = origin + 1; i <= number; ++i) numbers.insert(i);
      } else if (random.Percent(5)) {
        ReceivedDots other;
        other.RaiseBase(kA, origin + random.Below(10));
        for (uint64_t i = origin + 1; i <= other.BaseOf(kA); ++i) numbers.insert(i);
        for (int i = 0; i < 5; ++i) {
          const uint64_t one = origin + 1 + random.Below(100);
          other.Add({kA, one});
          numbers.insert(one);
        }
        dots.Join(other);
      } else {
        ASSERT_EQ(dots.Add({kA, number}), numbers.insert(number).second);
      }
      ASSERT_EQ(dots.BaseOf(kA), base());
      const uint64_t highest = numbers.empty() ? origin : *numbers.rbegin();
      ASSERT_EQ(dots.HighestOf(kA), highest);
      ASSERT_EQ(dots.missing(), highest - origin - numbers.size());
    }
    for (uint64_t i = 1; i <= 100; ++i) {
      ASSERT_EQ(dots.Has({kA, origin + i}), numbers.contains(origin + i)) << i;
    }
    const std::string bytes = Stored(dots);
    std::string_view in = bytes;
    ReceivedDots decoded;
    ASSERT_TRUE(ReceivedDots::TakeFrom(in, decoded));
    ASSERT_EQ(decoded, dots);
    ASSERT_EQ(Stored(decoded), bytes);
    ASSERT_EQ(ReceivedDots(dots), dots);
  }
}

ReceivedDots RandomDots(Random& random) {
  ReceivedDots dots;
  for (uint64_t actor = 1; actor <= 3; ++actor) {
    if (random.Percent(50)) dots.RaiseBase(ActorId{actor}, random.Below(8));
    for (uint64_t i = random.Below(6); i > 0; --i) dots.Add({ActorId{actor}, 1 + random.Below(20)});
  }
  return dots;
}

TEST(ReceivedDots, JoinIsCommutativeAssociativeAndIdempotentToTheByte) {
  const auto joined = [](ReceivedDots a, const ReceivedDots& b) {
    a.Join(b);
    return a;
  };
  for (uint64_t seed = 0; seed < 1000; ++seed) {
    SCOPED_TRACE(seed);
    Random random(seed);
    const ReceivedDots a = RandomDots(random);
    const ReceivedDots b = RandomDots(random);
    const ReceivedDots c = RandomDots(random);
    ASSERT_EQ(Stored(joined(a, b)), Stored(joined(b, a)));
    ASSERT_TRUE(joined(a, b).Includes(b));
    ASSERT_EQ(a.Includes(b), Stored(joined(a, b)) == Stored(a));
    ASSERT_EQ(Stored(joined(joined(a, b), c)), Stored(joined(a, joined(b, c))));
    ASSERT_EQ(Stored(joined(a, a)), Stored(a));
    for (uint64_t number = 1; number <= 21; ++number) {
      const Dot dot{ActorId{2}, number};
      ASSERT_EQ(joined(a, b).Has(dot), a.Has(dot) || b.Has(dot));
    }
  }
}

TEST(ReceivedDots, RunsThatCrossTheBoundsOfABitmapComeBack) {
  ReceivedDots dots;
  for (uint64_t number = kHuge - 3; number < kHuge + 3; ++number) dots.Add({kA, number});
  const std::string bytes = Stored(dots);
  std::string_view in = bytes;
  ReceivedDots decoded;
  ASSERT_TRUE(ReceivedDots::TakeFrom(in, decoded));
  EXPECT_EQ(decoded, dots);
  decoded.RaiseBase(kA, kHuge - 4);
  EXPECT_EQ(decoded.BaseOf(kA), kHuge + 2);
}

TEST(ReceivedDots, LongRunsComeBackHoweverTheyWereAdded) {
  Random random(1);
  for (int round = 0; round < 60; ++round) {
    ReceivedDots dots;
    uint64_t last = random.Percent(50) ? 0 : (uint64_t{1} << 32) - random.Below(100'000);
    for (int run = 0; run < 20; ++run) {
      const uint64_t first = last + 2 + random.Below(random.Percent(80) ? 2 : 100'000);
      const bool is_range = random.Percent(50);
      last = first + random.Below(random.Percent(70) ? 200 : is_range ? 3'000'000 : 9000);
      if (random.Percent(20)) last |= is_range ? 0xffff : 0x3f;
      if (is_range) dots.AddAll(kA, first, last);
      for (uint64_t number = first; !is_range && number <= last; ++number) dots.Add({kA, number});
    }
    std::string bytes;
    dots.EncodeTo(bytes);
    std::string_view rest = bytes;
    ReceivedDots again;
    ASSERT_TRUE(ReceivedDots::TakeFrom(rest, again)) << round;
    ASSERT_TRUE(again == dots) << round;
  }
}

// Roaring keeps each 65,536 numbers in a container of their own, as an array, as bits or as runs.
TEST(ReceivedDots, ARangeWithOneMissingNumberIsNotThereInAnyKindOfContainer) {
  Random random(1);
  for (int round = 0; round < 60; ++round) {
    ReceivedDots dots;
    const bool by_ranges = random.Percent(50);
    const uint64_t longest = random.Percent(50) ? 5 : 3000;
    std::vector<std::pair<uint64_t, uint64_t>> runs;
    for (uint64_t last = 0; runs.size() < 12;) {
      const uint64_t more = random.Below(longest);
      uint64_t first = last + 2 + random.Below(2);
      if (random.Percent(30))
        first = ((first + 0x10000) | 0xffff) - (random.Percent(50) ? more : 0);
      last = first + more;
      runs.emplace_back(first, last);
      if (by_ranges) dots.AddAll(kA, first, last);
      for (uint64_t number = first; number <= last; ++number) dots.Add({kA, number});
    }
    for (const auto& [first, last] : runs) {
      const uint64_t within = first + random.Below(last - first + 1);
      EXPECT_TRUE(dots.HasAll(kA, first, within) && dots.HasAll(kA, within, last)) << round;
      EXPECT_FALSE(dots.HasAll(kA, first - 1, within)) << round;
      for (uint64_t more = 1; more < 5; ++more)
        EXPECT_FALSE(dots.HasAll(kA, within, last + more)) << round << " " << within << " " << last;
    }
  }
}

TEST(ReceivedDots, EveryPrefixIsRefusedAndEveryFlippedBitDecodesToWhatEncodesAlike) {
  ReceivedDots dots;
  dots.RaiseBase(kA, 300);
  dots.Add({kA, 302});
  dots.Add({kA, 303});
  dots.Add({kB, 5});
  const std::string bytes = Stored(dots);
  ReceivedDots out;
  for (size_t length = 0; length < bytes.size(); ++length) {
    std::string_view in = std::string_view(bytes).substr(0, length);
    EXPECT_FALSE(ReceivedDots::TakeFrom(in, out)) << length;
    EXPECT_EQ(in.size(), length);
  }
  for (size_t bit = 0; bit < bytes.size() * 8; ++bit) {
    std::string flipped = bytes;
    flipped[bit / 8] ^= static_cast<char>(1 << (bit % 8));
    std::string_view in = flipped;
    if (!ReceivedDots::TakeFrom(in, out)) continue;
    EXPECT_EQ(Stored(out) + std::string(in), flipped) << bit;
  }
}

TEST(ReceivedDots, AFewBytesCannotClaimBillionsOfNumbers) {
  ReceivedDots dots;
  dots.Add({kA, 2});
  std::string bytes = Stored(dots);
  bytes.back() = '\xff';  // the length of the run
  bytes += "\xff\xff\xff\xff\xff\x01";
  std::string_view in = bytes;
  ReceivedDots out;
  EXPECT_FALSE(ReceivedDots::TakeFrom(in, out));
}

}  // namespace
}  // namespace cartwheel::cluster::received_dots_test
