#include "cluster/replica/change_feed.h"

#include <array>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cluster/record/shown_dots.h"
#include "storage/memory_engine.h"
#include "tests/doubles/kept_replica.h"

namespace cartwheel::cluster::change_feed_test {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::Pair;
using Events = std::vector<std::pair<std::string, Cause>>;

constexpr int64_t kNow = 1'700'000'000'000;

Events CommitOf(Replica& replica) {
  Events events;
  for (const KeyEvent& event : replica.Commit().value().feed)
    events.emplace_back(event.key, event.cause);
  return events;
}

struct Node {
  explicit Node(bool alone, uint64_t seed = 1)
      : replica(*KeptReplica::Open(
            *engine,
            {.actor_seed = seed, .ownership = {.alone = alone, .owned = PartitionSet().set()}})) {}

  std::unique_ptr<storage::Engine> engine = storage::NewMemoryEngine();
  KeptReplica replica;
};

TEST(ChangeFeed, AReaderGetsEachEventOnceBeforeOrAfterTheCommit) {
  ChangeFeed feed;
  ChangeFeed::Position position = feed.end();
  std::string read;
  const auto read_on = [&] {
    feed.ReadFrom(position, [&](const KeyEvent& event) { read += event.key; });
  };
  feed.Note({0, "a"}, Cause::kWrite);
  read_on();
  feed.Note({0, "b"}, Cause::kWrite);
  EXPECT_EQ(feed.EndTurn().size(), 2U);
  feed.Note({0, "c"}, Cause::kWrite);
  read_on();
  read_on();
  EXPECT_EQ(read, "abc");
  EXPECT_EQ(feed.EndTurn().front().key, "c");
  EXPECT_THAT(feed.EndTurn(), IsEmpty());
}

TEST(ChangeFeed, NamesOnlyWritesThatAClientCanSee) {
  Node node(/*alone=*/true);
  node.replica.Write({0, "set"}, Change::Put("v", kNoExpiry), kNow);
  node.replica.Write({0, "absent"}, Change::Delete(), kNow);
  node.replica.Write({0, "absent"}, Change::Expire(kNow + 1), kNow);
  EXPECT_THAT(CommitOf(node.replica), ElementsAre(Pair("set", Cause::kWrite)));
}

TEST(ChangeFeed, SeveralChangesOfAKeyAreOneEventAndOneEffect) {
  Node node(/*alone=*/false);
  const std::array<Change, 2> changes = {Change::Add(1), Change::Expire(kNow + 5)};
  node.replica.Replica::Write({0, "k"}, changes, {.now_ms = kNow}, node.replica.loaded,
                              node.replica.effect);
  EXPECT_EQ(node.replica.effect.dots.size(), 2U);
  EXPECT_THAT(CommitOf(node.replica), ElementsAre(Pair("k", Cause::kWrite)));
}

TEST(ChangeFeed, NamesExpiryEvictionAndFlushes) {
  Node node(/*alone=*/true);
  Replica& replica = node.replica;
  node.replica.Write({0, "expires"}, Change::Put("v", kNow + 1), kNow);
  node.replica.Write({0, "stays"}, Change::Put("v", kNoExpiry), kNow);
  CommitOf(replica);
  replica.reaper().Reap(kNow + 2, 10);
  uint64_t random = 1;
  replica.evictor().MakeRoom({.policy = EvictionPolicy::kAllKeysRandom}, 1, 1, random, kNow + 2);
  replica.Flush(0);
  replica.FlushAll();
  EXPECT_THAT(CommitOf(replica),
              ElementsAre(Pair("expires", Cause::kExpired), Pair("stays", Cause::kEvicted),
                          Pair("", Cause::kDatabaseFlushed), Pair("", Cause::kAllFlushed)));
}

TEST(ChangeFeed, NamesACopyOnceAndAComparisonAsARepair) {
  Node writer(/*alone=*/false, 1);
  Node reader(/*alone=*/false, 2);
  const KeyRef key{0, "k"};
  writer.replica.Write(key, Change::Put("first", kNoExpiry), kNow);
  const Container* copy = *writer.replica.ReadContainer(key);
  reader.replica.merger().MergeCopy(key, *copy, DotsOfVersions(*copy), kNow).value();
  reader.replica.merger().MergeCopy(key, *copy, DotsOfVersions(*copy), kNow).value();
  EXPECT_THAT(CommitOf(reader.replica), ElementsAre(Pair("k", Cause::kCopy)));
  writer.replica.Write(key, Change::Put("second", kNoExpiry), kNow);
  copy = *writer.replica.ReadContainer(key);
  reader.replica.merger()
      .Reconcile(key, *copy, DotsOfVersions(*copy), CopyMerger::Gone::kIsRestored, kNow)
      .value();
  EXPECT_THAT(CommitOf(reader.replica), ElementsAre(Pair("k", Cause::kRepair)));
}

}  // namespace
}  // namespace cartwheel::cluster::change_feed_test
