// A small change of a long string costs little at every owner, and zeros take no room.
#include <string>
#include <vector>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cluster/record/spliced_record.h"
#include "cluster/record/store_key.h"
#include "tests/server/cluster_tester.h"
#include "tests/server/large_collections.h"

namespace cartwheel::server::long_strings_test {
namespace {

using testing::StartsWith;

constexpr int64_t kSecond = 1'000'000;

class LongStrings : public testing::TestWithParam<size_t> {
 protected:
  LongStrings() : cluster_(GetParam(), {}, WithPagesOf(128)), nodes_(cluster_.NodesFor("{t}")) {
    Run(0, "SET {t}first 1 NX");  // owner 0 takes over
    cluster_.Advance(kSecond);
  }

  std::string Run(size_t node, std::string_view line) { return cluster_.Run(nodes_[node], line); }
  ServerTester& At(size_t node) { return cluster_.at(nodes_[node]); }
  std::string RecordAt(size_t owner, std::string_view key) {
    std::string store_key;
    cluster::EncodeStoreKey({0, key}, store_key);
    return std::string(At(owner).engine().Get(storage::Keyspace::kData, store_key).value_or(""));
  }
  void ExpectAtEachOwner(const std::string& key, const std::string& value) {
    for (size_t owner = 0; owner < 3; ++owner)
      EXPECT_TRUE(cluster_.Ask(nodes_[owner], "client", "DYN.QUORUM R 1 GET " + key).text == value)
          << owner;
  }

