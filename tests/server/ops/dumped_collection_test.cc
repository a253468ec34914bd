// What redis-server 7.0.15 answers to DUMP, for items that were added in this order.
#include "server/ops/dumped_collection.h"

#include <limits>
#include <string>
#include <string_view>

#include <gtest/gtest.h>

#include "tests/server/ops/dump_payloads.h"

namespace cartwheel::server::dumped_collection_test {
namespace {

using cluster::Type;

std::string DumpOfList(const std::vector<std::string>& elements, int64_t list_size = -2) {
  OwnedItems items;
  for (const std::string& element : elements) items.push_back({.name = {}, .value = element});
  return ToHex(DumpOf(Type::kList, std::move(items), {.list_size = list_size}));
}

std::string DumpOfSet(const std::vector<std::string>& members) {
  OwnedItems items;
  for (const std::string& member : members) items.push_back({.name = member, .value = {}});
  return ToHex(DumpOf(Type::kSet, std::move(items)));
}

// The checksum tells long payloads apart.
std::string ChecksumIn(const std::string& payload) {
  return payload.substr(payload.size() - 16);
}

TEST(DumpedList, IntegersTakeAsFewBytesAsTheyNeed) {
  EXPECT_EQ(ChecksumIn(DumpOfList({"0",
                                   "127",
                                   "128",
                                   "-1",
                                   "4095",
                                   "4096",
                                   "-4096",
                                   "-4097",
                                   "32767",
                                   "32768",
                                   "-32768",
                                   "-32769",
                                   "8388607",
                                   "8388608",
                                   "-8388608",
                                   "-8388609",
                                   "2147483647",
                                   "2147483648",
                                   "-2147483648",
                                   "-2147483649",
                                   "9223372036854775807",
                                   "-9223372036854775808",
                                   "9223372036854775808",
                                   "-0",
                                   "01",
                                   ""})),
            "3f6581f25ecdd659");
}

TEST(DumpedList, StringsHaveTheirLengthsInFrontAndBehind) {
  std::vector<std::string> elements;
  for (const size_t size : {63, 64, 126, 127, 4095, 4096, 16377}) {
    elements.emplace_back(size, 'a');
  }
  EXPECT_EQ(ChecksumIn(DumpOfList(elements, -5)), "3c6b519a645778b7");
}

TEST(DumpedList, ANodeHoldsAsManyBytesAsTheLimitSays) {
  EXPECT_EQ(ChecksumIn(DumpOfList({std::string(4000, 'a'), std::string(4000, 'b'),
                                   std::string(100, 'c'), std::string(9000, 'd'), "e"})),
            "796d60f57a5d3e91");
}

TEST(DumpedList, ANodeHoldsAsManyElementsAsTheLimitSays) {
  EXPECT_EQ(DumpOfList({"a", "b", "c", "d", "e"}, 2),
            "1203020d0d0000000200816102816202ff020d0d0000000200816302816402ff020a0a0000000100816502"
            "ff0a00ec5236a76020a1db");
  EXPECT_EQ(DumpOfList({"a", "b"}, 0),
            "1202020a0a0000000100816102ff020a0a0000000100816202ff0a00aa4ac1805e293d2e");
}

TEST(DumpedList, ANodeThatIsLimitedByItsElementsHolds8KiBAtMost) {
  EXPECT_EQ(ChecksumIn(DumpOfList({std::string(5000, 'a'), std::string(5000, 'b'), "c"}, 100)),
            "a2b725dce0f223be");
}

TEST(DumpedSet, OfIntegersIsSorted) {
  EXPECT_EQ(DumpOfSet({"3", "-32768", "1"}),
            "0b0e02000000030000000080010003000a00dca9050f75f5605d");
}

TEST(DumpedSet, OfTextsIsInItsOrder) {
  EXPECT_EQ(DumpOfSet({"only one"}), "0201086f6e6c79206f6e650a00d12893a2384d6428");
  EXPECT_EQ(HeldBy(FromHex(DumpOfSet({"c", "a", "b"}))), "set c a b");
}

TEST(DumpedSet, OfMoreIntegersThanTheLimitIsATable) {
  const OwnedItems items{{.name = "1", .value = {}}, {.name = "2", .value = {}}};
  EXPECT_EQ(DumpOf(Type::kSet, items, {.set_integers = 2})[0], 11);
  EXPECT_EQ(DumpOf(Type::kSet, items, {.set_integers = 1})[0], 2);
}

TEST(DumpedSortedSet, WhileSmallHasItsScoresAsText) {
  constexpr double kInfinity = std::numeric_limits<double>::infinity();
  EXPECT_EQ(ToHex(DumpOf(Type::kSortedSet, {{"a", "", 1.5},
                                            {"b", "", 2},
                                            {"c", "", -kInfinity},
                                            {"i", "", kInfinity},
                                            {"7", "", 3},
                                            {"t", "", 0.1},
                                            {"big", "", 1e300},
                                            {"w", "", 4611686018427387904.0},
                                            {"x", "", 9223372036854775808.0}})),
            "11c34073408716870000001200816302842d696e660581740293302e3130e0050016311481610283312e35"
            "04816202020107010301817702f4203a40001f400981780296392e32323333373230333638353437373538"
            "652b31381783626904670497312ee005500b3031652b333030188169028320760104ff0a00919f75c30dd4"
            "a4b1");
}

TEST(DumpedSortedSet, BeyondTheLimitsStartsWithTheHighestScore) {
  EXPECT_EQ(ToHex(DumpOf(Type::kSortedSet, {{std::string(65, 'a'), "", 1.5},
                                            {"b", "", 2},
                                            {"c", "", -std::numeric_limits<double>::infinity()}})),
            "050301620000000000000040c3094041016161e03400016161000000000000f83f0163000000000000f0ff"
            "0a00333add59d5dcada0");
}

TEST(DumpedHash, WhileSmallIsAListpack) {
  EXPECT_EQ(ToHex(DumpOf(Type::kHash, {{"f", "v"}, {"n", "12345"}, {"e", ""}})),
            "1019190000000600816602817602816e02f13930038165028001ff0a00f3533cff987e4988");
}

TEST(DumpedHash, BeyondTheLimitsIsATable) {
  EXPECT_EQ(ToHex(DumpOf(Type::kHash, {{"f", std::string(65, 'v')}})),
            "04010166c3094041017676e034000176760a003d71be523786cf45");
}

}  // namespace
}  // namespace cartwheel::server::dumped_collection_test
