#include "server/features/backup/catalog.h"

#include <filesystem>
#include <set>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/features/backup/pruning.h"
#include "tests/storage/storage_testing.h"

namespace cartwheel::server::catalog_test {
namespace {

using enum RestoreTime::Kind;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

// The history 1 has full backups at 10 and 40, changes every 10 up to 60, and flushes at 20 and 50.
// A moment's time is its number.
class BackupFiles : public testing::Test {
 protected:
  BackupFiles() {
    Begin({.id = 1, .first = 10}, {60, 60, 40, 40, 50});
    for (const BackupName& name : names_) Write(name.Text());
  }
  static BackupName Name(int64_t number, int64_t base = 0, Occasion occasion = {},
                         uint64_t history = 1) {
    return {History{.id = history}.folder(), number, number, base, number, occasion};
  }
  void Begin(const History& history, const HistoryTip& tip) {
    EXPECT_TRUE(history.Write(*store_));
    if (tip.newest != 0) SetTip(history.id, tip);
  }
  void SetTip(uint64_t history, const HistoryTip& tip) {
    EXPECT_TRUE(store_->Put(History{.id = history}.FileOf(tip), ""));
  }
  // Adds a history that has one full backup.
  void Continue(uint64_t id, std::set<uint64_t> parents, int64_t number, bool is_takeover = false) {
    Begin({id, number, is_takeover, std::move(parents)}, {number, number, number, number, 0});
    Write(Name(number, 0, {}, id).Text());
  }
  void Write(const std::string& name) {
    EXPECT_TRUE(WriteBackupFile(*store_, name, BackupHead().Encode()));
  }
  std::string ChainFor(RestoreTime when, const HistoryChoice& choice = {}) {
    const auto chain = Catalog::Read(*store_, choice).and_then([when](const Catalog& catalog) {
      return catalog.ChainFor(when);
    });
    if (!chain) return chain.error();
    std::string numbers;
    for (const BackupName& name : *chain) numbers += std::to_string(name.number) + ' ';
    return numbers;
  }
  std::vector<std::string> Faults() { return Catalog::Read(*store_)->Faults(); }

