#include <set>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/calls/long_replies.h"
#include "server/features/transfer/rdb_parser.h"
#include "tests/random.h"
#include "tests/server/cluster_tester.h"

namespace cartwheel::server::exporter_test {
namespace {

constexpr int64_t kSecondUs = 1'000'000;
using Keys = std::multiset<std::string>;

void BeginExport(ClusterTester& cluster, size_t node) {
  EXPECT_EQ(cluster.at(node).Run("backup", "REPLCONF capa eof"), "OK");
  cluster.at(node).Receive("backup", "SYNC\r\n");
}

// Returns nullopt unless the client has a whole file.
std::optional<Keys> Exported(ClusterTester& cluster, size_t node) {
  const std::string reply = cluster.at(node).Take("backup");
  std::string_view rest = std::string_view(reply).substr(reply.find('\n') + 1);
  Keys keys;
  for (RdbParser parser;; rest.remove_prefix(parser.consumed())) {
    const auto status = parser.Parse(rest);
    if (status == RdbParser::Status::kEnd) return keys;
    if (parser.consumed() == 0) return std::nullopt;
    if (status == RdbParser::Status::kPiece) keys.insert(parser.piece().key);
  }
}

TEST(Exporter, EachKeyIsThereOnceThoughOwnersAreAwayForAWhile) {
  ClusterTester cluster(5);
  Keys keys;
  std::string line = "MSET";
  for (int i = 0; i < 1500; ++i) line += ' ' + *keys.insert(std::to_string(i)) + " v";
  ASSERT_EQ(cluster.Run(0, line), "OK");
  cluster.CutOff(1);
  cluster.CutOff(2);
  BeginExport(cluster, 0);
  cluster.Advance(2 * kSecondUs);
  EXPECT_TRUE(cluster.at(0).connected("backup"));
  cluster.HealAll();
  cluster.Advance(3 * kSecondUs);
  EXPECT_EQ(Exported(cluster, 0), keys);
}

TEST(Exporter, TheLogCountsTheKeysWhoseSiblingsAreLeftOut) {
  ClusterTester cluster(3);
  for (const char* line : {"DYN.SET cart milk", "DYN.SET cart eggs", "SET k v", "EXPIRE k 100"})
    cluster.Run(0, line);
  testing::internal::CaptureStdout();
  BeginExport(cluster, 1);
  cluster.Advance(kSecondUs);
  EXPECT_THAT(testing::internal::GetCapturedStdout(),
              testing::ContainsRegex("Keys with other siblings: 1, such as .*cart"));
  EXPECT_EQ(Exported(cluster, 1), (Keys{"cart", "k"}));
}

TEST(Exporter, OwnersThatHaveLostTheirDataGiveNoFile) {
  ClusterTester cluster(3);
  cluster.Run(0, "SET k v");
  cluster.LoseData(0);
  cluster.LoseData(1);
  cluster.Heal(0, 1);
  cluster.Settle();
  BeginExport(cluster, 0);
  cluster.Advance(12 * kSecondUs);
  EXPECT_FALSE(cluster.at(0).connected("backup"));
  EXPECT_EQ(Exported(cluster, 0), std::nullopt);
}

TEST(Exporter, AKeyOfAnotherNodeComesInPartsHoweverLongThatNodeTakes) {
  constexpr size_t kFraming = 36;  // of the reply, which then fills a part exactly
  for (const size_t bytes : {kLongReplyPart - kFraming, 5 * kLongReplyPart / 2}) {
    ClusterTester cluster(4);
    const auto nodes = cluster.NodesFor("k");
    Random random(1);
    std::string value(bytes, 0);
    for (char& c : value) c = static_cast<char>(random.Below(256));
    cluster.at(nodes[0]).Receive("writer", "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$" +
                                               std::to_string(bytes) + "\r\n" + value + "\r\n");
    cluster.Settle();
    const auto asked =
        static_cast<size_t>(
            cluster.at(nodes[3]).server().parts().member.node().routing().NearestOwnerOf(
                {0, "k"})) -
        1;
    cluster.Stall(asked);
    cluster.at(nodes[3]).Receive("backup", "DYN.DUMP k\r\n");
    cluster.Advance(2 * kSecondUs);
    EXPECT_EQ(cluster.at(nodes[3]).Take("backup").size(), 0U);
    cluster.Resume(asked);
    cluster.Advance(kSecondUs);
    const std::string reply = cluster.at(nodes[3]).Take("backup");
    EXPECT_TRUE(reply.contains(value));
    EXPECT_GE(reply.size(), kLongReplyPart);
  }
}

}  // namespace

}  // namespace cartwheel::server::exporter_test
