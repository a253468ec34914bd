// Replies were taken from redis-server 7.0.15.
#include "server/ops/collections.h"

#include <set>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "tests/server/op_tester.h"

namespace cartwheel::server::collections_test {
namespace {

constexpr std::string_view kSyntax = "-ERR syntax error\r\n";
constexpr std::string_view kNoCursor = "-ERR invalid cursor\r\n";
constexpr std::string_view kOtherType =
    "-WRONGTYPE Operation against a key holding the wrong kind of value\r\n";

class Collections : public ::testing::Test {
 protected:
  Collections() {
    redis.PutCollection("h", cluster::Type::kHash, {{"a", "1"}, {"b", "2"}});
    redis.PutCollection("s", cluster::Type::kSet, {{"a", ""}, {"b", ""}, {"c", ""}});
    redis.PutCollection("z", cluster::Type::kSortedSet, {{"a", "", 0.1}, {"b", "", 2}});
    redis.PutCollection("l", cluster::Type::kList, {{"", "x"}});
  }

  OpTester redis;
};

// ---- HLEN, SCARD, ZCARD, LLEN

TEST_F(Collections, SizeIsThatOfTheType) {
  EXPECT_EQ(redis.Run(ParseHLen, "HLEN h"), ":2\r\n");
  EXPECT_EQ(redis.Run(ParseSCard, "SCARD s"), ":3\r\n");
  EXPECT_EQ(redis.Run(ParseZCard, "ZCARD z"), ":2\r\n");
  EXPECT_EQ(redis.Run(ParseLLen, "LLEN l"), ":1\r\n");
}

TEST_F(Collections, SizeOfAnAbsentKeyIsZero) {
  EXPECT_EQ(redis.Run(ParseHLen, "HLEN absent"), ":0\r\n");
  EXPECT_EQ(redis.Run(ParseLLen, "LLEN absent"), ":0\r\n");
}

TEST_F(Collections, SizeOfAnotherTypeIsRefused) {
  EXPECT_EQ(redis.Run(ParseHLen, "HLEN s"), kOtherType);
  EXPECT_EQ(redis.Run(ParseSCard, "SCARD z"), kOtherType);
  EXPECT_EQ(redis.Run(ParseZCard, "ZCARD l"), kOtherType);
  EXPECT_EQ(redis.Run(ParseLLen, "LLEN h"), kOtherType);
}

// ---- HSCAN, SSCAN, ZSCAN

TEST_F(Collections, ScanRepliesWhatEachTypeHas) {
  EXPECT_EQ(redis.Run(ParseHScan, "HSCAN h 0"),
            "*2\r\n$1\r\n0\r\n*4\r\n$1\r\na\r\n$1\r\n1\r\n$1\r\nb\r\n$1\r\n2\r\n");
  EXPECT_EQ(redis.Run(ParseSScan, "SSCAN s 0"),
            "*2\r\n$1\r\n0\r\n*3\r\n$1\r\na\r\n$1\r\nb\r\n$1\r\nc\r\n");
}

TEST_F(Collections, ScanRepliesScoresAsStringsInResp3Too) {
  redis.protocol = resp::Protocol::kResp3;
  EXPECT_EQ(
      redis.Run(ParseZScan, "ZSCAN z 0"),
      "*2\r\n$1\r\n0\r\n*4\r\n$1\r\na\r\n$19\r\n0.10000000000000001\r\n$1\r\nb\r\n$1\r\n2\r\n");
}

TEST_F(Collections, ScanGoesOnAtItsCursor) {
  std::vector<OpTester::Item> items;
  for (int i = 0; i < 25; ++i) items.push_back({fmt::format("m{:02}", i), ""});
  redis.PutCollection("s", cluster::Type::kSet, items);
  std::string cursor = "0";
  std::string all;
  int calls = 0;
  do {
    const std::string reply = redis.Run(ParseSScan, fmt::format("SSCAN s {} COUNT 7", cursor));
    const size_t begin = reply.find("\r\n", 4) + 2;
    const size_t end = reply.find("\r\n", begin);
    cursor = reply.substr(begin, end - begin);
    all += reply.substr(end);
    ++calls;
  } while (cursor != "0" && calls < 100);
  EXPECT_EQ(calls, 4);
  for (const auto& item : items) EXPECT_TRUE(all.contains(item.name)) << item.name;
}

TEST_F(Collections, ScanRepliesOnlyWhatMatches) {
  EXPECT_EQ(redis.Run(ParseHScan, "HSCAN h 0 MATCH [b-z]"),
            "*2\r\n$1\r\n0\r\n*2\r\n$1\r\nb\r\n$1\r\n2\r\n");
  EXPECT_EQ(redis.Run(ParseSScan, "SSCAN s 0 MATCH a MATCH c COUNT 5"),
            "*2\r\n$1\r\n0\r\n*1\r\n$1\r\nc\r\n");
}

TEST_F(Collections, ScanRefusesOtherOptions) {
  EXPECT_EQ(redis.Run(ParseHScan, "HSCAN h 0 MATCH"), kSyntax);
  EXPECT_EQ(redis.Run(ParseHScan, "HSCAN h 0 COUNT 0"), kSyntax);
  EXPECT_EQ(redis.Run(ParseHScan, "HSCAN h 0 TYPE hash"), kSyntax);
  EXPECT_EQ(redis.Run(ParseHScan, "HSCAN h 0 COUNT x"),
            "-ERR value is not an integer or out of range\r\n");
}

TEST_F(Collections, ScanLooksAtTheKeyBetweenCursorAndOptions) {
  EXPECT_EQ(redis.Run(ParseHScan, "HSCAN s x WHAT"), kNoCursor);
  EXPECT_EQ(redis.Run(ParseHScan, "HSCAN s 0 WHAT"), kOtherType);
  EXPECT_EQ(redis.Run(ParseHScan, "HSCAN absent 0 WHAT"), "*2\r\n$1\r\n0\r\n*0\r\n");
}

TEST(ParseCursor, TakesWhatStrtoulTakes) {
  EXPECT_EQ(ParseCursor("42"), 42U);
  EXPECT_EQ(ParseCursor("+42"), 42U);
  EXPECT_EQ(ParseCursor(""), 0U);
  EXPECT_EQ(ParseCursor("-1"), UINT64_MAX);
  EXPECT_EQ(ParseCursor("18446744073709551615"), UINT64_MAX);
  EXPECT_EQ(ParseCursor(std::string_view("7\0x", 3)), 7U);
}

TEST(ParseCursor, RefusesEverythingElse) {
  for (const std::string_view text : {"x", "1x", " 1", "18446744073709551616", "1.0"}) {
    EXPECT_EQ(ParseCursor(text), std::nullopt) << text;
  }
}

TEST(Cursor, OfFifteenDigitsEndsInZeroUnlessTheScanWouldStandStill) {
  EXPECT_EQ(CursorFor(0, 99'999'999'999'999), 99'999'999'999'999U);
  EXPECT_EQ(CursorFor(0, 123'456'789'012'345), 123'456'789'012'340U);
  EXPECT_EQ(CursorFor(123'456'789'012'340, 123'456'789'012'345), 123'456'789'012'345U);
}

TEST(Cursor, MayComeAsLuaWritesIt) {
  EXPECT_EQ(ParseCursor("1.2345678901234e+14"), 123'456'789'012'340U);
  EXPECT_EQ(ParseCursor("2e+14"), 200'000'000'000'000U);
  for (const char* text : {"e+14", "12e+14", "-1e+14", "1.xe+14", "1.23456789012345e+14", "1e+15"})
    EXPECT_EQ(ParseCursor(text), std::nullopt) << text;
}

}  // namespace
}  // namespace cartwheel::server::collections_test
