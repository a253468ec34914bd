// A trim of many pages is one note in the root, and long ids of a stream do not fill one page.
#include <string>
#include <vector>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/random.h"
#include "tests/server/cluster_tester.h"
#include "tests/server/large_collections.h"

namespace cartwheel::server::trims_test {
namespace {

constexpr int64_t kSecond = 1'000'000;

class Trims : public testing::TestWithParam<size_t> {
 protected:
  Trims() : cluster_(GetParam(), {}, WithPagesOf(64)), nodes_(cluster_.NodesFor("{t}")) {
    Run(0, "SET {t}first 1 NX");  // owner 0 takes over
    cluster_.Advance(kSecond);
  }

  std::string Run(size_t node, std::string_view line) { return cluster_.Run(nodes_[node], line); }
  cluster::LargeCollection& LargeAt(size_t owner) {
    return *cluster_.at(nodes_[owner]).server().parts().replica.pages().Find({0, "{t}k"});
  }
  void AddEntries(int count, std::string_view id) {
    Run(0, fmt::format(
               "EVAL \"for i = 1, {} do redis.call('xadd', KEYS[1], '{}', 'f', i) end\" 1 {{t}}k",
               count, id));
  }
  void ExpectAtEachOwner(const std::string& read, const std::string& reply) {
    cluster_.Advance(kSecond);
    for (size_t owner = 0; owner < 3; ++owner)
      EXPECT_EQ(Run(owner, "DYN.QUORUM R 1 " + read), reply) << owner;
  }

  ClusterTester cluster_;
  std::vector<size_t> nodes_;
};

TEST_P(Trims, OfAStreamSendFewBytesAndLeaveItsGroups) {
  AddEntries(2000, "1-*");
  Run(0, "XGROUP CREATE {t}k g 0");
  Run(0, "XREADGROUP GROUP g ann COUNT 30 STREAMS {t}k >");
  for (const int left : {1000, 2}) {
    const size_t before = cluster_.bytes_between_nodes;
    EXPECT_EQ(Run(1, fmt::format("XTRIM {{t}}k MAXLEN {}", left)),
              left == 2 ? "(integer) 998" : "(integer) 1000");
    EXPECT_LT(cluster_.bytes_between_nodes - before, 3000U);
    ExpectAtEachOwner("XLEN {t}k", fmt::format("(integer) {}", left));
  }
  EXPECT_THAT(Run(2, "XRANGE {t}k - + COUNT 1"), testing::HasSubstr("1-1998"));
  EXPECT_THAT(Run(2, "XPENDING {t}k g"), testing::StartsWith("1) (integer) 30"));
  for (size_t owner = 0; owner < 3; ++owner) {
    EXPECT_EQ(LargeAt(owner).cleared.trims(), 1U);
    EXPECT_LT(LargeAt(owner).directory.pages(), 40U);
  }
}

// The model keeps its list in one record. Trims that go back and forth soon fill the root.
TEST_P(Trims, OfAListLeaveWhatAPlainListKeepsAloneAndInTransactions) {
  Random random(GetParam());
  ServerTester model(WithPagesOf(2048));
  int next = 0;
  const auto any_command = [&] {
    const int count = static_cast<int>(1 + random.Below(100));
    const std::vector<std::string> all = {"RPUSH {t}k" + NumberedItems(next, next + count),
                                          "LPUSH {t}k" + NumberedItems(next, next + count),
                                          fmt::format("LTRIM {{t}}k {} -1", count),
                                          fmt::format("LTRIM {{t}}k 0 -{}", count),
                                          fmt::format("LTRIM {{t}}k {} -{}", count / 2, count),
                                          "LRANGE {t}k 0 -1"};
    next += count;
    return all[random.Percent(15) ? random.Below(2) : random.Below(all.size())];
  };
  for (int i = 0; i < 150; ++i) {
    const size_t node = nodes_[random.Below(nodes_.size())];
    std::vector<std::string> lines = {any_command()};
    if (random.Percent(40)) lines = {"MULTI", any_command(), any_command(), any_command(), "EXEC"};
    for (const std::string& line : lines)
      ASSERT_EQ(cluster_.Run(node, line), model.Run("client", line)) << i;
  }
  ExpectAtEachOwner("LRANGE {t}k 0 -1", model.Run("client", "LRANGE {t}k 0 -1"));
}

TEST_P(Trims, LeaveAnItemThatWasPushedInACut) {
  Run(0, "RPUSH {t}k" + NumberedItems(0, 300));
  cluster_.CutOff(nodes_[2]);
  Run(2, "DYN.QUORUM W 1 R 1 LPUSH {t}k pushed");
  EXPECT_EQ(Run(0, "LTRIM {t}k -1 -1"), "OK");
  ASSERT_EQ(LargeAt(0).cleared.trims(), 1U);
  cluster_.HealAll();
  cluster_.Advance(5 * kSecond);
  ExpectAtEachOwner("LRANGE {t}k 0 -1", "1) \"pushed\"\n2) \"m299\"");
}

TEST_P(Trims, ThatAreTakenBackLeaveAllItems) {
  AddEntries(300, "1-*");
  ServerTester& coordinator = cluster_.at(nodes_[0]);
  coordinator.Receive("unlucky", "XTRIM {t}k MAXLEN 1\r\n");
  for (int turn = 0; turn < 5; ++turn) coordinator.EndTurn();
  coordinator.TakePeerOutput();
  ASSERT_EQ(LargeAt(0).cleared.trims(), 1U);
  cluster_.CutOff(nodes_[0]);
  EXPECT_EQ(Run(1, "SETNX {t}other 1"), "(integer) 1");
  cluster_.HealAll();
  cluster_.Advance(2 * kSecond);
  ExpectAtEachOwner("XLEN {t}k", "(integer) 300");
}

TEST_P(Trims, AndLongIdsKeepPagesSmall) {
  AddEntries(200, "20261229120000-*");
  Run(0, "XGROUP CREATE {t}k g 0");
  for (int i = 0; i < 100; ++i) {
    Run(1, "XADD {t}k 20261229120000-* f v");
    Run(2, "XREADGROUP GROUP g ann COUNT 2 STREAMS {t}k >");
  }
  cluster_.LoseData(nodes_[2]);
  cluster_.HealAll();
  cluster_.Advance(10 * kSecond);
  EXPECT_EQ(Run(1, "XTRIM {t}k MINID 20261229120000-150"), "(integer) 150");
  EXPECT_EQ(Run(1, "XACK {t}k g 20261229120000-77"), "(integer) 1");
  ExpectAtEachOwner("XLEN {t}k", "(integer) 150");
  EXPECT_THAT(Run(2, "XRANGE {t}k 20261229120000-170 + COUNT 1"), testing::HasSubstr("\"171\""));
  const cluster::PageDirectory& directory = LargeAt(0).directory;
  for (const auto* page = directory.From(cluster::kFirstPlace); page != nullptr;
       page = directory.Behind(page->range))
    ASSERT_LE(page->items, 4U);
}

INSTANTIATE_TEST_SUITE_P(Nodes, Trims, testing::Values(3, 5), testing::PrintToStringParamName());

}  // namespace
}  // namespace cartwheel::server::trims_test
