#include "tests/sim/exact_history.h"

#include <gtest/gtest.h>

namespace cartwheel::sim::exact_history_test {
namespace {

using enum ExactCall::Kind;

struct Step {
  ExactCall::Kind kind;
  const char* value;
  const char* reply;
  bool overlaps = false;  // with the step before it
  bool is_sloppy = false;
};

// Returns the number of the broken rule, or "". Each step has 100 ms.
std::string Verdict(const std::string& key, const std::vector<Step>& steps) {
  std::vector<ExactCall> calls;
  int64_t now_us = 0;
  for (const Step& step : steps) {
    now_us += step.overlaps ? 0 : 100'000;
    ExactCall call{
        .kind = step.kind, .value = step.value, .invoked = now_us, .is_sloppy = step.is_sloppy};
    call.Answer(step.reply, now_us + 1000);
    for (ExactCall& earlier : calls) {
      if (call.kind != kRead && call.outcome == ExactCall::Outcome::kAcknowledged)
        earlier.next_write_us = std::min(earlier.next_write_us, call.returned);
    }
    calls.push_back(call);
  }
  const auto violation = CheckExact(key, calls);
  return violation ? violation->rule.substr(0, 2) : "";
}

TEST(ExactHistory, NoNumberIsGivenTwice) {
  EXPECT_EQ(Verdict("n", {{kChange, "", "2"}, {kChange, "", "1", true}, {kRead, "", "2"}}), "");
  EXPECT_EQ(Verdict("n", {{kChange, "", "1"}, {kChange, "", "1", true}, {kRead, "", "2"}}), "E1");
  EXPECT_EQ(Verdict("h", {{kSet, "7", "1"}, {kChange, "", "8"}, {kRead, "", "8"}}), "");
}

TEST(ExactHistory, AnAcknowledgedWriteLasts) {
  EXPECT_EQ(Verdict("t", {{kSet, "a", "OK"}, {kChange, "b", "2"}, {kRead, "", "ab"}}), "");
  EXPECT_EQ(Verdict("t", {{kSet, "a", "OK"}, {kChange, "b", "2"}, {kRead, "", "a"}}), "E2");
  EXPECT_EQ(Verdict("t", {{kSet, "a", "OK"}, {kDelete, "", "1"}, {kRead, "", "a"}}), "E2");
  EXPECT_EQ(
      Verdict("l", {{kSet, "a", "1"}, {kSet, "b", "2"}, {kChange, "", "a"}, {kRead, "", "b,"}}),
      "");
}

TEST(ExactHistory, ASloppyWriteHappensOnceAndLater) {
  const Step sloppy{kChange, "", "1", false, true};
  EXPECT_EQ(Verdict("c", {sloppy, {kChange, "", "1"}, {kRead, "", "1"}, {kRead, "", "2"}}), "");
  EXPECT_EQ(Verdict("c", {sloppy, {kChange, "", "1"}, {kRead, "", "1"}}), "E2");
  EXPECT_EQ(Verdict("c", {sloppy, {kRead, "", "1"}, {kRead, "", ""}, {kRead, "", "1"}}), "E1");
}

TEST(ExactHistory, AKeyExpiresByItsLastExpiry) {
  const Step set{kSet, "a", "OK"};
  const Step there{kRead, "", "a"};
  const Step gone{kRead, "", ""};
  const Step expire{kExpire, "150", "1"};
  EXPECT_EQ(Verdict("t", {set, expire, there, gone}), "");
  EXPECT_EQ(Verdict("t", {set, expire, gone, gone}), "E5");
  EXPECT_EQ(Verdict("t", {set, expire, there, there}), "E5");
  EXPECT_EQ(Verdict("t", {set, expire, {kExpire, "9000", "1"}, there, gone}), "E5");
}

TEST(ExactHistory, AWriteThatHasFailedComesBeforeTheNextOrNever) {
  const Step uncertain{kSet, "a", "-UNCERTAIN"};
  EXPECT_EQ(Verdict("t", {uncertain, {kRead, "", ""}, {kRead, "", "a"}}), "");
  EXPECT_EQ(Verdict("t", {uncertain, {kDelete, "", "0"}, {kRead, "", ""}}), "");
  EXPECT_EQ(Verdict("t", {uncertain, {kDelete, "", "0"}, {kRead, "", ""}, {kRead, "", "a"}}), "E6");
  EXPECT_EQ(Verdict("t", {{kSet, "a", "-NOREPLICAS"}, {kRead, "", "a"}}), "E6");
}

}  // namespace
}  // namespace cartwheel::sim::exact_history_test
