#include "cluster/replica/record_store.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cluster/record/plain_record.h"
#include "cluster/replica/key_walk.h"
#include "storage/memory_engine.h"

namespace cartwheel::cluster::record_store_test {
namespace {

using storage::Keyspace;
using testing::ElementsAre;
using testing::IsEmpty;

constexpr int64_t kNow = 1'700'000'000'000;

class RecordStoreTest : public testing::Test {
 protected:
  StoredRecord Load(std::string_view key) {
    StoredRecord record;
    EncodeStoreKey({0, key}, record.store_key);
    store_.LoadToChange(record);
    return record;
  }
  void Put(std::string_view key, std::string_view bytes, ExpireAt expire_at = kNoExpiry) {
    StoredRecord record = Load(key);
    DiscardAll(record.container);
    const Dot dot = store_.vnodes().Mint(record.partition());
    cluster::Put(record.container, {.dot = dot,
                                    .value_dot = dot,
                                    .hlc = Hlc::At(kNow),
                                    .expire_at = expire_at,
                                    .bytes = bytes});
    store_.Save(record, kNow);
  }
  void Damage(std::string_view key) {
    const StoredRecord record = Load(key);
    std::string bytes(*engine_->Get(Keyspace::kData, record.store_key));
    bytes.back() ^= 1;
    engine_->Put(Keyspace::kData, record.store_key, bytes);
  }
  std::vector<std::string> Entries() { return store_.expiries().First({}, 100); }
  Counts counts() const { return store_.counts()[0]; }

  std::unique_ptr<storage::Engine> engine_ = storage::NewMemoryEngine();
  std::vector<std::string> damage_;
  RecordStore store_{*engine_, {}, 1, {}, damage_};
};

TEST_F(RecordStoreTest, WritesPlainRecordsOnlyWhereTheEarlierReleaseIsNotNeededAgain) {
  const auto writes_plain = [this] {
    Put("key", "value");
    store_.StageCounts();
    const bool is_plain = PeekIsPlain(*engine_->Get(Keyspace::kData, Load("key").store_key));
    EXPECT_EQ(engine_->Get(Keyspace::kMeta, kCountsKey)->front(),
              is_plain ? kCountsOfNewFormats : kCountsFormat);
    return is_plain;
  };
  EXPECT_FALSE(writes_plain());
  store_.NoteIsNew();
  store_.SetMembersExact(false);
  EXPECT_FALSE(writes_plain());
  store_.SetMembersExact(true);
  EXPECT_TRUE(writes_plain());
}

TEST_F(RecordStoreTest, AStoreThatWasNewWritesPlainRecordsAfterARestartToo) {
  store_.NoteIsNew();
  store_.Recount({});
  store_.StageCounts();
  RecordStore restarted(*engine_, {}, 2, {}, damage_);
  StoredRecord record = Load("key");
  Increment(record.container, restarted.vnodes().Mint(record.partition()), 1);
  restarted.Save(record, kNow);
  EXPECT_TRUE(PeekIsPlain(*engine_->Get(Keyspace::kData, record.store_key)));
}

TEST_F(RecordStoreTest, ARecordItsCountItsExpiryAndItsBytesChangeTogether) {
  Put("key", "value", kNow + 100);
  EXPECT_EQ(counts(), (Counts{.keys = 1, .expires = 1}));
  EXPECT_EQ(Entries().size(), 1);
  EXPECT_EQ(store_.volume(), static_cast<int64_t>(Load("key").bytes));
  Put("key", "another value");
  EXPECT_EQ(counts(), (Counts{.keys = 1, .expires = 0}));
  EXPECT_THAT(Entries(), IsEmpty());
  EXPECT_EQ(Load("key").container.versions[0].bytes, "another value");
  store_.Erase(Load("key"));
  EXPECT_EQ(counts(), Counts{});
  EXPECT_EQ(store_.volume(), 0);
  EXPECT_EQ(Load("key").state, StoredRecord::State::kAbsent);
}

TEST_F(RecordStoreTest, TheTreeOfAPartitionFollows) {
  Put("key", "value");
  const Partition partition = Load("key").partition();
  Trees::Building& tree = store_.trees().At(partition);
  tree.complete = true;  // though it has not seen the key
  const uint64_t before = tree.tree.Root();
  Put("key", "another value");
  EXPECT_NE(tree.tree.Root(), before);
  store_.Erase(Load("key"));
  Put("key", "value");
  EXPECT_NE(tree.tree.Root(), before);
}

TEST_F(RecordStoreTest, ADamagedRecordIsEmptyAndKeepsItsPlaceInTheCount) {
  Put("key", "value", kNow + 100);
  Damage("key");
  const StoredRecord record = Load("key");
  EXPECT_EQ(record.state, StoredRecord::State::kDamaged);
  EXPECT_EQ(record.fault, ContainerFault::kChecksum);
  EXPECT_TRUE(record.container.IsDeleted());
  Put("key", "value");
  EXPECT_EQ(counts().keys, 1);
}

TEST_F(RecordStoreTest, AStaleEntryOfTheExpiryIndexIsDropped) {
  Put("key", "value", kNow + 100);
  Damage("key");
  Put("key", "value");  // when the damaged record expired is not known
  ASSERT_EQ(Entries().size(), 1);
  StoredRecord record;
  EXPECT_FALSE(store_.LoadExpiring(Entries()[0], record));
  EXPECT_THAT(Entries(), IsEmpty());
  EXPECT_EQ(counts(), (Counts{.keys = 1, .expires = 0}));
}

TEST_F(RecordStoreTest, AFailedCommitTakesBackTheCounts) {
  Put("key", "value");
  store_.Settle(false);
  EXPECT_EQ(counts(), Counts{});
  EXPECT_EQ(store_.volume(), 0);
}

TEST_F(RecordStoreTest, AWalkMeetsTheKeysOfItsPartitionAndNothingElse) {
  for (const char* key : {"{a}1", "{a}2", "{b}1"}) Put(key, "value");
  const Partition partition = PartitionOfKey("{a}");
  ASSERT_NE(partition, PartitionOfKey("{b}"));
  std::string junk(*engine_->Get(Keyspace::kData, Load("{a}1").store_key));
  engine_->Put(Keyspace::kData, Load("{a}1").store_key.substr(0, 5), junk);  // no store key
  std::vector<std::string> keys;
  KeyWalk walk(store_, partition);
  for (walk.SeekFirst(); walk.AtKey(); walk.Next()) keys.emplace_back(walk.parts().key);
  std::ranges::sort(keys);
  EXPECT_THAT(keys, ElementsAre("{a}1", "{a}2"));
  size_t all = 0;
  KeyWalk whole(store_);
  for (whole.SeekFirst(); whole.AtKey(); whole.Next()) ++all;
  EXPECT_EQ(all, 3);
}

}  // namespace
}  // namespace cartwheel::cluster::record_store_test