  const std::vector<BackupName> names_{Name(10),    Name(20, 10, Occasion::kFlush), Name(30, 20),
                                       Name(40),    Name(50, 40, Occasion::kFlush), Name(60, 50),
                                       Name(40, 30)};
  storage::TempDirectory directory_;
  std::unique_ptr<FileStore> store_ = NewFileStore(directory_.path());
};

TEST_F(BackupFiles, ATimeNeedsTheLastFullBackupAndTheChangesSince) {
  Write(names_[0].folder + "changes/notes.txt");
  EXPECT_EQ(ChainFor({kAt, 39}), "10 20 30 ");
  EXPECT_EQ(ChainFor({kLatest}), "40 50 60 ");
  EXPECT_EQ(ChainFor({kBeforeFlush}), "40 50 ");
  EXPECT_EQ(ChainFor({kMoment, 20}), "10 20 ");
  EXPECT_THAT(ChainFor({kMoment, 21}), HasSubstr("not in the backups any more"));
  EXPECT_THAT(ChainFor({kAt, 9}), HasSubstr("begin after"));
  EXPECT_THAT(Faults(), IsEmpty());
}

TEST_F(BackupFiles, EachMissingFileThatATimeNeedsIsNamed) {
  for (const BackupName& name : std::span(names_).first(6)) {
    ASSERT_TRUE(store_->Delete(name.Text()));
    EXPECT_THAT(Faults(), ElementsAre(HasSubstr(name.Text().substr(0, name.Text().find('-')))));
    EXPECT_THAT(ChainFor({kAt, name.time_ms}),
                HasSubstr(name.time_ms == 40 ? "10 20 30 40" : "is missing"));
    Write(name.Text());
  }
  ASSERT_TRUE(store_->Delete(History{.id = 1}.file()));
  EXPECT_THAT(Faults(), ElementsAre("the file histories/0000000000000001 is missing"));
}

TEST_F(BackupFiles, NoEarlierFlushStandsInForAMissingOne) {
  ASSERT_TRUE(store_->Delete(names_[4].Text()));
  EXPECT_THAT(ChainFor({kBeforeFlush}), HasSubstr("is missing"));
}

TEST_F(BackupFiles, AnUnfinishedFullBackupIsNoDamage) {
  Begin({.id = 3, .first = 70, .parents = {1}}, {});
  for (const std::string& name : {Name(70, 0, {}, 3).OfPart(1), Name(80, 70, {}, 3).Text()})
    Write(name);
  EXPECT_THAT(Catalog::Read(*store_, {.named = 3})->Faults(), IsEmpty());
  EXPECT_EQ(ChainFor({kLatest}, {.own = {1, 3}}), "40 50 60 ");
}

TEST_F(BackupFiles, TwoFilesOfOneMomentAreNotChosenBetween) {
  BackupName twin = names_[5];
  ++twin.time_ms;
  Write(twin.Text());
  EXPECT_THAT(ChainFor({kLatest}), HasSubstr("two files"));
}

TEST_F(BackupFiles, EachFlippedByteAndAnotherNameAreNoticed) {
  const std::string name = names_[0].Text();
  const std::string sound = **store_->Get(name);
  for (size_t i = 0; i < sound.size(); ++i) {
    std::string bytes = sound;
    bytes[i] ^= 1;
    ASSERT_TRUE(store_->Put(name, bytes));
    EXPECT_EQ(VerifyBackup(*store_, names_[0]),
              std::unexpected("the file " + name + " has a wrong checksum"));
  }
  ASSERT_TRUE(store_->Put(names_[1].Text(), sound));
  EXPECT_FALSE(VerifyBackup(*store_, names_[1]));
}

// ---- histories

TEST_F(BackupFiles, AHistoryHasTheMomentsOfItsParentUpToItsOwnBeginning) {
  Continue(3, {1}, 35, /*is_takeover=*/true);
  EXPECT_EQ(ChainFor({kLatest}), "35 ") << "the former cluster has written 60 too late";
  EXPECT_EQ(ChainFor({kAt, 34}), "10 20 30 ");
  EXPECT_EQ(ChainFor({kLatest}, {.own = {1}}), "40 50 60 ");
}

TEST_F(BackupFiles, ANewClusterIsToldToChooseBetweenAnOriginalAndItsCopy) {
  Continue(3, {1}, 70);
  EXPECT_EQ(ChainFor({kLatest}), "70 ");
  SetTip(1, {80, 80, 40, 40, 50});
  Write(Name(80, 60).Text());
  EXPECT_THAT(ChainFor({kLatest}), HasSubstr("add HISTORY and one of: 0000000000000001 up to"));
  EXPECT_EQ(ChainFor({kLatest}, {.named = 1}), "40 50 60 80 ");
  EXPECT_EQ(ChainFor({kLatest}, {.own = {1, 3}}), "70 ");
}

TEST_F(BackupFiles, AFileThatAFormerWriterStoresLateIsNoSignOfAnotherCluster) {
  Continue(3, {1}, 70);
  Write(Name(65, 60, Occasion::kFlush).Text());
  SetTip(1, {65, 65, 40, 40, 65});
  EXPECT_EQ(ChainFor({kLatest}), "70 ");
  EXPECT_EQ(ChainFor({kBeforeFlush}), "40 50 60 65 ");
}

TEST_F(BackupFiles, ALocationThatIsBehindTheWriterIsRefused) {
  EXPECT_EQ(ChainFor({kLatest}, {.written = {1, 60}}), "40 50 60 ");
  for (const StoredHistory written : {StoredHistory{1, 61}, StoredHistory{3, 5}})
    EXPECT_THAT(ChainFor({kAt, 30}, {.written = written}), HasSubstr("must share the location"));
}

// ---- pruning

TEST_F(BackupFiles, PruningKeepsWhatTheOldestTimeNeeds) {
  for (const OldestKept oldest : {OldestKept{39, 1000}, OldestKept{1000, 39}}) {
    EXPECT_EQ(PruneBackups(*store_, 1, oldest), 40);
    EXPECT_EQ(ChainFor({kAt, 39}), "10 20 30 ");
  }
  EXPECT_EQ(PruneBackups(*store_, 1, {1000, 1000}), 40);
  EXPECT_EQ(Catalog::Read(*store_)->Finished().size(), 3U);
  EXPECT_EQ(ChainFor({kLatest}), "40 50 60 ");
  EXPECT_THAT(Faults(), IsEmpty());
}

TEST_F(BackupFiles, NoBackupIsPrunedInFavourOfABrokenOne) {
  ASSERT_TRUE(store_->Put(names_[3].Text(), "broken"));
  EXPECT_FALSE(PruneBackups(*store_, 1, {1000, 1000}));
  EXPECT_EQ(ChainFor({kAt, 39}), "10 20 30 ");
}

TEST_F(BackupFiles, PruningTakesAParentOnlyIfNoOtherClusterGoesOnWithIt) {
  Continue(3, {1}, 55);
  EXPECT_EQ(PruneBackups(*store_, 3, {1000, 1000}), 55);
  EXPECT_EQ(ChainFor({kAt, 39}, {.named = 1}), "10 20 30 ");
  Continue(5, {1, 3}, 90, /*is_takeover=*/true);
  for (int i = 0; i < 2; ++i) EXPECT_EQ(PruneBackups(*store_, 5, {1000, 1000}), 90);
  EXPECT_EQ(Histories::Read(*store_)->all().size(), 1U);
  EXPECT_FALSE(std::filesystem::exists(directory_ / names_[0].folder));
  EXPECT_THAT(Faults(), IsEmpty());
}

}  // namespace
}  // namespace cartwheel::server::catalog_test
