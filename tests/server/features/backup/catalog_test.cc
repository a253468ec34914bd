#include "server/features/backup/catalog.h"

#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cluster/record/container_codec.h"
#include "server/features/backup/pruning.h"
#include "server/features/moment/piece.h"
#include "tests/storage/storage_testing.h"

namespace cartwheel::server::catalog_test {
namespace {

using enum RestoreTime::Kind;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

// Full backups at 10 and 40, changes every 10 up to 60, and flushes at 20 and 50.
class BackupFiles : public testing::Test {
 protected:
  BackupFiles() {
    for (const BackupName& name : names_) Write(name.Text());
    EXPECT_TRUE(WriteLatest(*store_, {1, 60, 40, 50}));
  }
  void Write(const std::string& name) {
    EXPECT_TRUE(WriteBackupFile(*store_, name, BackupHead().Encode()));
  }
  std::string ChainFor(RestoreTime when) {
    const auto chain = Catalog::Read(*store_)->ChainFor(when);
    if (!chain) return chain.error();
    std::string times;
    for (const BackupName& name : *chain) times += std::to_string(name.time_ms) + ' ';
    return times;
  }
  std::vector<std::string> Faults() { return Catalog::Read(*store_)->Faults(); }

  const std::vector<BackupName> names_{{10},    {20, 10, Occasion::kFlush}, {30, 20},
                                       {40},    {50, 40, Occasion::kFlush}, {60, 50},
                                       {40, 30}};
  storage::TempDirectory directory_;
  std::unique_ptr<FileStore> store_ = NewFileStore(directory_.path());
};

TEST_F(BackupFiles, ATimeNeedsTheLastFullBackupAndTheChangesSince) {
  Write("changes/notes.txt");
  EXPECT_EQ(ChainFor({kAt, 39}), "10 20 30 ");
  EXPECT_EQ(ChainFor({kLatest}), "40 50 60 ");
  EXPECT_EQ(ChainFor({kBeforeFlush}), "40 50 ");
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
}

TEST_F(BackupFiles, NoEarlierFlushStandsInForAMissingOne) {
  ASSERT_TRUE(store_->Delete(names_[4].Text()));
  EXPECT_THAT(ChainFor({kBeforeFlush}), HasSubstr("is missing"));
}

TEST_F(BackupFiles, AFlushWithoutItsOwnMomentGetsTheLastOneBeforeIt) {
  ASSERT_TRUE(WriteLatest(*store_, {1, 60, 40, 45}));
  EXPECT_EQ(ChainFor({kBeforeFlush}), "40 ") << "the moment at 50 came too late";
  EXPECT_EQ(ChainFor({kBeforeFlush, 60}), "40 50 60 ");
}

TEST_F(BackupFiles, AnUnfinishedFullBackupIsNoDamage) {
  for (const std::string& name :
       {BackupName{70}.OfBegun(), BackupName{70}.OfPart(1), BackupName{80, 70}.Text()})
    Write(name);
  EXPECT_THAT(Faults(), IsEmpty());
  EXPECT_EQ(ChainFor({kLatest}), "40 50 60 ");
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

TEST_F(BackupFiles, AFileWithAPackedArrayIsKnownAndIsRead) {
  using namespace std::string_view_literals;
  const auto pieces_with = [](std::string_view name) {
    const cluster::Dot dot{cluster::ActorId{1}, 1};
    cluster::Container document;
    cluster::Put(document, cluster::Element{
                               .dot = dot, .hlc = {}, .type = cluster::Type::kJson, .name = name});
    std::string container;
    cluster::EncodeToMessage(document, container);
    std::string pieces;
    AppendPiece({Piece::Kind::kRecord, FirstStoreKeyOf(0), {}, container}, pieces);
    return pieces;
  };
  const std::string plain = pieces_with("\0\0\0\0\0\0\1\x80\0\0\0\0\0"sv);
  EXPECT_FALSE(HaveNewFormats(plain));
  EXPECT_TRUE(HaveNewFormats(plain + pieces_with("\0\0\0\0\0\0\1\0r\0\0\0\0\0\0"sv)));
  ASSERT_TRUE(WriteBackupFile(*store_, names_[0].Text(), BackupHead().Encode(), true));
  EXPECT_TRUE(ReadBackup(*store_, names_[0], [](std::string_view) { return OrError<>(); }));
}

TEST_F(BackupFiles, PruningKeepsWhatTheOldestTimeNeeds) {
  EXPECT_EQ(PruneBackups(*store_, 39), 40);
  EXPECT_EQ(ChainFor({kAt, 39}), "10 20 30 ");
  EXPECT_EQ(PruneBackups(*store_, 1000), 40);
  EXPECT_EQ(Catalog::Read(*store_)->Finished().size(), 3U);
  EXPECT_EQ(ChainFor({kLatest}), "40 50 60 ");
  EXPECT_THAT(Faults(), IsEmpty());
}

TEST_F(BackupFiles, NoBackupIsPrunedInFavourOfABrokenOne) {
  ASSERT_TRUE(store_->Put(names_[3].Text(), "broken"));
  EXPECT_FALSE(PruneBackups(*store_, 1000));
  EXPECT_EQ(ChainFor({kAt, 39}), "10 20 30 ");
}

}  // namespace
}  // namespace cartwheel::server::catalog_test
