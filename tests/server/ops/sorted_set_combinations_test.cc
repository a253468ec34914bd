#include "server/ops/sorted_set_combinations.h"

#include <gtest/gtest.h>

#include "tests/server/sorted_set_text.h"

namespace cartwheel::server::sorted_set_combinations_test {
namespace {

constexpr std::string_view kSyntax = "-ERR syntax error\r\n";
constexpr std::string_view kOtherType =
    "-WRONGTYPE Operation against a key holding the wrong kind of value\r\n";
// A destination, then the number of sources.
constexpr KeyRange kStore{.first = 1, .last = 1, .count_at = 2};

// x: a 1, b 2, c 3. y: b 10, c 20, d 30.
OpTester Filled() {
  OpTester redis;
  redis.Run(ParseZAdd, "ZADD x 1 a 2 b 3 c");
  redis.Run(ParseZAdd, "ZADD y 10 b 20 c 30 d");
  return redis;
}

// What the command stores in "to".
std::string Stored(OpTester& redis, OperationParser parser, std::string_view line) {
  const std::string reply = redis.Run(parser, line, kStore);
  EXPECT_TRUE(reply.starts_with(':')) << reply;
  return MembersOf(redis, "to");
}

TEST(ZUnion, RepliesAllMembersInOrder) {
  OpTester redis = Filled();
  EXPECT_EQ(InOneLine(redis.Run(ParseZUnion, "ZUNION 2 y x", kCountedKeys)),
            "*4 $1 a $1 b $1 c $1 d");
  EXPECT_EQ(InOneLine(redis.Run(ParseZUnion, "ZUNION 1 absent", kCountedKeys)), "*0");
}

TEST(ZUnion, WithScoresRepliesPairsInResp3) {
  OpTester redis = Filled();
  EXPECT_EQ(InOneLine(redis.Run(ParseZInter, "ZINTER 2 x y WITHSCORES", kCountedKeys)),
            "*4 $1 b $2 12 $1 c $2 23");
  redis.protocol = resp::Protocol::kResp3;
  EXPECT_EQ(InOneLine(redis.Run(ParseZInter, "ZINTER 2 x y WITHSCORES", kCountedKeys)),
            "*2 *2 $1 b ,12 *2 $1 c ,23");
}

TEST(ZUnionStore, AddsScores) {
  OpTester redis = Filled();
  EXPECT_EQ(redis.Run(ParseZUnionStore, "ZUNIONSTORE to 2 x y", kStore), ":4\r\n");
  EXPECT_EQ(MembersOf(redis, "to"), "a 1 b 12 c 23 d 30");
}

TEST(ZUnionStore, WeighsScoresBeforeItCombinesThem) {
  OpTester redis = Filled();
  EXPECT_EQ(Stored(redis, ParseZUnionStore, "ZUNIONSTORE to 2 x y WEIGHTS 10 -0.5"),
            "d -15 a 10 b 15 c 20");
  EXPECT_EQ(Stored(redis, ParseZUnionStore, "ZUNIONSTORE to 2 x y AGGREGATE max WEIGHTS 6 1"),
            "a 6 b 12 c 20 d 30");
}

TEST(ZUnionStore, AggregatesByMinimumAndMaximum) {
  OpTester redis = Filled();
  EXPECT_EQ(Stored(redis, ParseZUnionStore, "ZUNIONSTORE to 2 x y AGGREGATE MIN"),
            "a 1 b 2 c 3 d 30");
  EXPECT_EQ(Stored(redis, ParseZInterStore, "ZINTERSTORE to 2 x y AGGREGATE MAX"), "b 10 c 20");
  EXPECT_EQ(Stored(redis, ParseZInterStore, "ZINTERSTORE to 2 x y AGGREGATE COUNT WEIGHTS 2 3"),
            "b 5 c 5");
}

TEST(ZUnionStore, TakesSetsWhoseMembersHaveTheScore1) {
  OpTester redis = Filled();
  redis.Run(ParseSAdd, "SADD s a z");
  EXPECT_EQ(Stored(redis, ParseZUnionStore, "ZUNIONSTORE to 2 s x WEIGHTS 5 1"), "b 2 c 3 z 5 a 6");
  EXPECT_EQ(Stored(redis, ParseZInterStore, "ZINTERSTORE to 2 x s"), "a 2");
  EXPECT_EQ(Stored(redis, ParseZDiffStore, "ZDIFFSTORE to 2 s x"), "z 1");
}

TEST(ZUnionStore, TakesInfinityMinusInfinityFor0) {
  OpTester redis;
  redis.Run(ParseZAdd, "ZADD x inf a");
  redis.Run(ParseZAdd, "ZADD y -inf a");
  EXPECT_EQ(Stored(redis, ParseZUnionStore, "ZUNIONSTORE to 2 x y"), "a 0");
  EXPECT_EQ(Stored(redis, ParseZInterStore, "ZINTERSTORE to 2 x y"), "a 0");
}

TEST(ZUnionStore, Takes0TimesInfinityFor0) {
  OpTester redis;
  redis.Run(ParseZAdd, "ZADD x inf a");
  redis.Run(ParseZAdd, "ZADD y 5 a 6 b");
  EXPECT_EQ(Stored(redis, ParseZUnionStore, "ZUNIONSTORE to 1 x WEIGHTS 0"), "a 0");
  EXPECT_EQ(Stored(redis, ParseZUnionStore, "ZUNIONSTORE to 2 x y WEIGHTS 0 1"), "a 5 b 6");
}

TEST(ZUnionStore, TakesItsDestinationAsASource) {
  OpTester redis = Filled();
  EXPECT_EQ(redis.Run(ParseZUnionStore, "ZUNIONSTORE x 2 x x", kStore), ":3\r\n");
  EXPECT_EQ(MembersOf(redis, "x"), "a 2 b 4 c 6");
}

TEST(ZInterStore, DeletesADestinationOfAnyTypeIfNothingIsLeft) {
  OpTester redis = Filled();
  redis.Put("to", "text");
  EXPECT_EQ(redis.Run(ParseZInterStore, "ZINTERSTORE to 2 x absent", kStore), ":0\r\n");
  EXPECT_EQ(redis.TypeOf("to"), std::nullopt);
}

TEST(ZDiffStore, KeepsTheScoresOfTheFirstKey) {
  OpTester redis = Filled();
  EXPECT_EQ(Stored(redis, ParseZDiffStore, "ZDIFFSTORE to 2 y x"), "d 30");
  EXPECT_EQ(Stored(redis, ParseZDiffStore, "ZDIFFSTORE to 2 x x"), "");
  EXPECT_EQ(InOneLine(redis.Run(ParseZDiff, "ZDIFF 2 x y WITHSCORES", kCountedKeys)),
            "*2 $1 a $1 1");
}

TEST(ZInterCard, CountsUpToItsLimit) {
  OpTester redis = Filled();
  EXPECT_EQ(redis.Run(ParseZInterCard, "ZINTERCARD 2 x y", kCountedKeys), ":2\r\n");
  EXPECT_EQ(redis.Run(ParseZInterCard, "ZINTERCARD 2 x y LIMIT 1", kCountedKeys), ":1\r\n");
  EXPECT_EQ(redis.Run(ParseZInterCard, "ZINTERCARD 2 x y LIMIT 0", kCountedKeys), ":2\r\n");
  EXPECT_EQ(redis.Run(ParseZInterCard, "ZINTERCARD 2 x y LIMIT -1", kCountedKeys),
            "-ERR LIMIT can't be negative\r\n");
}

TEST(SortedSetCombinations, WantANumberOfKeysThatFits) {
  OpTester redis;
  EXPECT_EQ(redis.Run(ParseZUnion, "ZUNION a x", kCountedKeys),
            "-ERR value is not an integer or out of range\r\n");
  EXPECT_EQ(redis.Run(ParseZUnion, "ZUNION 0 x", kCountedKeys),
            "-ERR at least 1 input key is needed for 'zunion' command\r\n");
  EXPECT_EQ(redis.Run(ParseZDiffStore, "ZDIFFSTORE to 0 x", kStore),
            "-ERR at least 1 input key is needed for 'zdiffstore' command\r\n");
  EXPECT_EQ(redis.Run(ParseZInterCard, "ZINTERCARD 2 x", kCountedKeys), kSyntax);
}

TEST(SortedSetCombinations, RefuseOptionsThatTheyDoNotHave) {
  OpTester redis;
  EXPECT_EQ(redis.Run(ParseZUnion, "ZUNION 1 x WEIGHTS a", kCountedKeys),
            "-ERR weight value is not a float\r\n");
  EXPECT_EQ(redis.Run(ParseZUnion, "ZUNION 2 x y WEIGHTS 1", kCountedKeys), kSyntax);
  EXPECT_EQ(redis.Run(ParseZUnion, "ZUNION 1 x AGGREGATE avg", kCountedKeys), kSyntax);
  EXPECT_EQ(redis.Run(ParseZDiff, "ZDIFF 1 x WEIGHTS 1", kCountedKeys), kSyntax);
  EXPECT_EQ(redis.Run(ParseZUnionStore, "ZUNIONSTORE to 1 x WITHSCORES", kStore), kSyntax);
}

TEST(SortedSetCombinations, LookAtTypesBeforeOptions) {
  OpTester redis = Filled();
  redis.Put("s", "text");
  EXPECT_EQ(redis.Run(ParseZUnion, "ZUNION 2 x s FOO", kCountedKeys), kOtherType);
  EXPECT_EQ(redis.Run(ParseZInterCard, "ZINTERCARD 1 s LIMIT -1", kCountedKeys), kOtherType);
  EXPECT_EQ(redis.Run(ParseZUnionStore, "ZUNIONSTORE x 2 y s", kStore), kOtherType);
  EXPECT_EQ(MembersOf(redis, "x"), "a 1 b 2 c 3");
}

}  // namespace
}  // namespace cartwheel::server::sorted_set_combinations_test
