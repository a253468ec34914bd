#include "cluster/record/eras.h"

#include <string>
#include <string_view>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cluster/record/retraction.h"
#include "cluster/record/shown_value.h"
#include "cluster/record/small_collection.h"

namespace cartwheel::cluster::eras_test {
namespace {

using testing::ElementsAre;

constexpr ActorId kEast{1};
constexpr ActorId kWest{2};

void Add(Container& set, Dot dot, std::string_view member) {
  Put(set, {.dot = dot, .hlc = {}, .type = Type::kSet, .order = dot.number, .name = member});
}

void Expire(Container& set, Dot dot, ItemOrder at) {
  EraseElements(set.elements, [](const Element& each) { return each.type == Type::kExpiry; });
  Put(set, {.dot = dot, .hlc = {}, .type = Type::kExpiry, .order = at});
}

std::vector<std::string> MembersOf(const Container& set) {
  std::vector<std::string> members;
  SmallCollection(&set, Type::kSet, {}).ForEach([&](const Item& each) {
    members.emplace_back(each.name);
  });
  return members;
}

// Both have a set that expires at 100. West has written to it at 200.
class ErasTest : public testing::Test {
 protected:
  ErasTest() {
    Add(east_, {kEast, 1}, "old");
    Expire(east_, {kEast, 2}, 100);
    west_ = east_;
    PutMark(west_, {kWest, 5}, 200);
    Add(west_, {kWest, 6}, "new");
  }

  Container east_;
  Container west_;
};

TEST_F(ErasTest, WhatHasExpiredStaysHiddenAfterAMerge) {
  Add(east_, {kEast, 3}, "before the expiry");
  EXPECT_THAT(MembersOf(west_), ElementsAre("new"));
  EXPECT_THAT(MembersOf(Sync(east_, west_)), ElementsAre("new"));
  EXPECT_EQ(GoneAt(Sync(east_, west_)), kNoExpiry);
}

TEST_F(ErasTest, ALongerExpiryShowsBothErasUntilThen) {
  Expire(east_, {kEast, 3}, 900);
  EXPECT_THAT(MembersOf(Sync(east_, west_)), ElementsAre("old", "new"));
  EXPECT_EQ(GoneAt(Sync(east_, west_)), 900);
}

TEST_F(ErasTest, ALongerExpiryThatHasPassedTooShowsNothingMore) {
  Expire(east_, {kEast, 3}, 150);
  EXPECT_THAT(MembersOf(Sync(east_, west_)), ElementsAre("new"));
}

TEST_F(ErasTest, AnItemThatTheOtherSideHasRemovedStaysRemoved) {
  Add(east_, {kEast, 3}, "kept");
  const Dot old{kEast, 1};
  Drop(east_, {&old, 1});
  Expire(east_, {kEast, 4}, kNeverExpires);
  EXPECT_THAT(MembersOf(Sync(east_, west_)), ElementsAre("kept", "new"));
}

TEST_F(ErasTest, WithoutItsNewItemsTheKeyHasExpiredAgain) {
  DiscardShown(west_, nullptr);
  std::string text;
  EXPECT_FALSE(ShownValue(west_, 200, text));
  EXPECT_EQ(GoneAt(west_), 100);
  Expire(east_, {kEast, 3}, 900);
  EXPECT_THAT(MembersOf(Sync(east_, west_)), ElementsAre("old"));
}

TEST(Retraction, TakesAValueUnderAnyDotAndNoOtherValueOfItsTime) {
  Version value{.dot = {kEast, 1}, .value_dot = {kEast, 1}, .hlc = Hlc::At(7), .bytes = "v"};
  Container deleted;
  Retract(deleted.context, value);
  Container other;
  value.dot = {kEast, 2};
  Put(other, value);
  Put(other, {.dot = {kWest, 1}, .value_dot = {kWest, 1}, .hlc = value.hlc, .bytes = "w"});
  const Container both = Sync(deleted, other);
  ASSERT_EQ(both.versions.size(), 1U);
  EXPECT_EQ(both.versions[0].bytes, "w");
}

TEST(Retraction, NamesNoFieldWithANeighbouringNameAndTime) {
  Context all;
  for (uint64_t i = 0; i < 100; ++i) {
    const std::string name = "i" + std::to_string(i / 10 + 80);
    Retract(all, Element{.dot = {}, .hlc = {Hlc::At(7).bits + i % 10}, .name = name, .value = "v"});
  }
  EXPECT_EQ(all.intervals().size(), 100U);
}

}  // namespace
}  // namespace cartwheel::cluster::eras_test
