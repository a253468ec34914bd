#include "server/client/watch_table.h"

#include <string>

#include <gtest/gtest.h>

namespace cartwheel::server::watch_table_test {
namespace {

using cluster::Cause;

constexpr cluster::KeyRef kKey{0, "k"};
constexpr cluster::KeyRef kElsewhere{1, "k"};

struct WatchTableTest : testing::Test {
  void Watch(Session& session, const cluster::KeyRef& ref,
             cluster::ExpireAt expire_at = cluster::kNoExpiry) {
    table.Watch(session,
                {.database = ref.database, .key = std::string(ref.key), .expire_at = expire_at});
  }
  bool HasChanged(const Session& session) { return table.HasChanged(session, 0); }

  cluster::ChangeFeed feed;
  WatchTable table{feed};
  Session alice{1, {}, {}};
  Session bob{2, {}, {}};
};

TEST_F(WatchTableTest, TellsEveryWatcherOfTheKeyAndNobodyElse) {
  Watch(alice, kKey);
  Watch(bob, kElsewhere);
  feed.Note({0, "other"}, Cause::kWrite);
  EXPECT_FALSE(HasChanged(alice));
  feed.Note(kKey, Cause::kWrite);
  EXPECT_TRUE(HasChanged(alice));
  EXPECT_FALSE(HasChanged(bob));
}

TEST_F(WatchTableTest, AChangeBeforeWatchDoesNotCount) {
  Watch(bob, kKey);
  feed.Note(kKey, Cause::kCopy);
  Watch(alice, kKey);
  EXPECT_FALSE(HasChanged(alice));
  EXPECT_TRUE(HasChanged(bob));
}

TEST_F(WatchTableTest, WatchingTwiceIsWatchingOnce) {
  Watch(alice, kKey, 100);
  Watch(alice, kKey, 200);
  ASSERT_EQ(alice.transaction.watched.size(), 1U);
  EXPECT_TRUE(table.HasChanged(alice, 150));
  table.UnwatchAll(alice);
  EXPECT_TRUE(table.empty());
}

TEST_F(WatchTableTest, UnwatchForgetsTheChangeToo) {
  Watch(alice, kKey);
  Watch(alice, kElsewhere);
  Watch(bob, kKey);
  feed.Note(kKey, Cause::kEvicted);
  EXPECT_TRUE(HasChanged(alice));
  table.UnwatchAll(alice);
  feed.Note(kKey, Cause::kWrite);
  EXPECT_FALSE(HasChanged(alice));
  EXPECT_TRUE(HasChanged(bob));
  table.UnwatchAll(bob);
  EXPECT_TRUE(table.empty());
}

TEST_F(WatchTableTest, ARepairAMoveOrTheRemovalOfAHiddenKeyIsNoChange) {
  Watch(alice, kKey);
  Watch(bob, kKey, 100);
  for (const Cause cause : {Cause::kRepair, Cause::kMove, Cause::kExpired}) feed.Note(kKey, cause);
  EXPECT_FALSE(HasChanged(alice));
  EXPECT_TRUE(HasChanged(bob)) << "it saw the key before it expired";
}

TEST_F(WatchTableTest, AFlushChangesTheKeysThatItsDatabaseHad) {
  table.Watch(alice, {.database = 0, .key = "absent", .was_absent = true});
  Watch(alice, kElsewhere);
  Watch(bob, kKey);
  feed.Note({0, {}}, Cause::kDatabaseFlushed);
  EXPECT_FALSE(HasChanged(alice));
  EXPECT_TRUE(HasChanged(bob));
  feed.Note({}, Cause::kAllFlushed);
  EXPECT_TRUE(HasChanged(alice));
}

TEST_F(WatchTableTest, AFailedCommitChangesEveryKey) {
  table.Watch(alice, {.database = 3, .key = "absent", .was_absent = true});
  feed.Note({}, Cause::kCommitFailed);
  feed.EndTurn();
  EXPECT_TRUE(HasChanged(alice));
}

}  // namespace
}  // namespace cartwheel::server::watch_table_test
