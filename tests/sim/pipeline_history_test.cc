#include "tests/sim/pipeline_history.h"

#include <gtest/gtest.h>

namespace cartwheel::sim::pipeline_history_test {
namespace {

// The writes 1 to 4 are of a, of b, of both, and a refused one of a. All are answered at time 100.
class PipelineChecker : public testing::Test {
 protected:
  PipelineChecker() {
    history_.writes.push_back({{"a"}, Outcome::kOk, 100});
    history_.writes.push_back({{"b"}, Outcome::kOk, 100});
    history_.writes.push_back({{"a", "b"}, Outcome::kOk, 100});
    history_.writes.push_back({{"a"}, Outcome::kFailed, 100});
  }

  std::string RuleOf(std::vector<PipelineHistory::Read> reads) {
    history_.reads = std::move(reads);
    return history_.CheckReads().value_or(Violation()).rule.substr(0, 2);
  }
  std::string RuleOfLog(const std::vector<size_t>& log) {
    return history_.CheckLog("a", log).value_or(Violation()).rule.substr(0, 2);
  }

  PipelineHistory history_;
};

TEST_F(PipelineChecker, AcceptsEachBeginningOfThePipeline) {
  EXPECT_EQ(RuleOf({{1, 10, 20, {}, {{"a", 1}, {"b", 0}}}, {1, 10, 20, {}, {{"b", 3}}}}), "");
  EXPECT_EQ(RuleOfLog({1, 3}), "");
}

TEST_F(PipelineChecker, FindsAWriteThatPassesAnEarlierOne) {
  EXPECT_EQ(RuleOf({{1, 10, 20, {}, {{"b", 2}}}, {1, 10, 20, {}, {{"a", 0}}}}), "E9");
  EXPECT_EQ(RuleOf({{1, 10, 20, {}, {{"b", 2}}}, {2, 30, 40, {}, {{"a", 0}}}}), "E9");
  EXPECT_EQ(RuleOf({{1, 10, 20, {}, {{"b", 2}}}, {2, 15, 40, {}, {{"a", 0}}}}), "");
}

TEST_F(PipelineChecker, FindsAReadThatLeavesItsPlaceAmongTheOwnWrites) {
  EXPECT_EQ(RuleOf({{0, 10, 20, 1, {{"a", 0}}}}), "E9");
  EXPECT_EQ(RuleOf({{0, 10, 20, 1, {{"a", 3}}}}), "E9");
}

TEST_F(PipelineChecker, FindsHalfABlock) {
  EXPECT_EQ(RuleOf({{1, 10, 20, {}, {{"a", 3}, {"b", 2}}}}), "E7");
}

TEST_F(PipelineChecker, FindsWritesThatAreRepeatedLostOrRefused) {
  EXPECT_EQ(RuleOfLog({1, 3, 3}), "E9");
  EXPECT_EQ(RuleOfLog({3, 1}), "E9");
  EXPECT_EQ(RuleOfLog({1}), "E2");
  EXPECT_EQ(RuleOfLog({1, 3, 4}), "E6");
}

}  // namespace
}  // namespace cartwheel::sim::pipeline_history_test