  ClusterTester cluster_;
  std::vector<size_t> nodes_;
};

TEST_P(LongStrings, SendOnlyWhatHasChanged) {
  std::string value(20'000, 'a');
  Run(0, "SET {t}k " + value);
  const std::string script =
      "EVAL \"redis.call('setrange', KEYS[1], 1, 'c') redis.call('append', KEYS[1], 'd') "
      "redis.call('expire', KEYS[1], 99) redis.call('incr', KEYS[2])\" 2 {t}k {t}n";
  const auto& statistics = At(1).server().parts().member.node().statistics();
  for (const std::string& line :
       {std::string("SETRANGE {t}k 0 b"), std::string("EXPIRE {t}k 100"), script}) {
    const size_t before = cluster_.bytes_between_nodes;
    const uint64_t in_place = statistics.changes_in_place;
    Run(0, line);
    EXPECT_LT(cluster_.bytes_between_nodes - before, 1500U) << line;
    EXPECT_EQ(statistics.changes_in_place, in_place + 1) << line;
  }
  ExpectAtEachOwner("{t}k", value.replace(0, 2, "bc") + "d");
  EXPECT_TRUE(cluster::PeekIsSpliced(RecordAt(2, "{t}k")));
}

TEST_P(LongStrings, ComeWholeToAnOwnerThatHasMissedASplice) {
  Run(0, "SETRANGE {t}k 999 a");
  cluster_.CutOff(nodes_[2]);
  Run(0, "SETRANGE {t}k 0 b");
  for (const size_t other : {0U, 1U}) cluster_.Heal(nodes_[other], nodes_[2]);
  Run(0, "SETRANGE {t}k 1 c");
  cluster_.HealAll();
  cluster_.Advance(2 * kSecond);
  ExpectAtEachOwner("{t}k", "bc" + std::string(997, '\0') + "a");
}

TEST_P(LongStrings, LoseTheSplicesOfAnEntryThatIsTakenBack) {
  const std::string value = "b" + std::string(999, 'a');
  Run(0, "SET {t}k " + std::string(1000, 'a'));
  Run(0, "SETRANGE {t}k 0 b");
  const std::string append = "EVAL \"return redis.call('append', KEYS[1], 'x')\" 1 {t}k\r\n";
  At(0).Receive("unlucky", append + append);
  At(0).EndTurn();
  At(0).Receive("unlucky", append + "EVAL \"redis.call('set', KEYS[1], 'y')\" 1 {t}k\r\n");
  At(0).EndTurn();
  At(0).TakePeerOutput();
  cluster_.CutOff(nodes_[0]);
  ASSERT_THAT(At(0).Take("unlucky"), StartsWith("-UNCERTAIN"));
  EXPECT_TRUE(At(0).server().parts().replica.Read({0, "{t}k"}, 0).value()->bytes == value);
  EXPECT_EQ(Run(1, "SETNX {t}other 1"), "(integer) 1");
  cluster_.HealAll();
  cluster_.Advance(2 * kSecond);
  ExpectAtEachOwner("{t}k", value);
}

TEST_P(LongStrings, ThatAreSparseTakeNoRoomForTheirZeros) {
  for (uint64_t user = 1; user <= 200; ++user)
    ASSERT_EQ(Run(user % 3, fmt::format("SETBIT {{t}}k {} 1", user * 21'000'000)), "(integer) 0");
  Run(1, "RENAME {t}k {t}day");
  for (size_t owner = 0; owner < 3; ++owner) {
    EXPECT_LT(cluster_.Ask(nodes_[owner], "client", "MEMORY USAGE {t}day").integer, 20'000);
    EXPECT_EQ(Run(owner, "DYN.QUORUM R 1 BITCOUNT {t}day"), "(integer) 200");
  }
  EXPECT_EQ(Run(2, "STRLEN {t}day"), "(integer) 525000001");
  EXPECT_EQ(Run(2, "BITPOS {t}day 1"), "(integer) 21000000");
}

TEST_P(LongStrings, StaySparseInATransaction) {
  Run(0, "SETBIT {t}k 8000000 1");
  for (const char* line :
       {"MULTI", "SETBIT {t}k 5 1", "RENAME {t}k {t}day", "SETBIT {t}day 99 1", "EXPIRE {t}day 99",
        "SETBIT {t}k 9000000 1", "SETBIT {t}k 1 1", "SETBIT {t}k 2 1", "EXEC"})
    Run(1, line);
  for (const std::string key : {"{t}k", "{t}day"}) {
    EXPECT_LT(cluster_.Ask(nodes_[2], "client", "MEMORY USAGE " + key).integer, 1000) << key;
    EXPECT_EQ(Run(2, "BITCOUNT " + key), "(integer) 3") << key;
  }
  EXPECT_EQ(Run(2, "TTL {t}day"), "(integer) 99");
}

TEST_P(LongStrings, ThatAreSparseCannotFillTheMemoryInOneCommand) {
  Run(0, "SETBIT {t}k 4000000000 1");
  for (const char* key : {"{t}a", "{t}b"}) Run(0, std::string("COPY {t}k ") + key);
  EXPECT_THAT(Run(2, "MGET {t}k {t}a {t}b"), StartsWith("(error) ERR the command needs all bytes"));
  EXPECT_THAT(Run(2, "SUNION {t}k {t}a {t}b"), StartsWith("(error) WRONGTYPE"));
}

TEST_P(LongStrings, AreCombinedInAnyForm) {
  Run(0, "SETBIT {t}sparse 800000 1");
  Run(0, "SETBIT {t}sparse 7 1");
  Run(0, "SET {t}plain a");
  EXPECT_EQ(Run(1, "BITOP XOR {t}k {t}plain {t}sparse {t}none"), "(integer) 100001");
  EXPECT_EQ(Run(2, "GETRANGE {t}k 0 0"), "\"`\"");
  EXPECT_EQ(Run(2, "BITPOS {t}k 1 1"), "(integer) 800000");
  EXPECT_EQ(Run(2, "BITCOUNT {t}k"), "(integer) 3");
}

INSTANTIATE_TEST_SUITE_P(Nodes, LongStrings, testing::Values(3, 5),
                         testing::PrintToStringParamName());

}  // namespace
}  // namespace cartwheel::server::long_strings_test
