// What clients and operators see of collections in a cluster. tests/sim/item_world.h has the rules
// of concurrent commands.
#include <array>
#include <map>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/random.h"
#include "tests/server/cluster_tester.h"

namespace cartwheel::server::collections_in_cluster_test {
namespace {

using testing::HasSubstr;

constexpr int64_t kSecond = 1'000'000;

class CollectionsInACluster : public testing::Test {
 protected:
  // The first owner of k runs one command and the second one the other, later.
  void Concurrently(const std::string& first, const std::string& second) {
    cluster_.CutOff(nodes_[0]);
    Run("DYN.QUORUM R 1 W 1 " + first);
    cluster_.Advance(5'000);
    cluster_.Run(nodes_[1], second);
    cluster_.HealAll();
    cluster_.Advance(kSecond);
  }
  std::string Run(const std::string& line) { return cluster_.Run(nodes_[0], line); }
  resp::Reply Ask(const std::string& line) { return cluster_.Ask(nodes_[0], "client", line); }
  static std::string Field(const resp::Reply& map, std::string_view name) {
    for (size_t i = 0; i < map.elements.size(); i += 2) {
      if (map.elements[i].text == name) return resp::ToString(map.elements[i + 1]);
    }
    return "no such field";
  }
  const cluster::Container& StoredAt(size_t owner) {
    return *cluster_.at(nodes_[owner])
                .server()
                .parts()
                .replica.LoadContainer({0, "k"}, loaded_[owner])
                .value();
  }

  std::map<size_t, cluster::Loaded> loaded_;  // by owner

  ClusterTester cluster_{3};
  const std::vector<size_t> nodes_ = cluster_.NodesFor("k");
};

TEST_F(CollectionsInACluster, DynCommandsShowTheVersionsOfAnItem) {
  Concurrently("ZADD k 1 m 7 other", "ZADD k 2 m");
  EXPECT_EQ(resp::ToString(Ask("DYN.GET k m").elements.at(1)), "1) \"2\"\n2) \"1\"");
  const resp::Reply info = Ask("DYN.KEYINFO k");
  EXPECT_EQ(Field(info, "state"), "\"live\"");
  EXPECT_EQ(Field(info, "items"), "(integer) 2");
  EXPECT_EQ(Field(info, "items_with_siblings"), "(integer) 1");
}

TEST_F(CollectionsInACluster, ConflictsNameTheItemThatWasHiddenOrReplaced) {
  Concurrently("HSET k f first g other", "HSET k f second");
  Run("HGET k g");
  EXPECT_EQ(Run("DYN.CONFLICTS LEN"), "(integer) 0");
  EXPECT_EQ(Run("HGET k f"), "\"second\"");
  Run("HSET k f third");
  const resp::Reply conflicts = Ask("DYN.CONFLICTS GET");
  ASSERT_EQ(conflicts.elements.size(), 2U);
  EXPECT_EQ(Field(conflicts.elements[0], "what"), "\"superseded\"");
  EXPECT_EQ(Field(conflicts.elements[1], "what"), "\"hidden\"");
  EXPECT_EQ(Field(conflicts.elements[1], "item"), "\"f\"");
  EXPECT_EQ(Field(conflicts.elements[1], "bytes"), "(integer) 5");
}

TEST_F(CollectionsInACluster, ResetCountsGoThoughTheKeyIsNeverQuiet) {
  constexpr int kRounds = 300;
  for (int i = 0; i < kRounds; ++i) {
    Run("HSET k f 0");
    Run("HINCRBY k f 1");
    cluster_.Advance(100'000);
  }
  EXPECT_EQ(Run("HGET k f"), "\"1\"");
  for (size_t owner = 0; owner < 3; ++owner) {
    EXPECT_LT(StoredAt(owner).element_counters.at(0).counter.entries().size(), kRounds / 2U);
  }
}

TEST(IncrementsInACluster, GiveTheScoresOfOneNode) {
  for (const size_t nodes : {3, 5}) {
    ClusterTester cluster(nodes);
    ServerTester alone;
    Random random(nodes);
    constexpr std::array kScores = {"0.1", "0.7", "-0.3", "1", "3", "1e20", "-1e20", "1e-9"};
    for (int step = 0; step < 600; ++step) {
      const std::string name = std::to_string(random.Below(6));
      const std::string score = kScores[random.Below(kScores.size())];
      const std::array changes = {"ZINCRBY z " + score, std::string("ZINCRBY z 2"),
                                  "ZADD z " + score};
      const std::string change = changes[random.Below(changes.size())] + ' ' + name;
      for (const std::string& line : {change, std::string("ZRANGE z 0 -1 WITHSCORES")})
        ASSERT_EQ(cluster.Run(random.Below(nodes), line), alone.Run("client", line)) << change;
    }
  }
}

TEST_F(CollectionsInACluster, HugeIncrementsOfAScoreStayFinite) {
  Run("ZADD k -1e308 m");
  Run("ZINCRBY k 1e308 m");
  Run("ZINCRBY k 1e308 m");
  EXPECT_EQ(Run("ZSCORE k m"), "\"1e+308\"");
}

TEST_F(CollectionsInACluster, AnExpiredOneGoesOnceAllOwnersAreBack) {
  Run("SADD k a");
  Run("PEXPIRE k 100");
  cluster_.CutOff(nodes_[0]);
  cluster_.Advance(3 * kSecond);
  EXPECT_FALSE(StoredAt(1).IsDeleted());
  cluster_.HealAll();
  cluster_.Advance(11 * kSecond);
  for (size_t owner = 0; owner < 3; ++owner) EXPECT_TRUE(StoredAt(owner).IsDeleted());
  EXPECT_THAT(Ask("INFO stats").text, HasSubstr("expired_keys:1\r\n"));
}

TEST_F(CollectionsInACluster, ALaterExpiryThatOneOwnerKnowsKeepsTheItems) {
  Run("SADD k a");
  Run("PEXPIRE k 100");
  cluster_.CutOff(nodes_[0]);
  EXPECT_EQ(Run("DYN.QUORUM R 1 W 1 EXPIRE k 100"), "(integer) 1");
  cluster_.Advance(3 * kSecond);
  cluster_.HealAll();
  cluster_.Advance(kSecond);
  EXPECT_EQ(cluster_.Run(nodes_[1], "SCARD k"), "(integer) 1");
}

// Or it would be the expiry of the next collection, which an owner makes that has forgotten it.
TEST_F(CollectionsInACluster, AnExpiryGoesWithTheLastItem) {
  Run("SADD k a");
  Concurrently("EXPIRE k 100", "SREM k a");
  for (size_t owner = 0; owner < 3; ++owner) EXPECT_TRUE(StoredAt(owner).elements.empty());
}

TEST_F(CollectionsInACluster, AChangeOfItemsKeepsTheExpiryThatItsScriptGave) {
  EXPECT_EQ(Run("EVAL \"redis.call('HSET', KEYS[1], 'a', 1) redis.call('EXPIRE', KEYS[1], 100) "
                "redis.call('HSET', KEYS[1], 'b', 2) return redis.call('TTL', KEYS[1])\" 1 k"),
            "(integer) 100");
}

}  // namespace
}  // namespace cartwheel::server::collections_in_cluster_test
