#include "cluster/record/hyperloglog.h"

#include <string>

#include <gtest/gtest.h>

namespace cartwheel::cluster::hyperloglog {
namespace {

using std::string_literals::operator""s;

std::string WithNumbers(int count, size_t most_sparse_bytes = kDefaultMostSparseBytes) {
  std::string bytes = Empty();
  for (int i = 0; i < count; ++i) {
    const Mark mark = MarkOf(std::to_string(i));
    const Register found = FindRegister(bytes, mark.index);
    if (found.rank >= mark.rank) continue;
    EXPECT_TRUE(Raise(bytes, found, mark, most_sparse_bytes));
  }
  return bytes;
}

Ranks RanksOf(std::string_view bytes) {
  Ranks ranks{};
  EXPECT_TRUE(JoinInto(bytes, ranks));
  return ranks;
}

TEST(HyperLogLog, HasTheBytesOfRedis) {
  const std::string head = "HYLL\1\0\0\0\0\0\0\0\0\0\0\x80"s;
  std::string bytes = Empty();
  EXPECT_EQ(bytes, head + "\x7f\xff");
  ASSERT_TRUE(
      Raise(bytes, FindRegister(bytes, MarkOf("a").index), MarkOf("a"), kDefaultMostSparseBytes));
  EXPECT_EQ(bytes, head + "q\xa6\x84NW");
  EXPECT_EQ(DescribeRuns(bytes), "Z:12711 v:2,1 Z:3672");
}

TEST(HyperLogLog, SparseAndDenseHaveTheSameRanks) {
  const std::string sparse = WithNumbers(5000, 1 << 20);
  const std::string dense = WithNumbers(5000);
  ASSERT_FALSE(IsDense(sparse));
  ASSERT_TRUE(IsDense(dense));
  EXPECT_EQ(RanksOf(sparse), RanksOf(dense));
  EXPECT_EQ(RanksOf(Encode(RanksOf(dense), 1 << 20)), RanksOf(dense));
  EXPECT_EQ(Encode(RanksOf(sparse), 0), dense);
}

TEST(HyperLogLog, AHighRankMakesItDense) {
  std::string bytes = Empty();
  ASSERT_TRUE(Raise(bytes, FindRegister(bytes, kRegisters - 1),
                    {.index = kRegisters - 1, .rank = 33}, kDefaultMostSparseBytes));
  EXPECT_TRUE(IsDense(bytes));
  EXPECT_EQ(FindRegister(bytes, kRegisters - 1).rank, 33);
}

TEST(HyperLogLog, FindsEveryRegisterAmongRunsOfAnyLength) {
  for (const int count : {0, 5, 100, 1000}) {
    const std::string bytes = WithNumbers(count);
    const Ranks ranks = RanksOf(bytes);
    for (size_t i = 0; i < kRegisters; ++i)
      ASSERT_EQ(FindRegister(bytes, i).rank, ranks[i]) << count << ' ' << i;
  }
}

TEST(HyperLogLog, EstimatesWithinThreePercent) {
  for (const int count : {0, 1, 10, 1000, 100'000})
    EXPECT_NEAR(static_cast<double>(Estimate(RanksOf(WithNumbers(count)))), count, count * 0.03);
}

TEST(HyperLogLog, RanksThatNoElementGivesHaveABoundedEstimate) {
  Ranks ranks{};
  ranks.fill(63);
  EXPECT_EQ(Estimate(ranks), uint64_t{INT64_MAX});
}

TEST(HyperLogLog, RunsMustCoverAllRegistersExactly) {
  const std::string empty = Empty();
  for (const std::string& bytes : {empty + "\x80", empty + "\x7f\xff", empty.substr(0, 17),
                                   empty.substr(0, 16) + "\x7f\xfe"}) {
    Ranks ranks{};
    ASSERT_TRUE(IsOne(bytes));
    EXPECT_FALSE(JoinInto(bytes, ranks));
  }
}

TEST(HyperLogLog, OtherStringsAreNone) {
  const std::string dense = Encode({}, 0);
  EXPECT_TRUE(IsOne(dense));
  for (const std::string& bytes :
       {"HYLL"s, dense + 'x', 'x' + dense.substr(1), "HYLL\2" + dense.substr(5)})
    EXPECT_FALSE(IsOne(bytes));
}

}  // namespace
}  // namespace cartwheel::cluster::hyperloglog
