#include "cluster/replica/team_store.h"

#include <gtest/gtest.h>

#include "storage/memory_engine.h"

namespace cartwheel::cluster::team_store_test {
namespace {

class StoredTeam : public testing::Test {
 protected:
  void Store() {
    for (LogIndex last = store_.KeepEntriesAfter(state_.log.start); last < state_.log.end(); ++last)
      store_.AddEntry(state_.log.entries[last - state_.log.start]);
    store_.Stage(state_, /*losses=*/2, images_);
    ASSERT_TRUE(engine_->Commit());
  }
  std::vector<std::string> Keys() {
    std::vector<std::string> keys;
    const auto cursor = engine_->NewCursor(storage::Keyspace::kMeta);
    for (cursor->Seek({}); cursor->Valid(); cursor->Next()) keys.emplace_back(cursor->key());
    return keys;
  }
  TeamStore::Loaded AfterRestart() { return TeamStore(*engine_, team_).Load().value(); }

  const std::unique_ptr<storage::Engine> engine_ = storage::NewMemoryEngine();
  const TeamId team_ = {NodeId{1}, NodeId{2}, NodeId{3}};
  TeamStore store_{*engine_, team_};
  LogState state_{.promised = 9,
                  .inherited_term = 4,
                  .sealed_epoch = 3,
                  .log = {8, 20, {"short", "", std::string(5000, 'e')}},
                  .applied = 21};
  std::deque<EntryImages> images_ = {{22, {"few", {}}}, {23, {std::string(5000, 'i'), {}}}};
};

TEST_F(StoredTeam, OutlivesTheProcess) {
  EXPECT_FALSE(store_.Load());
  Store();
  const TeamStore::Loaded loaded = AfterRestart();
  EXPECT_EQ(loaded.log, state_);
  EXPECT_EQ(loaded.losses, 2U);
  ASSERT_EQ(loaded.images.size(), 2U);
  EXPECT_EQ(loaded.images[1].index, 23U);
  EXPECT_EQ(loaded.images[1].taken.bytes, images_[1].taken.bytes);
  EXPECT_EQ(TeamStore::List(*engine_), std::vector{team_});
}

TEST_F(StoredTeam, KeepsNothingOfEntriesThatHaveLeftTheLog) {
  Store();
  EXPECT_EQ(Keys().size(), 3U);
  state_.log = {8, 23, {}};
  state_.applied = 23;
  images_.clear();
  Store();
  EXPECT_EQ(Keys().size(), 1U);
  EXPECT_EQ(AfterRestart().log, state_);
}

TEST_F(StoredTeam, ThatIsDamagedHasLostItsData) {
  for (size_t damaged = 0; damaged < 3; ++damaged) {
    store_.Load();
    Store();
    engine_->Put(storage::Keyspace::kMeta, Keys().at(damaged), "something else");
    EXPECT_EQ(AfterRestart().log, LogState{.has_lost_data = true}) << damaged;
    EXPECT_TRUE(Keys().empty());
  }
}

}  // namespace
}  // namespace cartwheel::cluster::team_store_test
