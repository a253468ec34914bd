#include "server/peers/question.h"

#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cartwheel::server::question_test {
namespace {

constexpr cluster::NodeId kOne{1};
constexpr cluster::NodeId kTwo{2};

Question<std::string> OfBoth() {
  Question<std::string> question(100);
  for (const cluster::NodeId node : {kOne, kTwo}) question.Await(node);
  return question;
}

TEST(Question, TakesOneAnswerOfEachNodeThatIsAsked) {
  Question<std::string> question = OfBoth();
  EXPECT_TRUE(question.Take(kOne, "first"));
  EXPECT_FALSE(question.Take(kOne, "again"));
  EXPECT_FALSE(question.Take(cluster::NodeId{3}, "stranger"));
  EXPECT_FALSE(question.IsOver(0));
  EXPECT_TRUE(question.Take(kTwo, "second"));
  EXPECT_TRUE(question.IsOver(0));
  EXPECT_THAT(question.TakeAnswers(),
              testing::ElementsAre(testing::Pair(kOne, "first"), testing::Pair(kTwo, "second")));
}

TEST(Question, NamesTheSilentNodesAtItsDeadline) {
  Question<std::string> question = OfBoth();
  question.Take(kOne);
  EXPECT_FALSE(question.IsOver(99));
  EXPECT_TRUE(question.IsOver(100));
  EXPECT_THAT(question.awaited(), testing::ElementsAre(kTwo));
}

TEST(Question, DoesNotWaitForANodeThatIsGivenUp) {
  Question<std::string> question = OfBoth();
  question.Take(kOne);
  question.GiveUp([](cluster::NodeId node) { return node == kTwo; });
  EXPECT_TRUE(question.IsOver(0));
  EXPECT_FALSE(question.Take(kTwo, "late"));
}

}  // namespace
}  // namespace cartwheel::server::question_test
