#include "cluster/decision/logged_write_tracker.h"

#include <string>

#include <gtest/gtest.h>

#include "cluster/team/entry.h"

namespace cartwheel::cluster::logged_write_tracker_test {
namespace {

constexpr NodeId kFollower{2};

// The write with the id i is in the entry i. The odd ones have a quorum.
class Carried : public testing::Test {
 protected:
  Carried() {
    carried_.PeerUp(kFollower);
    for (uint64_t i = 1; i <= 4; ++i) {
      carried_.Add(i, RequestId{i}, /*has_quorum=*/i % 2 == 1, /*now_us=*/10);
      EntryWriter entry;
      entry.Add({0, std::to_string(i)}, {}, {}, LoggedWrite::Form::kCopy, "copy");
      log_.entries.push_back(entry.Take());
    }
  }

  std::string News() {
    std::string text;
    for (const LogNews::Outcome& outcome : std::exchange(news_.outcomes, {})) {
      const std::array names = {" released ", " taken back ", " not stored "};
      text += std::to_string(static_cast<uint64_t>(outcome.write));
      text += outcome.is_everywhere ? " everywhere " : names.at(static_cast<size_t>(outcome.kind));
    }
    for (const auto& [write, follower, is_applied] : std::exchange(news_.receipts, {}))
      text +=
          std::to_string(static_cast<uint64_t>(write)) + (is_applied ? " applied " : " skipped ");
    return text + std::exchange(missed_, "");
  }

  LogNews news_;
  LogEntries log_;
  LoggedWriteTracker carried_{news_, 1};
  std::string missed_;
  const LoggedWriteTracker::OnMissed on_missed_ = [this](NodeId, std::string_view names) {
    std::vector<LoggedWrite> writes;
    ASSERT_TRUE(ParseEntry(names, writes));
    missed_ += std::string(writes.at(0).ref.key) + " missed ";
  };
};

TEST_F(Carried, AFollowerThatHasJoinedLateLacksTheEarlierWrites) {
  carried_.On(kFollower, {.stored = 3, .applied = 3, .skipped = 2});
  carried_.Release(3, log_);
  carried_.Report(0, on_missed_);
  carried_.Report(0, on_missed_);
  EXPECT_EQ(News(), "1 released 2 released 3 everywhere 1 skipped 3 applied 2 missed ");
}

TEST_F(Carried, AFollowerThatIsLostMissesWhatItHasNotAcknowledged) {
  carried_.On(kFollower, {.stored = 2, .applied = 2});
  carried_.PeerDown(kFollower);
  carried_.Report(0, on_missed_);
  EXPECT_EQ(News(), "") << "an entry that is not released may be taken back";
  carried_.Release(4, log_);
  carried_.Report(0, on_missed_);
  EXPECT_EQ(News(), "1 everywhere 2 everywhere 3 released 4 released 4 missed ");
  EXPECT_FALSE(carried_.has_entries());
}

TEST_F(Carried, AFollowerThatNeverAnswersMissesEntriesAfterTheDeadline) {
  carried_.Release(2, log_);
  carried_.Report(10, on_missed_);
  EXPECT_EQ(News(), "1 released 2 released ");
  carried_.Report(11, on_missed_);
  EXPECT_EQ(News(), "1 skipped 2 missed ");
}

TEST_F(Carried, TheEndOfTheTermSettlesEveryWrite) {
  carried_.On(kFollower, {.stored = 1, .applied = 1});
  carried_.Release(1, log_);
  carried_.End(/*by_majority=*/2, /*leases_end_us=*/500, /*stored=*/3, on_missed_);
  EXPECT_EQ(News(), "1 everywhere 3 taken back 4 not stored 1 applied ");
  EXPECT_EQ(carried_.OnTime(499), 500);
  EXPECT_TRUE(carried_.HasWriteBefore(RequestId{3}));
  carried_.OnTime(500);
  EXPECT_EQ(News(), "2 released ");
}

}  // namespace
}  // namespace cartwheel::cluster::logged_write_tracker_test
