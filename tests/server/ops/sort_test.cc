// Replies were taken from redis-server 7.0.15.
#include "server/ops/sort.h"

#include <string>
#include <vector>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "tests/server/op_tester.h"

namespace cartwheel::server::sort_test {
namespace {

using cluster::Type;

constexpr KeyRange kToStore{.first = 1, .last = -1, .step = 2};  // SORT key STORE key

class Sort : public ::testing::Test {
 protected:
  Sort() {
    PutList("l", {"10", "9", "2"});
    redis.PutCollection("s", Type::kSet, {{"b", ""}, {"a", ""}, {"3", ""}});
    redis.PutCollection("z", Type::kSortedSet, {{"b", "", 1}, {"a", "", 2}, {"3", "", 3}});
    for (const auto& [key, value] :
         {std::pair("w_10", "1"), std::pair("w_9", "3"), std::pair("w_2", "2")}) {
      redis.Put(key, value);
    }
    redis.PutCollection("h_10", Type::kHash, {{"f", "ten"}});
    redis.PutCollection("h_9", Type::kHash, {{"f", "nine"}});
    redis.Put("string", "1");
  }

  void PutList(std::string_view key, const std::vector<std::string>& values) {
    std::vector<OpTester::Item> items;
    for (const std::string& value : values) items.push_back({"", value});
    redis.PutCollection(key, Type::kList, items);
  }
  std::string Run(std::string_view line) { return redis.Run(ParseSort, line); }
  std::string Stored(std::string_view line) { return redis.Run(ParseSort, line, kToStore); }
  std::vector<std::string> List(std::string_view key) const {
    std::vector<std::string> values;
    for (const auto& item : redis.Items(key)) values.push_back(item.value);
    return values;
  }

  OpTester redis;
};

std::string Rows(const std::vector<std::string>& rows) {
  std::string reply = fmt::format("*{}\r\n", rows.size());
  for (const std::string& row : rows) {
    reply += row == "nil" ? "$-1\r\n" : fmt::format("${}\r\n{}\r\n", row.size(), row);
  }
  return reply;
}

TEST_F(Sort, OrdersNumbersAndWithAlphaBytes) {
  EXPECT_EQ(Run("SORT l"), Rows({"2", "9", "10"}));
  EXPECT_EQ(Run("SORT l DESC"), Rows({"10", "9", "2"}));
  EXPECT_EQ(Run("SORT l ALPHA"), Rows({"10", "2", "9"}));
  EXPECT_EQ(Run("SORT s ALPHA"), Rows({"3", "a", "b"}));
}

TEST_F(Sort, WantsNumbersWithoutAlpha) {
  constexpr std::string_view kNoNumbers =
      "-ERR One or more scores can't be converted into double\r\n";
  EXPECT_EQ(Run("SORT s"), kNoNumbers);
  PutList("huge", {"1e400"});
  EXPECT_EQ(Run("SORT huge"), kNoNumbers);
  PutList("nan", {"nan"});
  EXPECT_EQ(Run("SORT nan"), kNoNumbers);
}

TEST_F(Sort, ReadsNumbersAsC) {
  const std::string zero_inside("3\0x", 3);
  PutList("odd", {"0x10", " 12", zero_inside, ""});
  EXPECT_EQ(Run("SORT odd"), Rows({"", zero_inside, " 12", "0x10"}));
}

TEST_F(Sort, LimitsWhatItShows) {
  EXPECT_EQ(Run("SORT l LIMIT 1 1"), Rows({"9"}));
  EXPECT_EQ(Run("SORT l LIMIT 1 -1"), Rows({"9", "10"}));
  EXPECT_EQ(Run("SORT l LIMIT -5 2"), Rows({"2", "9"}));
  EXPECT_EQ(Run("SORT l LIMIT 7 2"), Rows({}));
}

TEST_F(Sort, OrdersByWhatOtherKeysHold) {
  EXPECT_EQ(Run("SORT l BY w_*"), Rows({"10", "2", "9"}));
  EXPECT_EQ(Run("SORT l BY h_*->f ALPHA"), Rows({"2", "9", "10"}));
  EXPECT_EQ(Run("SORT l BY absent_* DESC"), Rows({"9", "2", "10"}));
}

TEST_F(Sort, KeepsTheOrderWhenByNamesNoKey) {
  EXPECT_EQ(Run("SORT l BY nosort"), Rows({"10", "9", "2"}));
  EXPECT_EQ(Run("SORT l BY nosort DESC"), Rows({"2", "9", "10"}));
  EXPECT_EQ(Run("SORT z BY nosort"), Rows({"b", "a", "3"}));
  EXPECT_EQ(Run("SORT z BY nosort DESC"), Rows({"3", "a", "b"}));
  EXPECT_EQ(Run("SORT z BY nosort LIMIT 1 2"), Rows({"a", "3"}));
}

TEST_F(Sort, ShowsWhatOtherKeysHold) {
  EXPECT_EQ(Run("SORT l BY w_* GET # GET h_*->f"), Rows({"10", "ten", "2", "nil", "9", "nine"}));
  EXPECT_EQ(Run("SORT l GET nostar"), Rows({"nil", "nil", "nil"}));
  EXPECT_EQ(Run("SORT l GET h_*"), Rows({"nil", "nil", "nil"})) << "a hash is no string";
}

TEST_F(Sort, StoresAList) {
  EXPECT_EQ(Stored("SORT l STORE d"), ":3\r\n");
  EXPECT_EQ(List("d"), (std::vector<std::string>{"2", "9", "10"}));
  EXPECT_EQ(Stored("SORT absent STORE d"), ":0\r\n");
  EXPECT_EQ(redis.TypeOf("d"), std::nullopt);
}

TEST_F(Sort, StoresMissingValuesAsEmptyOnes) {
  constexpr KeyRange kBehindGet{.first = 1, .last = -1, .step = 6};
  EXPECT_EQ(redis.Run(ParseSort, "SORT l GET w_* GET absent_* STORE d", kBehindGet), ":6\r\n");
  EXPECT_EQ(List("d"), (std::vector<std::string>{"2", "", "3", "", "1", ""}));
}

TEST_F(Sort, RefusesOtherTypesAndOptionsThatAreNone) {
  constexpr std::string_view kOtherType =
      "-WRONGTYPE Operation against a key holding the wrong kind of value\r\n";
  EXPECT_EQ(Run("SORT string"), kOtherType);
  EXPECT_EQ(Run("SORT h_9"), kOtherType);
  for (const std::string_view line : {"SORT l LIMIT 1", "SORT l BY", "SORT l GET", "SORT l what"}) {
    EXPECT_EQ(Run(line), "-ERR syntax error\r\n") << line;
  }
  EXPECT_EQ(Run("SORT l LIMIT a b"), "-ERR value is not an integer or out of range\r\n");
  EXPECT_EQ(redis.Run(ParseSortRo, "SORT_RO l STORE d"), "-ERR syntax error\r\n");
  EXPECT_EQ(redis.Run(ParseSortRo, "SORT_RO l"), Rows({"2", "9", "10"}));
}

}  // namespace
}  // namespace cartwheel::server::sort_test
