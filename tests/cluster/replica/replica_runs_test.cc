// A store over several runs of its process: when it goes on as the same writer, and when writes may
// have been lost in between.
#include <string>

#include <gtest/gtest.h>

#include "storage/memory_engine.h"
#include "tests/doubles/faulty_engine.h"
#include "tests/doubles/kept_replica.h"

namespace cartwheel::cluster::replica_runs_test {
namespace {

constexpr int64_t kNow = 1'700'000'000'000;
constexpr KeyRef kKey{0, "key"};

Partition PartitionOfKey() {
  return PartitionOf(SlotOf(kKey.key));
}

Ownership Owner() {
  Ownership ownership{.alone = false, .owned = {}};
  ownership.owned.set();
  return ownership;
}

class LoneReplicaRunsTest : public testing::Test {
 protected:
  KeptReplica Open(const std::string& boot_id, bool always_durable = false) {
    return Open({.boot_id = boot_id, .birthmark = "born"}, always_durable);
  }
  KeptReplica Open(RunStart start, bool always_durable = false) {
    start.nonce = ++seed_;
    return *KeptReplica::Open(engine_, {.actor_seed = ++seed_,
                                        .start = start,
                                        .always_durable = always_durable,
                                        .ownership = Owner()});
  }
  static Dot Write(KeptReplica& store) {
    store.Write(kKey, Change::Put("value", kNoExpiry), kNow);
    EXPECT_TRUE(store.Commit().has_value());
    return store.effect.dots[0];
  }

  storage::FaultyEngine engine_{storage::NewMemoryEngine()};
  uint64_t seed_ = 100;
};

TEST_F(LoneReplicaRunsTest, AKilledProcessGoesOnAsTheSameActor) {
  auto store = Open("boot");
  store.vnodes().MarkComplete(PartitionOfKey());
  const Dot first = Write(store);
  auto again = Open("boot");
  EXPECT_EQ(Write(again), (Dot{first.actor, 2}));
  EXPECT_TRUE(again.IsComplete(PartitionOfKey()));
}

TEST_F(LoneReplicaRunsTest, AnEmptyStoreOfAMemberMayHaveLostEverything) {
  auto store = Open("boot");
  EXPECT_FALSE(store.IsComplete(PartitionOfKey()));
  Write(store);
  EXPECT_FALSE(Open("boot").IsComplete(PartitionOfKey())) << "and it knows that from then on";
  auto alone = *KeptReplica::Open(engine_, {.actor_seed = 7, .start = {.boot_id = "boot"}});
  EXPECT_TRUE(alone.IsComplete(PartitionOfKey()));
}

TEST_F(LoneReplicaRunsTest, AfterAPowerLossItIsAnotherAndStaysTheSameFromThenOn) {
  auto store = Open("boot");
  const Dot first = Write(store);
  auto after = Open("another boot");
  EXPECT_FALSE(after.IsComplete(PartitionOfKey()));
  const ActorId actor = after.vnodes().ActorOf(PartitionOfKey());
  EXPECT_NE(actor, first.actor);
  ASSERT_TRUE(after.Commit().has_value());  // and writes nothing, and is killed
  auto again = Open("another boot");
  EXPECT_FALSE(again.IsComplete(PartitionOfKey()));
  EXPECT_EQ(Write(again), (Dot{actor, 1}));
}

TEST_F(LoneReplicaRunsTest, ACrashBeforeTheFirstCommitLeavesTheLossToBeFoundAgain) {
  auto store = Open("boot");
  const Dot first = Write(store);
  ActorId second{};
  {
    auto after = Open("another boot");
    second = after.vnodes().ActorOf(PartitionOfKey());
    engine_.FailCommits(storage::Error::Kind::kNoSpace);
    EXPECT_FALSE(after.Commit().has_value());
  }
  auto again = Open("another boot");
  const Dot dot = Write(again);
  EXPECT_NE(dot.actor, first.actor);
  EXPECT_NE(dot.actor, second);
  EXPECT_FALSE(again.IsComplete(PartitionOfKey()));
}

TEST_F(LoneReplicaRunsTest, AnEndInOrderLosesNothing) {
  auto store = Open("boot");
  store.vnodes().MarkComplete(PartitionOfKey());
  const Dot first = Write(store);
  ASSERT_TRUE(store.MarkEnd().has_value());
  auto same_boot = Open("boot");
  EXPECT_EQ(Write(same_boot), (Dot{first.actor, 2}));
  ASSERT_TRUE(same_boot.MarkEnd().has_value());
  auto again = Open("another boot");
  EXPECT_TRUE(again.IsComplete(PartitionOfKey()));
  EXPECT_NE(Write(again).actor, first.actor) << "the disk may be the clone of one that went on";
  auto broken_off = Open("a third");
  EXPECT_FALSE(broken_off.IsComplete(PartitionOfKey()));
}

// The backup was made after an end in order; the original went on.
TEST_F(LoneReplicaRunsTest, ACopyThatIsPutBackMayLackWrites) {
  auto store = Open("boot");
  store.vnodes().MarkComplete(PartitionOfKey());
  const Dot first = Write(store);
  ASSERT_TRUE(store.MarkEnd().has_value());
  auto restored = Open({.boot_id = "boot", .birthmark = "another", .is_original = false});
  EXPECT_FALSE(restored.IsComplete(PartitionOfKey()));
  EXPECT_NE(Write(restored).actor, first.actor);
  auto again = Open("boot");
  EXPECT_FALSE(again.IsComplete(PartitionOfKey())) << "until it has compared itself";
}

TEST_F(LoneReplicaRunsTest, WhoHearsOfALaterRunOfItsOwnIsAnotherOneAndLacksWrites) {
  auto store = Open("boot");
  const Dot first = Write(store);
  store.vnodes().MarkComplete(PartitionOfKey());
  EXPECT_FALSE(store.incarnations().RotateIfPast({}));
  EXPECT_FALSE(store.incarnations().RotateIfPast(store.incarnations().runs().own()));
  EXPECT_TRUE(store.IsComplete(PartitionOfKey()));
  EXPECT_TRUE(store.incarnations().RotateIfPast({.number = 9, .nonce = 1}));
  EXPECT_FALSE(store.IsComplete(PartitionOfKey()));
  EXPECT_FALSE(store.incarnations().RotateIfPast({.number = 9, .nonce = 1})) << "from the next one";
  EXPECT_NE(Write(store).actor, first.actor);
}

TEST_F(LoneReplicaRunsTest, WhoGoesOnAfterTheEndBeginsAnotherRun) {
  auto store = Open("boot");
  const Dot first = Write(store);
  ASSERT_TRUE(store.MarkEnd().has_value());
  Write(store);
  auto again = Open("another boot");
  EXPECT_NE(Write(again).actor, first.actor);
}

TEST_F(LoneReplicaRunsTest, ARunThatWasDurableAllThroughLosesNothing) {
  auto store = Open("boot", true);
  store.vnodes().MarkComplete(PartitionOfKey());
  Write(store);
  auto again = Open("another boot", true);
  EXPECT_TRUE(again.IsComplete(PartitionOfKey()));
  again.incarnations().runs().SetAlwaysDurable(false);
  Write(again);
  auto third = Open("a third boot", true);
  EXPECT_FALSE(third.IsComplete(PartitionOfKey()));
}

}  // namespace
}  // namespace cartwheel::cluster::replica_runs_test
