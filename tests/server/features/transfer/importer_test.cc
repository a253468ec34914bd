#include "server/features/transfer/importer.h"

#include <fstream>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/features/transfer/transfers.h"
#include "server/text/file.h"
#include "tests/paths.h"
#include "tests/server/server_tester.h"
#include "tests/storage/storage_testing.h"

namespace cartwheel::server::importer_test {
namespace {

using ::testing::HasSubstr;

std::string Commands(std::initializer_list<std::string_view> lines) {
  std::string bytes;
  for (const std::string_view line : lines) AppendRequest(WordsOfRules(line), bytes);
  return bytes;
}

class Importing : public ::testing::Test {
 protected:
  // Written by that server, with each type that it has.
  static std::string FileOf(const std::string& server) {
    return *ReadFile(std::string(kTestsDirectory) + "/fuzz/corpus/source/" + server + ".rdb");
  }
  std::string Import(const std::string& bytes, const std::string& option = "") {
    const std::string path = directory_.path() + "/file";
    std::ofstream(path) << bytes;
    redis_.Receive("operator", "DYN.IMPORT FILE " + path + " " + option + "\r\n");
    redis_.Advance(200'000);
    return redis_.Take("operator");
  }
  std::string Ask(std::string_view line) { return redis_.Run("client", line); }

  storage::TempDirectory directory_;
  ServerTester redis_;
};

TEST_F(Importing, FilesOfOtherVersionsLoadAndForeignTypesAreCounted) {
  for (const auto& [server, keys, foreign] : {std::tuple("redis-6.2", "6", 0U),
                                              {"redis-8.6", "7", 1},
                                              {"redis-8.8", "7", 2},
                                              {"valkey-9.1", "7", 0}}) {
    SCOPED_TRACE(server);
    Ask("FLUSHALL");
    EXPECT_THAT(Import(FileOf(server)),
                ::testing::StartsWith(foreign == 0 ? "+OK\r\n" : "-ERR left out: 1 keys_"));
    EXPECT_EQ(Ask("DBSIZE"), std::string("(integer) ") + keys);
    EXPECT_EQ(Ask("ZSCORE zset a"), "\"1.5\"");
    EXPECT_EQ(Ask("EXPIRETIME string"), "(integer) 4102444800");
    EXPECT_EQ(redis_.server().parts().transfers.importer.status().counts.left_out.size(), foreign);
  }
}

TEST_F(Importing, ASnapshotThatIsCutOffOrHasAFlippedBitChangesNothing) {
  const std::string good = FileOf("redis-8.8");
  for (size_t at = 1; at < good.size(); at += 3) {
    std::string bad = good;
    bad[at] ^= 4;
    ASSERT_THAT(Import(bad), HasSubstr("no key was changed")) << at;
    ASSERT_THAT(Import(good.substr(0, at)), HasSubstr("/file: the file is cut off")) << at;
  }
  EXPECT_EQ(Ask("DBSIZE"), "(integer) 0");
}

TEST_F(Importing, OnlyTheLastExpiryOfAKeyCounts) {
  EXPECT_EQ(
      Import(Commands({"HSET renewed a 1", "PEXPIREAT renewed 5", "HSET renewed b 2",
                       "PEXPIREAT renewed 1700000009000", "SET old 1 PXAT 5", "INCR old",
                       "RENAME old gone", "RPUSH emptied a", "PEXPIREAT emptied 5", "LPOP emptied",
                       "RPUSH emptied b", "SET moved 1 PXAT 5", "MOVE moved 1"})),
      "+OK\r\n");
  EXPECT_EQ(Ask("HLEN renewed"), "(integer) 2");
  EXPECT_EQ(Ask("PEXPIRETIME renewed"), "(integer) 1700000009000");
  EXPECT_EQ(Ask("EXISTS old gone"), "(integer) 0");
  EXPECT_EQ(Ask("TTL emptied"), "(integer) -1");
  Ask("SELECT 1");
  EXPECT_EQ(Ask("EXISTS moved"), "(integer) 0");
}

TEST_F(Importing, AnUnfinishedTransactionAtTheEndIsLeftOut) {
  EXPECT_EQ(Import("#TS:1\r\n" + Commands({"MULTI", "INCR n", "EXEC", "MULTI", "INCR n"}) +
                   "*1\r\n$4\r\nEX"),
            "+OK\r\n");
  EXPECT_EQ(Ask("GET n"), "\"1\"");
}

TEST_F(Importing, CommandsWhoseLinesHaveLostTheirCrAreRefused) {
  std::string text = Commands({"SET a 1", "SET b 2"});
  std::erase(text, '\r');
  EXPECT_THAT(Import(text), HasSubstr("without CR"));
  EXPECT_THAT(Import(Commands({"SET c 3"}) + text), HasSubstr("without CR"));
  EXPECT_EQ(Ask("DBSIZE"), "(integer) 0");
}

TEST_F(Importing, TheMarkThatEndsADisklessTransferMayFollowASnapshot) {
  const std::string mark(40, 'c');
  EXPECT_EQ(Import(FileOf("redis-6.2") + mark), "+OK\r\n");
  EXPECT_EQ(Ask("DBSIZE"), "(integer) 6");
  EXPECT_THAT(Import(FileOf("redis-6.2") + mark + mark), HasSubstr("no command begins here"));
}

TEST_F(Importing, AnExpiryBeyondWhatCanBeStoredBecomesTheLastOne) {
  EXPECT_EQ(Import(Commands({"SET far 1 PXAT 1800000000000000"})), "+OK\r\n");
  EXPECT_EQ(Ask("PEXPIRETIME far"), "(integer) " + std::to_string(cluster::kMaxExpireAt));
}

TEST_F(Importing, CommandsDoNotBuildOnAKeyThatWasHereBefore) {
  Ask("MSET n 5 other 1");
  EXPECT_EQ(Import(Commands({"INCR n"})), "+OK\r\n");
  EXPECT_EQ(Ask("MGET n other"), "1) \"1\"\n2) \"1\"");
}

TEST_F(Importing, ASourceChangesNothingButKeys) {
  EXPECT_THAT(Import(Commands({"CONFIG SET requirepass x", "SHUTDOWN", "BLPOP k 0"})),
              HasSubstr("left out: "));
  EXPECT_EQ(redis_.server().parts().config.requirepass, "");
  EXPECT_THAT(Ask("INFO import"), HasSubstr("import_left_out_commands_shutdown:1"));
}

TEST_F(Importing, WhatIsLeftOutIsAnErrorUnlessItIsAccepted) {
  const std::string file = Commands({"SET a 1", "TS.ADD series 1 1", "PFCOUNT visitors"});
  EXPECT_EQ(
      Import(file),
      "-ERR left out: 1 commands_ts_add. The import has run to its end; add ACCEPT to get OK\r\n");
  EXPECT_EQ(Ask("GET a"), "\"1\"");
  EXPECT_EQ(Import(file, "accept"), "+OK; left out: 1 commands_ts_add\r\n");
  EXPECT_THAT(Import(file, "ACCEPT ALL"), HasSubstr("the only option is ACCEPT"));
}

TEST_F(Importing, AFlushNeverTakesKeysThatWereHereBefore) {
  const std::string file = Commands({"SET a 1", "FLUSHALL", "SET b 1"});
  EXPECT_EQ(Import(file), "+OK\r\n");
  EXPECT_EQ(Ask("KEYS *"), "1) \"b\"");
  EXPECT_THAT(Import(file), HasSubstr("here before the import"));
  EXPECT_EQ(Ask("GET b"), "\"1\"");
}

TEST_F(Importing, WhatCannotBeFollowedIsNamed) {
  EXPECT_THAT(Import(Commands({"SELECT 16"})), HasSubstr("database 16"));
  Ask("SET here before");
  EXPECT_THAT(Import(Commands({"SWAPDB 0 1"})), HasSubstr("swapdb"));
  EXPECT_THAT(Import("port 6379\n"), HasSubstr("neither an RDB file"));
  EXPECT_THAT(Ask("DYN.IMPORT FILE " + directory_.path()), HasSubstr("0 manifests"));
  EXPECT_THAT(Ask("DYN.IMPORT FILE /dev/zero"), HasSubstr("no regular file"));
}

}  // namespace

}  // namespace cartwheel::server::importer_test
