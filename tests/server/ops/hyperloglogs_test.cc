#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/ops/estimate_cache.h"
#include "tests/server/cluster_tester.h"
#include "tests/server/op_tester.h"

namespace cartwheel::server::hyperloglogs_test {
namespace {

using testing::StartsWith;

constexpr int64_t kSecond = 1'000'000;

TEST(PfAdd, SaysWhetherTheKeyHasChanged) {
  OpTester redis;
  EXPECT_EQ(redis.Run(ParsePfAdd, "PFADD h"), ":1\r\n");
  EXPECT_EQ(redis.Run(ParsePfAdd, "PFADD h"), ":0\r\n");
  EXPECT_EQ(redis.Run(ParsePfAdd, "PFADD h a \"\""), ":1\r\n");
  EXPECT_EQ(redis.Run(ParsePfAdd, "PFADD h \"\" a"), ":0\r\n");
  EXPECT_EQ(redis.Run(ParsePfCount, "PFCOUNT h"), ":2\r\n");
}

TEST(PfMerge, KeepsTheElementsAndTheExpiryOfItsDestination) {
  OpTester redis;
  redis.Run(ParsePfAdd, "PFADD from a b");
  redis.Run(ParsePfAdd, "PFADD to b c");
  redis.Put("to", redis.Get("to").value_or(""), OpTester::kNowMs + 5);
  EXPECT_EQ(redis.Run(ParsePfMerge, "PFMERGE to from absent", kAllKeys), "+OK\r\n");
  EXPECT_EQ(redis.Run(ParsePfCount, "PFCOUNT to"), ":3\r\n");
  EXPECT_EQ(redis.ExpireAtOf("to"), OpTester::kNowMs + 5);
}

TEST(PfCount, RefusesOtherStringsAndDamagedOnes) {
  OpTester redis;
  redis.Put("text", "HYLL");
  EXPECT_THAT(redis.Run(ParsePfCount, "PFCOUNT text"), StartsWith("-WRONGTYPE Key is not a valid"));
  redis.Put("long", cluster::hyperloglog::Empty() + "hello");
  EXPECT_THAT(redis.Run(ParsePfCount, "PFCOUNT long"), StartsWith("-INVALIDOBJ"));
  EXPECT_THAT(redis.Run(ParsePfMerge, "PFMERGE to long", kAllKeys), StartsWith("-INVALIDOBJ"));
  EXPECT_EQ(redis.Get("to"), std::nullopt);
}

TEST(PfCount, FollowsEachChangeOfItsKeys) {
  ServerTester redis;
  for (int i = 1; i <= 20; ++i) {
    redis.Run("c", "PFADD " + std::string(i % 2 == 0 ? "even " : "odd ") + std::to_string(i));
    for (int time = 0; time < 2; ++time) {
      EXPECT_EQ(redis.Run("c", "PFCOUNT even"), "(integer) " + std::to_string(i / 2));
      EXPECT_EQ(redis.Run("c", "PFCOUNT even odd"), "(integer) " + std::to_string(i));
    }
  }
}

TEST(PfCount, TakesTheEstimateOfTheSameBytesFromTheCache) {
  std::string bytes = cluster::hyperloglog::Empty();
  const std::optional<cluster::Value> values[] = {cluster::Value{.bytes = bytes}};
  EstimateCache estimates;
  estimates.Put(EstimateCache::DigestOf(values), 42);
  std::string text;
  resp::ReplyWriter reply(text, resp::Protocol::kResp2);
  OpOutput out{.changes = {}, .reply = reply};
  Apply(PfCountOp{},
        {.keys = {}, .values = values, .now_ms = 0, .max_string_bytes = 0, .estimates = &estimates},
        out);
  EXPECT_EQ(text, ":42\r\n");
}

// Each side has an owner, and a node that can stand in.
class HyperLogLogAfterACut : public testing::Test {
 protected:
  HyperLogLogAfterACut() {
    const auto nodes = cluster_.NodesFor("h");
    cluster_.Run(0, "PFADD h before");
    for (const size_t few : {nodes[0], nodes[3]}) {
      for (const size_t many : {nodes[1], nodes[2], nodes[4]}) cluster_.Cut(few, many);
    }
    EXPECT_EQ(cluster_.Run(nodes[0], "PFADD h left both"), "(integer) 1");
    EXPECT_EQ(cluster_.Run(nodes[1], "PFADD h right both"), "(integer) 1");
    cluster_.HealAll();
    cluster_.Advance(3 * kSecond);
  }

  ClusterTester cluster_{5};
};

TEST_F(HyperLogLogAfterACut, CountsBothSidesAtEveryNode) {
  for (size_t node = 0; node < 5; ++node) EXPECT_EQ(cluster_.Run(node, "PFCOUNT h"), "(integer) 4");
  EXPECT_EQ(cluster_.Run(0, "PFADD h left right"), "(integer) 0");
  EXPECT_EQ(cluster_.Run(1, "PFADD h after"), "(integer) 1");
  EXPECT_EQ(cluster_.Run(2, "PFCOUNT h"), "(integer) 5");
}

TEST_F(HyperLogLogAfterACut, IsRenamedWhole) {
  EXPECT_EQ(cluster_.Run(0, "RENAME h {h}2"), "OK");
  EXPECT_EQ(cluster_.Run(1, "PFCOUNT {h}2"), "(integer) 4");
}

TEST_F(HyperLogLogAfterACut, ExpiresWhole) {
  EXPECT_EQ(cluster_.Run(0, "EXPIRE h 2"), "(integer) 1");
  EXPECT_EQ(cluster_.Run(1, "PFCOUNT h"), "(integer) 4");
  cluster_.Advance(3 * kSecond);
  EXPECT_EQ(cluster_.Run(2, "EXISTS h"), "(integer) 0");
}

}  // namespace
}  // namespace cartwheel::server::hyperloglogs_test
