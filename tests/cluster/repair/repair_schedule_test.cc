#include "cluster/repair/repair_schedule.h"

#include <gtest/gtest.h>

#include "cluster/base/time.h"
#include "storage/memory_engine.h"

namespace cartwheel::cluster::repair_schedule_test {
namespace {

// The second of three owners of everything.
class RepairScheduleTest : public testing::Test {
 protected:
  static constexpr NodeId kSelf{2};
  static constexpr ComparedPair kWithLower{5, NodeId{1}};
  static constexpr ComparedPair kWithHigher{5, NodeId{3}};

  RepairScheduleTest() {
    peers_.LinkUp(kWithLower.second, 0);
    peers_.LinkUp(kWithHigher.second, 0);
    schedule_.RingChanged(PartitionSet().set(), 0);
  }

  const std::vector<Member> members_ = {{.node = NodeId{1}, .zone = ""},
                                        {.node = kSelf, .zone = ""},
                                        {.node = NodeId{3}, .zone = ""}};
  const Ring ring_{members_, RotatedTable(members_, 3)};
  std::unique_ptr<storage::Engine> engine_ = storage::NewMemoryEngine();
  Replica store_ = *Replica::Open(*engine_, {.actor_seed = 1});
  Peers peers_{kSelf, members_, {}};
  ReplicaCompleteness copies_{kSelf};
  Absences absences_{store_, ring_, peers_, copies_, kSelf, {}};
  Horizons horizons_{store_, ring_, peers_, kSelf};
  TombstoneCollector collector_{store_, ring_, peers_, absences_, horizons_, kSelf, {}};
  ComparisonContext context_{store_, ring_, collector_, peers_, kSelf, {}};
  RepairSchedule schedule_{context_};
};

TEST_F(RepairScheduleTest, TheLowerNodeBeginsUnlessTheOtherIsAsked) {
  EXPECT_TRUE(schedule_.MayBegin(kWithHigher));
  EXPECT_FALSE(schedule_.MayBegin(kWithLower));
  schedule_.CompareNow(Partition{5}, 7);
  EXPECT_TRUE(schedule_.MayBegin(kWithLower));
  EXPECT_EQ(schedule_.due_us().at(kWithLower), 7);
  EXPECT_EQ(schedule_.asked_for(), 2U);
}

TEST_F(RepairScheduleTest, APairThatAgreesRestsUnlessAFailedCommitTakesThatBack) {
  schedule_.NoteAgreed(kWithHigher, kSecondUs);
  EXPECT_EQ(schedule_.due_us().at(kWithHigher), kSecondUs + context_.options.every_us);
  schedule_.TakeBackAgreement(kWithHigher, kSecondUs);
  EXPECT_EQ(schedule_.due_us().at(kWithHigher), kSecondUs + context_.options.retry_us);
}

TEST_F(RepairScheduleTest, TombstonesStayUntilTheLastComparisonOfTheirPartitionIsClosed) {
  context_.Open(5);
  context_.Open(5);
  context_.Close(5);
  EXPECT_FALSE(store_.records().MayForgetIn(5));
  context_.Close(5);
  EXPECT_TRUE(store_.records().MayForgetIn(5));
}

}  // namespace
}  // namespace cartwheel::cluster::repair_schedule_test
