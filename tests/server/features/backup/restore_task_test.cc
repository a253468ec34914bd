// Backups and restores of one, three and five nodes, as their clients see them.
#include <algorithm>
#include <filesystem>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/features/backup/catalog.h"
#include "server/text/iso_time.h"
#include "tests/server/features/random_keys.h"
#include "tests/storage/storage_testing.h"

namespace cartwheel::server::restore_task_test {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

constexpr int64_t kSecond = 1'000'000;

class RestoreOf : public testing::TestWithParam<size_t> {
 protected:
  std::string Run(const std::string& line, size_t node = 0) {
    return ToString(nodes_.Ask(node, line));
  }
  void Write(int commands) {
    while (commands-- > 0) {
      const std::string command = RandomCommand(random_);
      if (may_flush_ || !command.starts_with("FLUSH")) nodes_.Ask(0, command);
    }
  }
  std::string TimeOfNow() { return FormatIsoTime(nodes_.at(0).now().unix_ms()); }
  // Returns the time of a full backup of the present keys.
  std::string BackUp() {
    EXPECT_EQ(Run("DYN.BACKUP NOW"), "OK");
    std::string time = TimeOfNow();
    nodes_.Advance(5'000);
    return time;
  }
  void Restore(const std::string& words) {
    EXPECT_THAT(Run("DYN.BACKUP RESTORE " + words + " COMMIT", last()), HasSubstr("Restored "));
  }
  size_t last() const { return GetParam() - 1; }
  size_t BlockRecords() {
    size_t count = 0;
    for (size_t node = 0; node < GetParam(); ++node)
      count += nodes_.at(node).server().parts().replica.block_records().all().size();
    return count;
  }

  Random random_{GetParam() + static_cast<uint64_t>(GTEST_FLAG_GET(random_seed))};
  bool may_flush_ = true;
  storage::TempDirectory directory_;
  Nodes nodes_{GetParam(), directory_.path()};
};
INSTANTIATE_TEST_SUITE_P(Nodes, RestoreOf, testing::Values(1, 3, 5),
                         testing::PrintToStringParamName());

TEST_P(RestoreOf, BringsKeysOfEveryKindBack) {
  for (int round = 0; round < 3 && !HasFailure(); ++round) {
    Write(150);
    nodes_.Advance(4 * kSecond);
    const Contents then = nodes_.Show(0);
    const std::string time = TimeOfNow();
    nodes_.Advance(5'000);
    Write(100);
    Restore(time);
    EXPECT_EQ(nodes_.Show(0), then) << "in round " << round;
  }
  nodes_.Advance(kSecond);
  EXPECT_EQ(BlockRecords(), 0U);
}

TEST_P(RestoreOf, BringsCollectionsOfSeveralParcelsBackWithTheirExpiry) {
  for (const char* const command :
       {"'hset', KEYS[1], i, v", "'rpush', KEYS[1], v", "'zadd', KEYS[1], i % 7, v",
        "'xadd', KEYS[1], '*', 'f', v", "'setrange', KEYS[1], 400 * i, v"}) {
    const std::string key(command + 1, 4);
    Run(fmt::format(
        R"(EVAL "for i = 1, 1200 do local v = i .. string.rep('.', 300) redis.call({}) end" 1 {})",
        command, key));
    Run("EXPIRE " + key + " 9000");
  }
  const Contents then = nodes_.Show(0);
  const std::string time = BackUp();
  Run("HSET hset 5000 new");
  Run("SET rpus string");
  Run("DEL zadd");
  Restore(time);
  EXPECT_TRUE(nodes_.Show(0) == then);
  Run("LSET xadd 0 none");
  Run("SET rpus string");
  Run("DEL hset");
  Restore(time + " MISSING");
  EXPECT_EQ(Run("GET rpus") + Run("HLEN hset"), R"("string"(integer) 1200)");
}

TEST_P(RestoreOf, KeepsSiblingsAndWhichOneIsShown) {
  for (const char* const value : {"milk", "bread", "eggs"}) {
    Run(std::string("DYN.SET cart ") + value);
    nodes_.Advance(5'000);
  }
  const std::string time = BackUp();
  Run("SET cart one");
  Restore(time);
  EXPECT_EQ(Run("GET cart"), R"("eggs")");
  EXPECT_THAT(Run("DYN.GET cart"), testing::AllOf(HasSubstr("milk"), HasSubstr("bread"),
                                                  testing::Not(HasSubstr("\"one\""))));
}

// Each flush takes a moment, from which the full backup then reads on.
TEST_P(RestoreOf, AFullBackupOfSeveralMomentsIsThatOfItsLastOne) {
  may_flush_ = false;
  BackUp();
  Run(R"(EVAL "for i = 1, 5000 do redis.call('hset', KEYS[1], i, string.rep('.', 300)) end" 1 large)");
  Write(100);
  nodes_.Advance(4 * kSecond);
  nodes_.at(0).Receive("operator", "DYN.BACKUP NOW\r\n");
  nodes_.at(0).Receive("flusher", "SELECT 5\r\n");
  for (int i = 0; i < 300 && nodes_.at(0).Take("operator").empty(); ++i) {
    Write(3);
    Run(fmt::format("HSET large {} {}", random_.Below(6000),
                    std::string(random_.Below(600), 'x') + '.'));
    if (i % 4 == 0 && i < 40) nodes_.at(0).Receive("flusher", "FLUSHDB\r\n");
    nodes_.Advance(1'000);
  }
  nodes_.Advance(4 * kSecond);
  const auto chain =
      Catalog::Read(*NewFileStore(directory_.path()))->ChainFor({RestoreTime::Kind::kLatest});
  EXPECT_LT(chain->front().first, chain->front().number);
  const Contents then = nodes_.Show(0);
  Restore("LATEST");
  EXPECT_TRUE(nodes_.Show(0) == then);
}

TEST_P(RestoreOf, RunsAloneAndCanBeCancelled) {
  Run("SET key then");
  const std::string time = BackUp();
  Run("SET key now");
  nodes_.at(0).Receive("operator", "DYN.BACKUP RESTORE " + time + " COMMIT\r\n");
  for (int i = 0; i < 1000 && BlockRecords() == 0; ++i) nodes_.Advance(100);
  nodes_.at(last()).Receive("second", "DYN.BACKUP RESTORE LATEST COMMIT\r\n");
  EXPECT_EQ(Run("DYN.BACKUP CANCEL", last()), "OK");
  nodes_.Advance(3 * kSecond);
  EXPECT_EQ(nodes_.at(0).Take("operator"),
            "-ERR the restore was cancelled; nothing has changed\r\n");
  EXPECT_EQ(Run("GET key"), R"("now")");
  EXPECT_EQ(BlockRecords(), 0U);
  EXPECT_THAT(Run("DYN.BACKUP CANCEL"), HasSubstr("no restore runs"));
}

TEST_P(RestoreOf, NoStepOfTheClockHidesOrPrunesAMoment) {
  constexpr int64_t kYear = int64_t{365} * 86'400 * kSecond;
  if (GetParam() > 1) GTEST_SKIP() << "a cluster outvotes the clock of one node";
  Run("SET key first");
  const std::string first = BackUp();
  for (const int64_t step_us : {kYear, -kYear}) {
    nodes_.at(0).JumpWall(step_us);
    Run("SET key in-step");
    BackUp();
    nodes_.Advance(130 * kSecond);
    nodes_.at(0).JumpWall(-step_us);
    nodes_.Advance(4 * kSecond);
    const std::string time = TimeOfNow();
    nodes_.Advance(5'000);
    Run("SET key later");
    Restore(time);
    EXPECT_EQ(Run("GET key"), R"("in-step")");
    Restore(first);
    EXPECT_EQ(Run("GET key"), R"("first")");
  }
}

TEST_P(RestoreOf, AFlushWithoutAMomentIsRefused) {
  Run("SET key value");
  BackUp();
  EXPECT_THAT(Run(R"~(EVAL "redis.call('flushall')" 0)~"),
              HasSubstr("cannot flush while backups are on"));
  Nodes other(GetParam() == 1 ? 3 : 1, directory_.path());
  other.Advance(3 * kSecond);
  other.Ask(0, "SET key value");
  EXPECT_THAT(other.Ask(0, "FLUSHALL").text, HasSubstr("backups of another cluster"));
  for (const char* const line : {"MULTI", "FLUSHDB"}) other.Ask(0, line);
  EXPECT_THAT(other.Ask(0, "EXEC").text, StartsWith("EXECABORT"));
  EXPECT_EQ(other.Ask(0, "DBSIZE").integer + nodes_.Ask(0, "DBSIZE").integer, 2);
}

}  // namespace
}  // namespace cartwheel::server::restore_task_test
