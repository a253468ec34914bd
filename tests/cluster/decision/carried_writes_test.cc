#include "cluster/decision/carried_writes.h"

#include <string>

#include <gtest/gtest.h>

namespace cartwheel::cluster::carried_writes_test {
namespace {

constexpr NodeId kFollower{2};

// The write with the id i is in the entry i.
class Carried : public testing::Test {
 protected:
  Carried() {
    carried_.PeerUp(kFollower);
    for (uint64_t i = 1; i <= 4; ++i) carried_.Add(i, RequestId{i}, 0);
  }

  std::string News() {
    std::string text;
    for (const auto& [write, kind] : std::exchange(news_.outcomes, {})) {
      const std::array names = {" chosen ", " taken back ", " not stored "};
      text += std::to_string(static_cast<uint64_t>(write)) + names.at(static_cast<size_t>(kind));
    }
    for (const auto& [write, follower, is_applied] : std::exchange(news_.receipts, {}))
      text +=
          std::to_string(static_cast<uint64_t>(write)) + (is_applied ? " applied " : " skipped ");
    return text;
  }

  LogNews news_;
  CarriedWrites carried_{news_};
};

TEST_F(Carried, AFollowerThatHasJoinedLateLacksTheEarlierWrites) {
  carried_.Choose(2);
  carried_.On(kFollower, {.stored = 2, .applied = 2, .skipped = 1}, 0);
  carried_.TellReceipts(0, 0);
  carried_.TellReceipts(0, 0);
  EXPECT_EQ(News(), "1 chosen 2 chosen 1 skipped 2 applied ");
}

TEST_F(Carried, TheAnswerOfALaterEpochCountsOnceThisNodeKnowsIt) {
  carried_.Choose(1);
  carried_.On(kFollower, {.stored = 1, .applied = 1}, /*epoch=*/7);
  carried_.TellReceipts(6, 0);
  EXPECT_EQ(News(), "1 chosen ");
  carried_.TellReceipts(7, 0);
  EXPECT_EQ(News(), "1 applied ");
}

TEST_F(Carried, TheEndOfTheTermSettlesEveryWrite) {
  carried_.Choose(2);
  carried_.On(kFollower, {.stored = 1, .applied = 1}, 0);
  carried_.End(/*stored=*/3, 0);
  EXPECT_EQ(News(), "1 chosen 2 chosen 3 taken back 4 not stored 1 applied 2 skipped ");
}

}  // namespace
}  // namespace cartwheel::cluster::carried_writes_test
