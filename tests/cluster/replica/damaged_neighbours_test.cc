// How a node finds a record that stands under a damaged store key in its data file.
#include "cluster/replica/damaged_neighbours.h"

#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "cluster/replica/record_store.h"
#include "tests/storage/durable_machine.h"

namespace cartwheel::cluster::damaged_neighbours_test {
namespace {

using storage::Keyspace;
using State = StoredRecord::State;

constexpr int64_t kNow = 1'700'000'000'000;
constexpr size_t kLarge = 100'000;

class DamagedStoreKey : public testing::Test {
 protected:
  DamagedStoreKey() {
    machine_.set_helpers_at_once(true);
    Start();
  }

  StoredRecord Load(std::string_view key, Database database = 0) {
    StoredRecord record;
    EncodeStoreKey({database, key}, record.store_key);
    store_->LoadToChange(record);
    return record;
  }
  // Returns the store key.
  std::string Put(std::string_view key, size_t size) {
    const std::string bytes(size, 'v');
    StoredRecord record = Load(key);
    const Dot dot = store_->vnodes().Mint(record.partition());
    cluster::Put(record.container,
                 {.dot = dot, .value_dot = dot, .hlc = Hlc::At(kNow), .bytes = bytes});
    store_->Save(record, kNow);
    return record.store_key;
  }
  // Flips the lowest bit of one byte, and returns the wrong store key.
  std::string Damage(std::string store_key, size_t byte) {
    const std::string record(*machine_.engine().Get(Keyspace::kData, store_key));
    machine_.engine().Delete(Keyspace::kData, store_key);
    store_key[byte] ^= 1;
    machine_.engine().Put(Keyspace::kData, store_key, record);
    return store_key;
  }
  // Afterwards all records are in the data file alone, and all partitions are complete.
  void Start() {
    ASSERT_TRUE(machine_.engine().Commit() && machine_.engine().Flush());
    store_.reset();
    machine_.Restart();
    store_.emplace(machine_.engine(), DatabaseCounts{}, 1,
                   Ownership{.alone = alone_, .owned = PartitionSet().set()}, damage_);
    store_->vnodes().MarkAllComplete();
  }
  bool IsComplete() const { return store_->IsComplete(PartitionOfKey("{t}")); }

  storage::DurableMachine machine_;
  std::vector<std::string> damage_;
  std::optional<RecordStore> store_;
  bool alone_ = false;
};

TEST_F(DamagedStoreKey, IsFoundByASearchForTheRightKeyWhicheverByteItIs) {
  for (const size_t size : {size_t{10}, kLarge}) {
    for (size_t byte = 0; byte < kStoreKeyPrefix + 4; ++byte) {
      const std::string wrong = Damage(Put("{t}a", size), byte);
      Start();
      EXPECT_EQ(Load("{t}a").state, State::kDamaged) << size << " " << byte;
      EXPECT_FALSE(IsComplete());
      machine_.engine().Delete(Keyspace::kData, wrong);
      Start();
    }
  }
}

TEST_F(DamagedStoreKey, MakesItsPartitionRebuildOnce) {
  Damage(Put("{t}a", 10), kStoreKeyPrefix);
  Start();
  EXPECT_EQ(Load("{t}a").state, State::kDamaged);
  EXPECT_EQ(Load("{t}b").state, State::kDamaged) << "it may hide other records";
  store_->vnodes().MarkAllComplete();
  EXPECT_EQ(Load("{t}b").state, State::kAbsent);
  EXPECT_TRUE(IsComplete());
  EXPECT_EQ(store_->losses().count(), 1U);
}

TEST_F(DamagedStoreKey, IsNoLossOnceItIsDeletedOrReplacedInMemory) {
  const std::string wrong = Damage(Put("{t}a", 10), kStoreKeyPrefix);
  Start();
  machine_.engine().Put(Keyspace::kData, wrong, "another record");
  EXPECT_EQ(Load("{t}a").state, State::kAbsent);
  machine_.engine().Delete(Keyspace::kData, wrong);
  EXPECT_EQ(Load("{t}a").state, State::kAbsent);
  EXPECT_TRUE(IsComplete());
}

TEST_F(DamagedStoreKey, IsNotSuspectedOfSoundNeighbours) {
  Put("{t}a", 10);
  Put("{t}b", kLarge);
  Start();
  for (const char* key : {"{t}c", "{t}d", "{t}e", "other"})
    EXPECT_EQ(Load(key).state, State::kAbsent);
  for (const char* key : {"{t}a", "{t}b"}) EXPECT_EQ(Load(key, 1).state, State::kAbsent);
  EXPECT_EQ(store_->losses().count(), 0U);
}

class DamagedStoreKeyAlone : public DamagedStoreKey {
 protected:
  DamagedStoreKeyAlone() { alone_ = true; }

  bool IsStored(std::string_view store_key) {
    return machine_.engine().Get(Keyspace::kData, store_key).has_value();
  }
};

TEST_F(DamagedStoreKeyAlone, MakesItsKeyDamagedAndNoOtherUntilItIsErased) {
  for (const size_t size : {size_t{10}, kLarge}) {
    for (size_t byte = 0; byte < kStoreKeyPrefix + 4; ++byte) {
      const std::string wrong = Damage(Put("{t}a", size), byte);
      Start();
      EXPECT_EQ(Load("{t}b").state, State::kAbsent) << size << " " << byte;
      const StoredRecord record = Load("{t}a");
      EXPECT_EQ(record.state, State::kDamaged) << size << " " << byte;
      store_->Erase(record);
      Start();
      EXPECT_EQ(Load("{t}a").state, State::kAbsent);
      EXPECT_FALSE(IsStored(wrong));
    }
  }
}

TEST_F(DamagedStoreKeyAlone, IsReplacedByAWriteOfItsKey) {
  const std::string wrong = Damage(Put("{t}a", 10), kStoreKeyPrefix);
  Start();
  Put("{t}b", 10);
  EXPECT_TRUE(IsStored(wrong));
  Put("{t}a", 10);
  EXPECT_FALSE(IsStored(wrong));
  EXPECT_EQ(Load("{t}a").state, State::kSound);
}

}  // namespace
}  // namespace cartwheel::cluster::damaged_neighbours_test
