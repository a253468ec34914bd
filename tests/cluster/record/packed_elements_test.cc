// Items in the bytes of their record. That changes give what decoding gives is tested by random
// commands (tests/cluster/replica/collections_test.cc) and by a fuzzer.
#include "cluster/record/packed_elements.h"

#include <array>
#include <string>
#include <string_view>

#include <gtest/gtest.h>

#include "cluster/record/container_codec.h"
#include "cluster/record/merkle_tree.h"
#include "cluster/record/small_collection.h"

namespace cartwheel::cluster::packed_elements_test {
namespace {

constexpr std::string_view kStoreKey = "a store key";
constexpr ActorId kActor{7};

Element Field(uint64_t number, std::string_view name, std::string_view value) {
  return {.dot = {kActor, number},
          .hlc = Hlc::At(1'700'000'000'000),
          .type = Type::kHash,
          .order = number,
          .name = name,
          .value = value};
}

class PackedElementsTest : public ::testing::Test {
 protected:
  PackedElementsTest() {
    for (uint64_t i = 0; i < kNames.size(); ++i) Put(container_, Field(i + 1, kNames[i], "value"));
  }
  // Stored, and read as a command on one item reads it.
  PackedElements Stored() {
    EncodeStored(kStoreKey, container_, actors_, record_);
    Container rest;
    PackedElements packed;
    EXPECT_TRUE(DecodeStored(kStoreKey, record_, actors_, rest, &packed));
    EXPECT_TRUE(rest.elements.empty());
    EXPECT_EQ(rest.context, container_.context);
    return packed;
  }

  void ExpectEachItemToGoAndComeBack() {
    const PackedElements packed = Stored();
    for (const Element& item : std::span(container_.elements.data(), packed.count)) {
      std::array<std::string, 2> bytes;
      const auto without = Edit(packed, {&item.dot, 1}, std::nullopt, {}, actors_, bytes[0]);
      ASSERT_TRUE(without) << item.dot.number;
      EXPECT_EQ(Edit(*without, {}, std::nullopt, {&item, 1}, actors_, bytes[1]).value().bytes,
                packed.bytes);
    }
  }

