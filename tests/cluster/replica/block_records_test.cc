#include "cluster/replica/block_records.h"

#include <string>

#include <gtest/gtest.h>

#include "cluster/base/ring_hash.h"
#include "storage/memory_engine.h"
#include "tests/doubles/faulty_engine.h"
#include "tests/doubles/kept_replica.h"

namespace cartwheel::cluster::block_records_test {
namespace {

constexpr KeyRef kKey{3, "account"};
constexpr int64_t kNowMs = 1'700'000'000'000;

TEST(BlockRecordName, IsInThePartitionOfAnyKey) {
  for (const RingHash hash : {RingHash::kMd5, RingHash::kCrc16}) {
    UseRingHash(hash);
    for (const char* key : {"", "plain", "{tag}key", "a}b", "{}x"}) {
      const BlockRecordName name{.scope = '}', .block = 7, .ref = {15, key}};
      EXPECT_EQ(PartitionOfKey(name.Encode()), PartitionOfKey(key));
      EXPECT_EQ(BlockRecordName::Decode(name.Encode()), name);
    }
  }
  EXPECT_FALSE(BlockRecordName::Decode(std::string(kBlockRecordPrefix) + "1}\1short"));
}

class BlockRecordsTest : public testing::Test {
 protected:
  void Write(const Change& change, BlockScope scope = kHomeScope) {
    store_.Write({0, BlockRecordName{.scope = scope, .block = 7, .ref = kKey}.Encode()}, change,
                 kNowMs);
  }
  IntentState Intent() { return store_.block_records().IntentOn(kKey); }

  storage::FaultyEngine engine_{storage::NewMemoryEngine()};
  KeptReplica store_ = KeptReplica::Open(engine_, {.actor_seed = 1}).value();
};

TEST_F(BlockRecordsTest, AnIntentIsKnownAfterAStartAndAfterAFailedDeletion) {
  Write(Change::Put("x", kNoExpiry));
  ASSERT_TRUE(store_.Commit());
  store_ = KeptReplica::Open(engine_, {.actor_seed = 2}).value();
  EXPECT_EQ(Intent(), IntentState::kPending);
  EXPECT_EQ(store_.block_records().IntentOn({0, kKey.key}), IntentState::kNone);
  for (uint32_t i = 0; i < BlockRecords::kBeatsInDeadline; ++i) store_.block_records().Beat();
  EXPECT_EQ(Intent(), IntentState::kPending) << "no clock ends an intent";
  Write(Change::Delete());
  EXPECT_EQ(Intent(), IntentState::kNone);
  engine_.FailCommits(storage::Error::Kind::kNoSpace);
  ASSERT_FALSE(store_.Commit());
  EXPECT_NE(Intent(), IntentState::kNone);
}

TEST_F(BlockRecordsTest, AreNeitherCountedNorListedNorEvictedNorInTheFeed) {
  Write(Change::Put("x", kNoExpiry));
  store_.Write({0, "key"}, Change::Put("x", kNoExpiry), kNowMs);
  EXPECT_EQ(store_.Commit()->feed.size(), 1U);
  EXPECT_EQ(store_.counts(0).keys, 1U);
  EXPECT_EQ(store_.List(0, 0, kEndPlace, 10, kNowMs).keys.size(), 1U);
  uint64_t random = 1;
  EXPECT_EQ(store_.evictor()
                .MakeRoom({EvictionPolicy::kAllKeysRandom}, 1 << 20, 10, random, kNowMs)
                .size(),
            1U);
  EXPECT_EQ(Intent(), IntentState::kPending);
}

TEST_F(BlockRecordsTest, AnIntentCountsOnlyInTheRegionThatDecidesOnIt) {
  Write(Change::Put("x", kNoExpiry));
  Write(Change::Put("x", kNoExpiry), ScopeOfRegion("west"));
  store_.SetRegion("north", /*is_home=*/false);
  EXPECT_EQ(Intent(), IntentState::kNone);
  store_.SetRegion("west", /*is_home=*/false);
  EXPECT_EQ(Intent(), IntentState::kPending);
}

TEST_F(BlockRecordsTest, ALateChangeRemovesAnItemThatArrivesAfterIt) {
  const auto other_engine = storage::NewMemoryEngine();
  KeptReplica other = KeptReplica::Open(*other_engine, {.actor_seed = 9}).value();
  for (KeptReplica* const each : {&store_, &other}) {
    auto set = ElementsChange::Replacing(Type::kSet);
    set.Append({.name = each == &other ? "theirs" : "ours"});
    each->Write(kKey, Change::Elements(std::move(set)), kNowMs);
  }
  const Container& theirs = *other.ReadContainer(kKey).value();
  const Element item = theirs.elements[0];
  ElementsChange removal;
  removal.type = Type::kSet;
  removal.Drop(item.dot, item.place());
  const Seen nothing;
  store_.Write(kKey, Change::Elements(std::move(removal)), kNowMs, &nothing);
  ASSERT_TRUE(store_.merger().MergeCopy(kKey, theirs, {&item.dot, 1}, kNowMs));
  EXPECT_EQ(store_.ReadContainer(kKey).value()->elements.size(), 1U);
}

}  // namespace
}  // namespace cartwheel::cluster::block_records_test
