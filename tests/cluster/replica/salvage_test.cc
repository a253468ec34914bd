#include "cluster/replica/salvage.h"

#include <memory>
#include <optional>
#include <string>

#include <gtest/gtest.h>

#include "storage/memory_engine.h"
#include "tests/doubles/kept_replica.h"

namespace cartwheel::cluster::salvage_test {
namespace {

using storage::Keyspace;

constexpr KeyRef kKey{0, "key"};

// Each test takes away what a lost batch would have had, and starts again.
class AfterHoles : public testing::Test {
 protected:
  AfterHoles() { Open(false); }

  void Open(bool had_holes) {
    Ownership owner{.alone = false, .owned = {}};
    owner.owned.set();
    store_ = KeptReplica::Open(*engine_, {.actor_seed = had_holes ? 2U : 1U,
                                          .may_have_lost_writes = had_holes,
                                          .ownership = owner})
                 .value();
    store_->pages().SetPageBytes(64);
    ASSERT_TRUE(store_->Commit().has_value());
  }
  void Write(const Change& change) {
    store_->Write(kKey, change, 0);
    ASSERT_TRUE(store_->Commit().has_value());
  }
  void LoseRecord() {
    std::string store_key;
    EncodeStoreKey(kKey, store_key);
    engine_->Delete(Keyspace::kData, store_key);
  }

  std::unique_ptr<storage::Engine> engine_ = storage::NewMemoryEngine();
  std::optional<KeptReplica> store_;
};

TEST_F(AfterHoles, ALostWriteIsNeitherReceivedNorCounted) {
  Write(Change::Put("value", kNoExpiry));
  const Dot dot = store_->effect.dots[0];
  LoseRecord();
  Open(true);
  Open(false);
  EXPECT_FALSE(store_->vnodes().HasReceived(PartitionOfKey(kKey.key), dot));
  EXPECT_EQ(store_->counts(0).keys, 0U);
}

TEST_F(AfterHoles, PagesWithoutTheirRootGo) {
  auto items = ElementsChange::Replacing(Type::kList);
  for (int i = 0; i < 200; ++i) items.Append({.name = {}, .value = "an item"});
  Write(Change::Elements(std::move(items)));
  LoseRecord();
  ASSERT_FALSE(store_->IsEmpty());
  Open(true);
  EXPECT_TRUE(store_->IsEmpty());
}

TEST_F(AfterHoles, ARecordGetsItsEntryInTheExpiryIndexBack) {
  Write(Change::Put("value", 1000));
  engine_->DeleteRange(Keyspace::kExpiry, {}, {});
  Open(true);
  EXPECT_EQ(store_->records().expiries().Earliest(), 1000);
  EXPECT_EQ(store_->counts(0), (Counts{.keys = 1, .expires = 1}));
}

TEST_F(AfterHoles, ARecordWhoseActorIsUnknownDoesNotPassForTheNextActors) {
  Write(Change::Put("value", kNoExpiry));
  engine_->DeleteRange(Keyspace::kMeta, "actors", "actort");
  engine_->DeleteRange(Keyspace::kMeta, "vnode", "vnodf");
  Open(true);
  EXPECT_EQ(store_->RecordBytes(kKey), 0U);
}

}  // namespace
}  // namespace cartwheel::cluster::salvage_test
