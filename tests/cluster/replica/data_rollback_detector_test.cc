#include "cluster/replica/data_rollback_detector.h"

#include <memory>

#include <gtest/gtest.h>

#include "storage/memory_engine.h"

namespace cartwheel::cluster::data_rollback_detector_test {
namespace {

constexpr NodeId kPeer{2};
// In a fixture the name itself is gtest's.
using KnownRun = Run;

class RunsTest : public testing::Test {
 protected:
  DataRollbackDetector Start(uint64_t nonce) {
    return {*engine_, {.boot_id = "boot", .nonce = nonce}, false};
  }
  void Commit(DataRollbackDetector& runs) {
    if (runs.Stage()) runs.Marked();
    ASSERT_TRUE(engine_->Commit().has_value());
    runs.Committed();
  }
  // One that is over.
  KnownRun RunOnce(uint64_t nonce) {
    DataRollbackDetector runs = Start(nonce);
    Commit(runs);
    return runs.own();
  }

  std::unique_ptr<storage::Engine> engine_ = storage::NewMemoryEngine();
};

TEST_F(RunsTest, RunsAreCountedOnceTheyAreStored) {
  EXPECT_EQ(Start(10).own(), (KnownRun{1, 10}));
  EXPECT_EQ(RunOnce(11), (KnownRun{1, 11}));
  EXPECT_EQ(RunOnce(12), (KnownRun{2, 12}));
}

TEST_F(RunsTest, NobodyKnowsALaterRunThanThatWhoseDataTheseAre) {
  const KnownRun first = RunOnce(11);
  const KnownRun second = RunOnce(12);
  const DataRollbackDetector third = Start(13);
  EXPECT_FALSE(third.IsLater({})) << "who does not know this node";
  EXPECT_FALSE(third.IsLater(first)) << "who was away";
  EXPECT_FALSE(third.IsLater(second));
  EXPECT_FALSE(third.IsLater(third.own())) << "on another connection";
}

TEST_F(RunsTest, ARunThatTheDataDoNotKnowShowsThatTheyWentBackInTime) {
  RunOnce(11);
  DataRollbackDetector second = Start(12);  // on a copy that was made behind the first
  EXPECT_TRUE(second.IsLater({5, 77})) << "the original went on";
  EXPECT_TRUE(second.IsLater({2, 77})) << "another copy was started";
  EXPECT_TRUE(second.IsLater({1, 77})) << "the copy is of a copy that was started";
  second.Follow({5, 77});
  EXPECT_EQ(second.own(), (KnownRun{6, 12}));
  EXPECT_FALSE(second.IsLater({5, 77})) << "the next one says the same";
  Commit(second);
  EXPECT_FALSE(Start(13).IsLater({5, 77}));
  EXPECT_FALSE(Start(13).IsLater({6, 12}));
}

TEST_F(RunsTest, TheLatestRunOfAnotherNodeOutlivesARestart) {
  DataRollbackDetector runs = Start(10);
  EXPECT_EQ(runs.Of(kPeer), KnownRun());
  runs.Learn(kPeer, {4, 40});
  Commit(runs);
  EXPECT_EQ(Start(11).Of(kPeer), (KnownRun{4, 40}));
}

TEST_F(RunsTest, ANodeThatDoesNotCountItsRunsYetIsNotToldOfOne) {
  DataRollbackDetector runs = Start(1);
  runs.Learn(kPeer, {0, 77});
  EXPECT_EQ(runs.Of(kPeer), KnownRun());
  runs.Learn(kPeer, {1, 78});
  EXPECT_EQ(runs.Of(kPeer), (KnownRun{1, 78}));
}

TEST_F(RunsTest, WhoComesWithAnEarlierRunIsRememberedBehindTheLatest) {
  DataRollbackDetector runs = Start(10);
  runs.Learn(kPeer, {4, 40});
  runs.Learn(kPeer, {4, 40});
  EXPECT_EQ(runs.Of(kPeer), (KnownRun{4, 40}));
  runs.Learn(kPeer, {2, 41});
  EXPECT_EQ(runs.Of(kPeer), (KnownRun{5, 41}))
      << "as it calls itself once it has heard of the fourth";
  runs.Learn(kPeer, {2, 41});
  EXPECT_EQ(runs.Of(kPeer), (KnownRun{5, 41}));
}

}  // namespace
}  // namespace cartwheel::cluster::data_rollback_detector_test