  static constexpr std::array<std::string_view, 3> kNames = {"first", "second", "third"};
  ActorTable actors_;
  Container container_;
  std::string record_;
};

TEST_F(PackedElementsTest, AFieldTakesFourBytesBesideItsOwn) {
  const PackedElements packed = Stored();
  size_t bytes = 0;
  for (const std::string_view name : kNames)
    bytes += name.size() + std::string_view("value").size();
  EXPECT_EQ(packed.bytes.size(), bytes + 4 * kNames.size());
}

TEST_F(PackedElementsTest, TheExpiryIsKnownWithoutALookAtTheItems) {
  Put(container_,
      {.dot = {kActor, 9}, .hlc = {}, .type = Type::kExpiry, .order = 1'800'000'000'000});
  const PackedElements packed = Stored();
  EXPECT_EQ(packed.expire_at, 1'800'000'000'000);
  EXPECT_EQ(packed.count, kNames.size());
  Elements all;
  ASSERT_TRUE(Unpack(packed, all));
  EXPECT_EQ(all, container_.elements);
}

TEST_F(PackedElementsTest, HaveTheDigestAndTheDotsOfTheUnpackedItems) {
  for (const Type type : kCollectionTypes) {
    container_.clear();
    for (uint64_t i = 1; i <= 40; ++i) {
      const uint64_t place = i % 4 == 0 ? 100 - i : i;
      const ItemOrder order = type == Type::kSortedSet ? OrderOf(static_cast<double>(place) / 2)
                              : type == Type::kList ? kMiddlePlace + place * kPlaceStep + i % 5 / 4
                                                    : place;
      const bool has_clock = type == Type::kHash || type == Type::kSortedSet;
      const std::string_view letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
      Put(container_, {.dot = {i % 7 == 0 ? ActorId{9} : kActor, i},
                       .hlc = has_clock ? Hlc::At(static_cast<int64_t>(1000 + i % 3)) : Hlc{},
                       .type = type,
                       .order = order,
                       .name = type == Type::kList ? "" : letters.substr(i, 2)});
    }
    Put(container_, {.dot = {kActor, 99}, .hlc = {}, .type = Type::kExpiry, .order = 5000});
    EXPECT_EQ(DigestOfLive(Stored()), DigestOfLive(container_));
    ExpectEachItemToGoAndComeBack();
  }
}

TEST_F(PackedElementsTest, WhatHasSiblingsIsDecodedAndCountsLeaveTheItemsPacked) {
  const auto is_packed = [this] {
    EncodeStored(kStoreKey, container_, actors_, record_);
    Container decoded;
    PackedElements packed;
    EXPECT_TRUE(DecodeStored(kStoreKey, record_, actors_, decoded, &packed));
    EXPECT_EQ(decoded == container_, packed.empty());
    return !packed.empty();
  };
  EXPECT_TRUE(is_packed());
  const Container plain = container_;
  Put(container_, Field(10, "first", "another"));
  NoteSiblings(container_);
  EXPECT_FALSE(is_packed());
  container_ = plain;
  IncrementField(container_, "first", {kActor, 11}, 1);
  EXPECT_TRUE(is_packed());
}

TEST_F(PackedElementsTest, AChangeThatNamesAnItemWhichIsNotThereIsRefused) {
  const PackedElements packed = Stored();
  std::string bytes;
  const std::array<Dot, 2> dots = {Dot{kActor, 2}, Dot{kActor, 77}};
  EXPECT_FALSE(Edit(packed, dots, std::nullopt, {}, actors_, bytes));
  const auto edited = Edit(packed, std::span(dots).first(1), std::nullopt, {}, actors_, bytes);
  ASSERT_TRUE(edited);
  SmallCollection left(*edited, nullptr, {});
  EXPECT_EQ(left.size(), 2U);
  EXPECT_FALSE(left.Find("second"));
  EXPECT_TRUE(left.Find("third"));
}

TEST_F(PackedElementsTest, ANewItemStandsInItsPlaceWhicheverItemIsNear) {
  const PackedElements packed = Stored();
  for (const ItemOrder order : {0, 2, 3, 4}) {
    Element put = Field(9, "new", "value");
    put.order = order;
    std::string searched;
    ASSERT_TRUE(Edit(packed, {}, std::nullopt, {&put, 1}, actors_, searched));
    for (PackedWalk walk(packed); walk.Next();) {
      std::string bytes;
      ASSERT_TRUE(Edit(packed, {}, walk.begin(), {&put, 1}, actors_, bytes));
      EXPECT_EQ(bytes, searched) << order << " near " << walk.begin();
    }
  }
}

TEST_F(PackedElementsTest, TheFirstFieldThatExpiresGivesTheBytesThatEncodingGives) {
  const std::string fills_one_length_byte(118, 'v');
  Put(container_, Field(4, "fourth", fills_one_length_byte));
  const PackedElements packed = Stored();
  Element expiring = Field(5, "fifth", "value");
  expiring.expire_at = 1'800'000'000'000;
  std::string bytes;
  const auto edited = Edit(packed, {}, std::nullopt, {&expiring, 1}, actors_, bytes);
  ASSERT_TRUE(edited);
  EXPECT_EQ(edited->fields_due, 1'800'000'000'000);
  Put(container_, expiring);
  EXPECT_EQ(edited->bytes, Stored().bytes);
}

TEST_F(PackedElementsTest, AnEditKnowsWhichFieldIsDueFirst) {
  const auto expiring = [](uint64_t number, std::string_view name, ExpireAt at) {
    Element field = Field(number, name, "value");
    field.expire_at = at;
    return field;
  };
  Put(container_, expiring(4, "soon", 2000));
  Put(container_, expiring(5, "late", 3000));
  const PackedElements packed = Stored();
  const auto due_after = [&](uint64_t dropped, ExpireAt put) {
    const Dot dot{kActor, dropped};
    const Element field = expiring(6, "new", put);
    std::string bytes;
    return Edit(packed, {&dot, 1}, std::nullopt, {&field, 1}, actors_, bytes).value().fields_due;
  };
  EXPECT_EQ(due_after(1, kNoExpiry), 2000);
  EXPECT_EQ(due_after(5, 1000), 1000);
  EXPECT_EQ(due_after(4, 4000), 3000);
}

TEST_F(PackedElementsTest, AnEditNamesTheItemsThatItLeavesAlone) {
  const PackedElements packed = Stored();
  const Dot second{kActor, 2};
  Element longer = Field(4, "second", "a longer value");
  longer.order = 2;
  std::string bytes;
  UnchangedItems unchanged;
  ASSERT_TRUE(Edit(packed, {&second, 1}, std::nullopt, {&longer, 1}, actors_, bytes, &unchanged));
  ASSERT_EQ(unchanged.size(), 2U);
  for (const auto& [from, to, length] : unchanged) {
    EXPECT_EQ(length, 4 + std::string_view("firstvalue").size());
    EXPECT_EQ(packed.bytes.substr(from, length), bytes.substr(to, length));
  }
}

TEST_F(PackedElementsTest, AFieldIsShownAlikeWithoutItsDotAndClock) {
  Element expiring = Field(9, "expiring", "");
  expiring.expire_at = 1'800'000'000'000;
  Put(container_, expiring);
  const PackedElements packed = Stored();
  PackedWalk walk(packed);
  for (const Element& field : container_.elements) {
    ASSERT_TRUE(walk.Next());
    EXPECT_EQ(walk.ReadNamed(),
              (Item{.name = field.name, .value = field.value, .expire_at = field.expire_at}));
  }
}

TEST_F(PackedElementsTest, AScoreIsShownAlikeWithoutItsDotAndClock) {
  container_.clear();
  uint64_t number = 0;
  for (const double score : {-1e300, -70'000.0, -0.5, 0.0, 3.0, 1.7e12, 0x1p60}) {
    Element member = Field(++number, "member", "");
    member.type = Type::kSortedSet;
    member.order = OrderOf(score);
    member.name = std::string_view("abcdefg").substr(0, number);
    Put(container_, member);
  }
  const PackedElements packed = Stored();
  PackedWalk walk(packed);
  for (const Element& member : container_.elements) {
    ASSERT_TRUE(walk.Next());
    EXPECT_EQ(walk.ReadNamed(), (Item{.name = member.name, .score = ScoreOf(member.order)}));
  }
}

TEST_F(PackedElementsTest, DamagedItemsAreNoticed) {
  PackedElements packed = Stored();
  packed.bytes.remove_suffix(1);
  SmallCollection one(packed, nullptr, {});
  EXPECT_TRUE(one.Find("first"));
  EXPECT_FALSE(one.is_damaged());
  EXPECT_FALSE(one.Find("third"));
  EXPECT_TRUE(one.is_damaged());

  SmallCollection all(packed, nullptr, {});
  EXPECT_EQ(all.At(2), Item{});
  EXPECT_TRUE(all.is_damaged());
}

}  // namespace
}  // namespace cartwheel::cluster::packed_elements_test
