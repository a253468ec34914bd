#include "cluster/replica/doubts.h"

#include <memory>
#include <string>

#include <gtest/gtest.h>

#include "storage/memory_engine.h"

namespace cartwheel::cluster::doubts_test {
namespace {

class StoredDoubts : public testing::Test {
 protected:
  StoredDoubts() {
    doubts_.Add(partition_, {.id = 70,
                             .database = 3,
                             .key = "key",
                             .term = 40,
                             .is_of_block = true,
                             .dots = {{ActorId{5}, 9}},
                             .pages = {PageRange{10, 20}}});
    Commit();
  }
  void Commit() {
    doubts_.Stage();
    EXPECT_TRUE(engine_->Commit());
    doubts_.Committed();
  }

  const Partition partition_ = PartitionOfKey("key");
  std::unique_ptr<storage::Engine> engine_ = storage::NewMemoryEngine();
  Doubts doubts_{*engine_};
  Doubts after_restart_{*engine_};
};

TEST_F(StoredDoubts, AreOverdueAfterARestart) {
  EXPECT_FALSE(doubts_.IsOverdue(partition_));
  ASSERT_TRUE(after_restart_.Load());
  EXPECT_TRUE(after_restart_.IsOverdue(partition_, {3, "key"}));
  EXPECT_FALSE(after_restart_.IsOverdue(partition_, {0, "key"}));
  const Doubt& doubt = *after_restart_.LastOf(partition_);
  EXPECT_LT(doubt.id, after_restart_.first_free_id());
  EXPECT_EQ(doubt.term, 40U);
  EXPECT_TRUE(doubt.is_of_block);
  EXPECT_EQ(doubt.dots, doubts_.LastOf(partition_)->dots);
  EXPECT_EQ(doubt.pages, doubts_.LastOf(partition_)->pages);
}

TEST_F(StoredDoubts, ThatHaveEndedCostNoCommitOfTheirOwn) {
  doubts_.Remove(partition_, 70);
  Commit();
  EXPECT_TRUE(doubts_.has_stale());
  doubts_.StoreSoon();
  Commit();
  EXPECT_FALSE(doubts_.has_stale());
  EXPECT_TRUE(after_restart_.Load());
  EXPECT_TRUE(after_restart_.empty());
}

TEST_F(StoredDoubts, ThatAreDamagedAreNoticed) {
  const std::string sound(*engine_->Get(storage::Keyspace::kMeta, "doubts"));
  for (const std::string& bytes : {sound.substr(0, 2), sound.substr(1), "x" + sound.substr(1)}) {
    engine_->Put(storage::Keyspace::kMeta, "doubts", bytes);
    EXPECT_FALSE(after_restart_.Load());
    EXPECT_TRUE(after_restart_.empty());
  }
}

}  // namespace
}  // namespace cartwheel::cluster::doubts_test
