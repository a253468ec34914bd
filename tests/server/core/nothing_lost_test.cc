// What clients of a cluster see where data could get lost, or deleted data come back. The tests use
// commands and faults alone, so they hold however the nodes are built.
#include <algorithm>
#include <string>
#include <tuple>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cluster/record/store_key.h"
#include "tests/server/cluster_tester.h"
#include "tests/server/large_collections.h"

namespace cartwheel::server::nothing_lost_test {
namespace {

using storage::Keyspace;
using testing::AnyOf;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

constexpr int64_t kSecond = 1'000'000;
// Until the owners have forgotten a deletion.
constexpr int64_t kForgotten = 15 * kSecond;

// What gets another last byte. After a move, a search for the right key does not meet the record.
enum class Harm : uint8_t { kRecord, kStoreKey, kStoreKeyAndMove };

// Nodes are numbered by their place for the key k: 0 to 2 own it.
class Nodes : public testing::Test {
 protected:
  explicit Nodes(size_t count, uint64_t page_bytes = 1024)
      : cluster_(count, {}, WithPagesOf(page_bytes)) {}

  std::string Run(size_t node, const std::string& line, std::string_view client = "client") {
    return cluster_.Run(nodes_[node], client, line);
  }
  ServerTester& At(size_t node) { return cluster_.at(nodes_[node]); }
  void CutOff(size_t node) { cluster_.CutOff(nodes_[node]); }
  void Heal(size_t a, size_t b) { cluster_.Heal(nodes_[a], nodes_[b]); }
  // Returns a key whose first owner is this node.
  std::string KeyAt(std::string key, size_t owner) {
    while (cluster_.NodesFor(key)[0] != nodes_[owner]) key += "+";
    return key;
  }
  // Returns a key that neither node 0 nor node 1 owns. For that, nodes 1 and 2 may swap their
  // numbers.
  std::string KeyOfOthers(const std::string& stem) {
    for (int i = 0; i < 2; ++i, std::swap(nodes_[1], nodes_[2])) {
      for (std::string key = stem; key.size() < 200; key += "+") {
        const std::vector<size_t> owners = cluster_.NodesFor(key);
        if (std::none_of(owners.begin(), owners.begin() + 3,
                         [&](size_t node) { return node == nodes_[0] || node == nodes_[1]; }))
          return key;
      }
    }
    ADD_FAILURE() << "there is no such team";
    return stem;
  }
  std::string Exec(size_t node, const std::vector<std::string>& lines) {
    Run(node, "MULTI");
    for (const std::string& line : lines) Run(node, line);
    return Run(node, "EXEC");
  }
  void Damage(size_t node, Harm harm) {
    Damage(node, StoreKeysOf(At(node), Keyspace::kData).back(), harm);
  }
  void Damage(size_t node, std::string store_key, Harm harm) {
    StagedEngine& engine = At(node).engine();
    const std::string right_key = store_key;
    std::string record(*engine.Get(Keyspace::kData, store_key));
    (harm == Harm::kRecord ? record : store_key).back() ^= 1;
    if (harm == Harm::kStoreKey) {
      engine.DamageKey(right_key, store_key);
    } else {
      engine.Delete(Keyspace::kData, right_key);
      engine.Put(Keyspace::kData, store_key, record);
    }
    cluster_.Settle();
  }

  ClusterTester cluster_;
  std::vector<size_t> nodes_ = cluster_.NodesFor("k");
};

// ---- a damaged disk

class DamagedDisk : public Nodes {
 protected:
  DamagedDisk() : Nodes(3, 64) {}

  void ExpectEverywhere(const std::string& line, const std::string& reply) {
    cluster_.Advance(10 * kSecond);
    for (size_t node = 0; node < 3; ++node)
      EXPECT_EQ(Run(node, "DYN.QUORUM R 1 " + line), reply) << node;
  }
};

TEST_F(DamagedDisk, ARecordIsFetchedAgainOnceItsDamageIsMet) {
  Run(0, "RPUSH k a b c");
  Damage(0, Harm::kRecord);
  EXPECT_EQ(Run(0, "RPUSH k d"), "(integer) 4");
  ExpectEverywhere("LLEN k", "(integer) 4");
}

TEST_F(DamagedDisk, ATombstoneGoesOnceItsDamageIsMet) {
  Run(0, "SET k v");
  Run(0, "DEL k");
  Damage(0, Harm::kRecord);
  EXPECT_EQ(Run(0, "GET k"), "(nil)");
  cluster_.Advance(10 * kSecond);
  EXPECT_THAT(StoreKeysOf(At(0), Keyspace::kData), testing::IsEmpty());
}

TEST_F(DamagedDisk, APageIsFetchedAgainOnceItsDamageIsMet) {
  Run(0, "RPUSH k" + NumberedItems(0, 300));
  Damage(0, Harm::kRecord);
  Run(0, "LINDEX k -1");
  ExpectEverywhere("LINDEX k -1", "\"m299\"");
}

TEST_F(DamagedDisk, APageUnderAWrongHashDoesNotTakeTheRightOneWithIt) {
  Run(0, "RPUSH k" + NumberedItems(0, 300));
  storage::Engine& engine = At(0).engine();
  std::string store_key = StoreKeysOf(At(0), Keyspace::kData).back();
  const std::string page(*engine.Get(Keyspace::kData, store_key));
  const std::string items = Run(0, "LRANGE k 0 -1");
  engine.Delete(Keyspace::kData, store_key);
  store_key[4] ^= 1;
  engine.Put(Keyspace::kData, store_key, page);
  cluster_.Settle();
  Run(0, "LINDEX k -1");
  ExpectEverywhere("LLEN k", "(integer) 300");
  ExpectEverywhere("LRANGE k 0 -1", items);
  EXPECT_FALSE(engine.Get(Keyspace::kData, store_key));
}

// The coordinator has read all its records, and has the term and the lease, before the damage.
class DamagedCoordinator : public DamagedDisk, public testing::WithParamInterface<Harm> {
 protected:
  void DamageAfter(const std::string& line) {
    Run(1, line, "earlier");
    Run(0, "CLUSTER VERIFY");
    Run(0, "EVAL \"return redis.call('get', 'k')\" 0", "earlier");
    Run(0, "GET k", "earlier");
    cluster_.Advance(kSecond / 10);
    Damage(0, GetParam());
  }
  // A decision is refused while the coordinator mends its replica.
  std::string Decide(const std::string& line) {
    const std::string reply = Run(0, line);
    if (!reply.starts_with("(error) NOREPLICAS")) return reply;
    cluster_.Advance(5 * kSecond);
    return Run(0, line);
  }
};

TEST_P(DamagedCoordinator, ShowsTheValueToARead) {
  DamageAfter("SET k a");
  EXPECT_EQ(Run(0, "GET k"), "\"a\"");
  ExpectEverywhere("DBSIZE", "(integer) 1");
  EXPECT_THAT(StoreKeysOf(At(0), Keyspace::kData), testing::SizeIs(1));
}

TEST_P(DamagedCoordinator, ShowsTheValueToAnUpdate) {
  DamageAfter("SET k a");
  EXPECT_EQ(Run(0, "APPEND k b"), "(integer) 2");
  ExpectEverywhere("GET k", "\"ab\"");
}

TEST_P(DamagedCoordinator, ShowsTheCountToAnIncrement) {
  DamageAfter("INCRBY k 5");
  EXPECT_EQ(Run(0, "INCR k"), "(integer) 6");
  ExpectEverywhere("GET k", "\"6\"");
}

TEST_P(DamagedCoordinator, ShowsAnUndeclaredKeyToAScript) {
  DamageAfter("SET k a");
  EXPECT_EQ(Decide("EVAL \"return redis.call('append', 'k', 'b')\" 0"), "(integer) 2");
  ExpectEverywhere("GET k", "\"ab\"");
}

TEST_P(DamagedCoordinator, GivesNobodyALockThatIsHeld) {
  DamageAfter("SET k anna NX");
  EXPECT_EQ(Decide("SET k ben NX"), "(nil)");
  ExpectEverywhere("GET k", "\"anna\"");
}

TEST_P(DamagedCoordinator, ReplacesTheValueThatItHasLost) {
  DamageAfter("SET k old");
  EXPECT_EQ(Run(1, "SET k new PX 500"), "OK");
  ExpectEverywhere("GET k", "(nil)");
}

TEST_P(DamagedCoordinator, ReplacesACountOnlyWhenAMajorityHasTheKey) {
  DamageAfter("INCRBY k 5");
  CutOff(2);
  EXPECT_THAT(Run(0, "MSET k 1 {k}2 2"), StartsWith("(error) NOREPLICAS"));
  cluster_.HealAll();
  EXPECT_EQ(Decide("MSET k 1 {k}2 2"), "OK");
  ExpectEverywhere("GET k", "\"1\"");
}

TEST_P(DamagedCoordinator, KeepsTheOrderOfAPipeline) {
  DamageAfter("SET k old");
  At(1).Receive("client", "SET k a\r\nAPPEND k b\r\nSET k c\r\nAPPEND k d\r\nGET k\r\n");
  cluster_.Advance(kSecond);
  EXPECT_EQ(At(1).Take("client"), "+OK\r\n:2\r\n+OK\r\n:2\r\n$2\r\ncd\r\n");
}

INSTANTIATE_TEST_SUITE_P(RecordOrStoreKey, DamagedCoordinator,
                         testing::Values(Harm::kRecord, Harm::kStoreKey));

class DamagedDiskOfFive : public Nodes {
 protected:
  DamagedDiskOfFive() : Nodes(5) {}
};

TEST_F(DamagedDiskOfFive, ASetFromANodeThatIsNoOwnerReplacesTheLostValue) {
  Run(1, "SET k old");
  cluster_.Advance(kSecond / 10);
  Damage(0, Harm::kStoreKey);
  EXPECT_EQ(Run(4, "SET k new PX 500"), "OK");
  cluster_.Advance(10 * kSecond);
  EXPECT_EQ(Run(1, "GET k"), "(nil)");
}

TEST_F(DamagedDiskOfFive, ASetGoesOnIfNoOtherOwnerAnswers) {
  Run(0, "SET k old");
  Damage(0, Harm::kRecord);
  CutOff(1);
  CutOff(2);
  EXPECT_EQ(Run(0, "SET k new"), "OK");
  cluster_.HealAll();
  cluster_.Advance(10 * kSecond);
  EXPECT_EQ(Run(1, "GET k"), "\"new\"");
}

TEST_F(DamagedDisk, ARecordUnderAWrongKeyIsNotTakenForADeletion) {
  Run(0, "RPUSH k a b c");
  Damage(1, Harm::kStoreKeyAndMove);
  Run(0, "RPUSH k d");
  Run(1, "DYN.QUORUM R 3 LLEN k");
  ExpectEverywhere("LLEN k", "(integer) 4");
}

class WrongKeyAtOwner : public DamagedDisk,
                        public testing::WithParamInterface<std::tuple<size_t, Harm>> {
 protected:
  static size_t owner() { return std::get<0>(GetParam()); }
  // The first record is the root, if there are pages.
  void DamageFirstRecord() {
    Damage(owner(), StoreKeysOf(At(owner()), Keyspace::kData).front(), std::get<1>(GetParam()));
  }
  void ExpectMembersAfterRepair(int count) {
    Run(owner(), "CLUSTER REPAIR");
    cluster_.Advance(10 * kSecond);
    for (size_t node = 0; node < 3; ++node) Run(node, "CLUSTER REPAIR");
    ExpectEverywhere("SCARD k", "(integer) " + std::to_string(count));
  }
};

TEST_P(WrongKeyAtOwner, LosesNoItemOfARecordThatOutgrowsIntoPages) {
  Run(0, "SADD k a b c");
  DamageFirstRecord();
  Run(0, "SADD k" + NumberedItems(0, 30));
  ExpectMembersAfterRepair(33);
}

TEST_P(WrongKeyAtOwner, LosesNoItemInThePagesOfARoot) {
  Run(0, "SADD k" + NumberedItems(0, 300));
  DamageFirstRecord();
  Run(0, "SADD k a b c");
  ExpectMembersAfterRepair(303);
}

TEST_P(WrongKeyAtOwner, LosesNoExpiryOfARoot) {
  Run(0, "SADD k" + NumberedItems(0, 300));
  Run(0, "EXPIREAT k 4000000000");
  DamageFirstRecord();
  Run(0, "SADD k a b c");
  ExpectMembersAfterRepair(303);
  ExpectEverywhere("EXPIRETIME k", "(integer) 4000000000");
}

INSTANTIATE_TEST_SUITE_P(CoordinatorAndFollower, WrongKeyAtOwner,
                         testing::Combine(testing::Values(0, 1),
                                          testing::Values(Harm::kStoreKey,
                                                          Harm::kStoreKeyAndMove)));

// ---- keys that a node uses, and does not own

class KeysOfOthers : public Nodes {
 protected:
  KeysOfOthers() : Nodes(5) {}
  const std::string own_ = KeyAt("own", 4);
};

TEST_F(KeysOfOthers, LeavesNothingAtTheNode) {
  Run(4, "SET k secret");
  EXPECT_EQ(Run(4, "BITOP OR " + own_ + " k"), "(integer) 6");
  Run(4, "DEL " + own_);
  cluster_.Advance(kForgotten);
  EXPECT_TRUE(At(4).server().parts().replica.IsEmpty());
}

TEST_F(KeysOfOthers, NoCommandFindsAKeyThatWasDeletedSince) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"SET k v", "COPY k " + own_ + " REPLACE"},
      {"SET k v", "BITOP OR " + own_ + " k"},
      {"SADD k a", "SUNIONSTORE " + own_ + " k"},
      {"ZADD k 1 a", "ZUNIONSTORE " + own_ + " 1 k"}};
  for (const auto& [make, use] : cases) {
    Run(4, make);
    EXPECT_EQ(Run(4, use), "(integer) 1");
    Run(4, "FLUSHALL");
    cluster_.Advance(kForgotten);
    EXPECT_EQ(Run(4, use, "another"), "(integer) 0") << use;
  }
}

// As release 0.2 left them. A start looks at the store as a change of the members does.
TEST_F(KeysOfOthers, RecordsThatStayedBehindGoAndBringNothingBack) {
  Run(0, "SET k secret");
  cluster::Replica& store = At(4).server().parts().replica;
  cluster::Loaded loaded;
  store.merger()
      .MergeCopy({0, "k"}, *At(0).server().parts().replica.LoadContainer({0, "k"}, loaded).value(),
                 {}, 0)
      .value();
  Run(0, "DEL k");
  cluster_.Advance(kForgotten);
  cluster::Node& node = At(4).server().parts().member.node();
  node.SetRing(node.ring(), OwnershipOf(node.ring(), node.self()),
               {.unix_ms = At(4).now().unix_ms(), .monotonic_us = At(4).now().monotonic_us});
  EXPECT_EQ(Run(4, "COPY k " + own_), "(integer) 0");
  cluster_.Advance(kSecond);
  for (size_t each = 0; each < 5; ++each)
    EXPECT_TRUE(At(each).server().parts().replica.IsEmpty()) << each;
}

TEST_F(KeysOfOthers, NoItemIsPoppedTwice) {
  Run(4, "RPUSH " + own_ + " urgent");
  Run(4, "RPUSH k job");
  EXPECT_THAT(Run(4, "LMPOP 2 " + own_ + " k LEFT"), HasSubstr("urgent"));
  EXPECT_EQ(Run(4, "LPOP k"), "\"job\"");
  cluster_.Advance(kForgotten);
  EXPECT_EQ(Run(4, "LMPOP 2 " + own_ + " k LEFT"), "(nil array)");
}

TEST(BorrowingByAStandIn, LeavesNothingThere) {
  ClusterTester cluster(7);
  const std::vector<size_t> nodes = cluster.NodesFor("k");
  for (size_t owner = 0; owner < 3; ++owner) cluster.CutOff(nodes[owner]);
  cluster.Advance(3 * kSecond);
  EXPECT_EQ(cluster.Run(nodes[3], "SADD k a"), "(integer) 1");
  EXPECT_EQ(cluster.Run(nodes[6], "SADD k a"), "(integer) 0");
  EXPECT_EQ(cluster.at(nodes[6]).server().parts().replica.RecordBytes({0, "k"}), 0U);
}

// ---- WATCH

class WatchOnFive : public Nodes {
 protected:
  WatchOnFive() : Nodes(5) {}
  const std::string other_ = KeyAt("other", 4);
};

TEST_F(WatchOnFive, HoldsWhateverTheTransactionHas) {
  for (const std::string& second :
       {"SET " + other_ + " v", "LPOP " + other_ + "{list}", std::string("SELECT 0")}) {
    for (const bool changes : {true, false}) {
      Run(4, "WATCH k");
      if (changes) Run(0, "SET k theirs");
      EXPECT_THAT(Exec(4, {"SET k mine", second}), StartsWith(changes ? "(nil array)" : "1) OK"));
      EXPECT_EQ(Run(1, "GET k"), changes ? "\"theirs\"" : "\"mine\"") << second;
    }
  }
}

TEST_F(WatchOnFive, HoldsForAKeyOfAnotherDatabase) {
  Run(4, "WATCH k");
  Run(4, "SELECT 1");
  Run(0, "SET k theirs");
  EXPECT_EQ(Exec(4, {"SET k mine"}), "(nil array)");
  EXPECT_EQ(Run(4, "EXISTS k"), "(integer) 0");
}

TEST_F(WatchOnFive, LetsOneOfTwoTransactionsOnSeveralSlotsRun) {
  for (const size_t node : {3, 4}) {
    const std::vector<std::string> lines = {"WATCH k", "MULTI", "INCR k", "INCR " + other_};
    for (const std::string& line : lines) Run(node, line);
  }
  for (const size_t node : {3, 4}) At(node).Receive("client", "EXEC\r\nPING\r\n");
  cluster_.Advance(kSecond);
  EXPECT_THAT((std::vector{At(3).Take("client"), At(4).Take("client")}),
              testing::UnorderedElementsAre("*2\r\n:1\r\n:1\r\n+PONG\r\n", "*-1\r\n+PONG\r\n"));
}

TEST_F(WatchOnFive, HoldsBesideACollectionThatIsTooLargeToBorrow) {
  const std::string large = KeyAt("large", 1);
  const std::string item(1 << 20, 'x');
  for (int i = 0; i < 17; ++i) {
    At(1).Receive("filler", "*3\r\n$5\r\nRPUSH\r\n$" + std::to_string(large.size()) + "\r\n" +
                                large + "\r\n$1048576\r\n" + item + "\r\n");
    cluster_.Settle();
  }
  for (const bool changes : {true, false}) {
    Run(4, "WATCH k");
    if (changes) Run(0, "SET k theirs");
    EXPECT_EQ(Exec(4, {"SET k mine", "LLEN " + large}),
              changes ? "(nil array)" : "1) OK\n2) (integer) 17");
  }
}

// ---- nodes that stand in

class StandIns : public Nodes {
 protected:
  StandIns() : Nodes(5) {}

  // Node 3 keeps a hint for node 2, of a value that all owners have deleted and forgotten.
  void LeaveOldHint(const std::string& write = "SET k old") {
    CutOff(2);
    Run(0, write, "writer");
    CutOff(3);
    for (const size_t node : {0, 1, 4}) Heal(2, node);
    cluster_.Advance(2 * kForgotten);
    Run(0, "DEL k", "writer");
    cluster_.Advance(kForgotten);
    CutOff(2);
    for (const size_t node : {0, 1, 4}) Heal(3, node);
    cluster_.Advance(2 * kSecond);
    ASSERT_GT(At(3).server().parts().replica.RecordBytes({0, "k"}), 0U);
    ASSERT_EQ(At(0).server().parts().replica.RecordBytes({0, "k"}), 0U);
  }
  // Node 4 reaches only node 2, which has missed the last write, and no longer doubts its copy.
  void LeaveOnlyOldCopy() {
    CutOff(4);
    Heal(2, 4);
    cluster_.Advance(12 * kSecond);
    EXPECT_EQ(Run(4, "GET k", "newcomer"), "\"old\"");
  }
  // Node 0 misses the writes, and then reaches only node 4, which knows nothing of the key.
  void HealFirstLinkAfter(const std::vector<std::string>& writes) {
    CutOff(0);
    for (const std::string& line : writes) Run(1, line, "writer");
    CutOff(4);
    Heal(0, 4);
    cluster_.Advance(2 * kSecond);
  }
};

TEST_F(StandIns, AnOldHintIsNotShown) {
  LeaveOldHint();
  cluster_.Stall(nodes_[1]);
  cluster_.Advance(2 * kSecond);
  EXPECT_EQ(Run(0, "GET k"), "(nil)");
}

// The hint makes node 0 look for damage. It then rebuilds, and cannot tell that the hint is old.
TEST_F(StandIns, AnOldHintIsNotShownByAnOwnerThatFindsDamageDuringTheRead) {
  LeaveOldHint();
  Run(0, "SET {k}other v", "writer");
  Damage(0, Harm::kRecord);
  cluster_.Stall(nodes_[1]);
  At(0).Receive("client", "GET k\r\n");
  cluster_.Advance(50'000);
  cluster_.Resume(nodes_[1]);
  cluster_.Advance(50'000);
  const std::vector<resp::Reply> replies = At(0).TakeReplies("client");
  ASSERT_EQ(replies.size(), 1U);
  EXPECT_EQ(ToString(replies[0]), "(nil)");
}

TEST_F(StandIns, AnOldHintIsNotCopiedByItsNodeNorByAnotherThatOwnsNothing) {
  const std::string destination = "{k}copy";
  LeaveOldHint();
  cluster_.Stall(nodes_[1]);
  EXPECT_THAT(Run(4, "COPY k " + destination), HasSubstr("CLUSTERDOWN"));
  cluster_.Resume(nodes_[1]);
  EXPECT_EQ(Run(3, "COPY k " + destination), "(integer) 0");
}

TEST_F(StandIns, AnOldHintOfALargeCollectionIsNotCopiedEither) {
  std::string push = "RPUSH k";
  for (int i = 0; i < 40; ++i) push += " " + std::string(100, 'x');
  const std::string destination = "{k}copy";
  LeaveOldHint(push);
  cluster_.Stall(nodes_[1]);
  for (const size_t node : {4, 3})
    EXPECT_THAT(Run(node, "COPY k " + destination), HasSubstr("CLUSTERDOWN"));
  cluster_.Resume(nodes_[1]);
  EXPECT_EQ(Run(3, "COPY k " + destination), "(integer) 0");
}

// An owner hears only the root of a large collection, and a root has no items.
TEST_F(StandIns, AHintOfACollectionThatHasGrownLargeCostsNoItem) {
  CutOff(2);
  CutOff(4);
  Run(0, "SADD k" + NumberedItems(0, 10));
  CutOff(3);
  Run(0, "SADD k" + NumberedItems(10, 1000));
  cluster_.LoseData(nodes_[1]);
  Heal(1, 0);
  Heal(1, 3);
  cluster_.Advance(kSecond);
  EXPECT_EQ(Run(3, "SCARD k"), "(integer) 1000");  // node 1 coordinates it, and asks 0 and 3
  Run(3, "SADD k last");
  cluster_.HealAll();
  cluster_.Advance(10 * kSecond);
  for (const size_t owner : {0, 1, 2}) EXPECT_EQ(Run(owner, "SCARD k"), "(integer) 1001");
}

TEST_F(StandIns, ThatKnowNothingLetNoUpdateMakeAnOldValueNew) {
  Run(0, "SET k old");
  Run(0, "SET {k}session anna");
  Run(0, "SADD {k}set a");
  HealFirstLinkAfter({"SET k new", "DEL {k}session", "SREM {k}set a"});
  for (const std::string line :
       {"EXPIRE {k}session 100", "COPY k {k}session REPLACE", "SADD {k}set a"})
    EXPECT_THAT(Run(0, line), StartsWith("(error) CLUSTERDOWN")) << line;
  cluster_.HealAll();
  cluster_.Advance(5 * kSecond);
  EXPECT_EQ(Run(2, "MGET k {k}session"), "1) \"new\"\n2) (nil)");
}

TEST_F(StandIns, LetWritesThatMergeGoOn) {
  HealFirstLinkAfter({"SADD k theirs"});
  EXPECT_EQ(Run(0, "SADD k mine"), "(integer) 1");
  EXPECT_EQ(Run(0, "INCR {k}count"), "(integer) 1");
  cluster_.HealAll();
  cluster_.Advance(5 * kSecond);
  EXPECT_EQ(Run(2, "SCARD k"), "(integer) 2");
}

TEST_F(StandIns, AConnectionGetsAnErrorRatherThanLessThanItsOwnWrite) {
  Run(0, "SET k old");
  CutOff(2);
  Run(4, "SET k new");
  LeaveOnlyOldCopy();
  for (const std::string line : {"GET k", "MGET k {k}other", "EXPIRE k 100"})
    EXPECT_THAT(Run(4, line), StartsWith("(error) CLUSTERDOWN")) << line;
  cluster_.HealAll();
  cluster_.Advance(2 * kSecond);
  EXPECT_EQ(Run(4, "GET k"), "\"new\"");
}

TEST_F(StandIns, AConnectionRemembersWhatItHasWrittenToSeveralKeys) {
  Run(0, "SET k old");
  CutOff(2);
  Run(4, "EVAL \"redis.call('set', KEYS[2], 'new')\" 2 {k}other k");
  LeaveOnlyOldCopy();
  for (const std::string line : {"GET k", "MGET {k}other k", "COPY k {k}other"})
    EXPECT_THAT(Run(4, line), StartsWith("(error) CLUSTERDOWN")) << line;
}

const std::vector<std::string> kReadsAtHolder = {
    "GET k",
    "MGET {k}other k",
    "SET k other NX GET",
    "MGET elsewhere k",
    "EVAL \"return redis.call('get', KEYS[1])\" 1 k",
    "EVAL \"redis.call('set', KEYS[1], 1) return redis.call('get', KEYS[2])\" 2 {k}other k",
    "EVAL \"return redis.call('mget', KEYS[1], KEYS[2])\" 2 elsewhere k",
    "EVAL \"redis.call('set', KEYS[1], 1) return redis.call('get', KEYS[2])\" 2 elsewhere k"};

TEST_F(StandIns, AConnectionRemembersWhatItHasReadAtTheHolder) {
  Run(0, "SET k old");
  CutOff(2);
  Run(0, "SET k new");
  for (const std::string& line : kReadsAtHolder) {
    cluster_.Advance(2 * kSecond);  // the holder gives its lease up
    EXPECT_THAT(Run(4, line, line), HasSubstr("new"));
  }
  LeaveOnlyOldCopy();
  for (const std::string& line : kReadsAtHolder)
    EXPECT_THAT(Run(4, "GET k", line), StartsWith("(error) CLUSTERDOWN")) << line;
}

TEST_F(StandIns, AConnectionRemembersWhatAnOwnerHasMissedThatIsNotAway) {
  Run(0, "SET k old");
  At(2).engine().is_disk_full = true;
  Run(0, "SET k new");
  for (const std::string& line : kReadsAtHolder) {
    cluster_.Advance(2 * kSecond);
    EXPECT_THAT(Run(4, line, line), HasSubstr("new"));
  }
  ASSERT_TRUE(At(0).server().parts().member.node().standings().has_nothing_to_say());
  CutOff(2);
  At(2).engine().is_disk_full = false;
  LeaveOnlyOldCopy();
  for (const std::string& line : kReadsAtHolder)
    EXPECT_THAT(Run(4, "GET k", line), StartsWith("(error) CLUSTERDOWN")) << line;
}

TEST_F(StandIns, AConnectionGoesOnOnceNoNodeHasItsWrite) {
  Run(4, "SET k v");
  for (const size_t owner : {0, 1, 2}) cluster_.LoseData(nodes_[owner]);
  cluster_.HealAll();
  cluster_.Advance(5 * kSecond);
  EXPECT_EQ(Run(4, "GET k"), "(nil)");
}

// ---- a cut heals

class Healing : public Nodes {
 protected:
  Healing() : Nodes(3) {}
};

TEST_F(Healing, AWriteIsNotSloppyForWhatAnOwnerHasSaidDuringTheCut) {
  cluster_.Mute(nodes_[1], nodes_[2]);
  cluster_.Mute(nodes_[2], nodes_[1]);
  CutOff(0);
  Run(2, "INCR k", "other");  // finds that node 1 is silent
  cluster_.Advance(5 * kSecond);
  const CallCounts& counts = At(2).server().parts().cluster_calls->coordinator().counts();
  const uint64_t sloppy = counts.sloppy_without_majority;
  const cluster::NodeId returning = ClusterTester::IdOf(nodes_[1]);
  const auto [first, last] = std::minmax(nodes_[0], nodes_[2]);
  const cluster::Standing old{.sequence = 1000,
                              .unreached = {ClusterTester::IdOf(first), ClusterTester::IdOf(last)},
                              .is_exact = true,
                              .without_way = {cluster::PartitionOfKey("k")}};
  At(2).server().ReceiveFromPeer(returning, old, At(2).now());
  At(2).Exchange("client", "INCR k\r\n");
  EXPECT_EQ(counts.sloppy_without_majority, sloppy);
}

// ---- "nothing was done"

class NothingWasDone : public Nodes {
 protected:
  NothingWasDone() : Nodes(5) {}
};

TEST_F(NothingWasDone, IsNotSaidOfAnMsetThatMayHaveWrittenAKey) {
  const std::string other = KeyOfOthers("other");
  for (const size_t node : {0, 2}) CutOff(node);
  cluster_.Advance(kSecond);
  cluster_.Freeze(nodes_[4]);
  const std::string reply = Run(3, "DYN.QUORUM PW 2 MSET k 1 " + other + " 1");
  EXPECT_THAT(reply, StartsWith("(error) UNCERTAIN"));
  EXPECT_THAT(reply, Not(HasSubstr("nothing")));
}

TEST_F(NothingWasDone, IsTrueOfAFlushThatOneTeamRefuses) {
  const std::string other = KeyOfOthers("other");
  Run(2, "MSET k 1 " + other + " 1");
  CutOff(0);
  EXPECT_THAT(Run(2, "DYN.QUORUM PW 3 FLUSHALL"), StartsWith("(error) NOREPLICAS"));
  EXPECT_EQ(Run(2, "EXISTS k " + other), "(integer) 2");
}

// ---- a large collection takes the place of another

class LargeRename : public Nodes {
 protected:
  LargeRename() : Nodes(3, 64) {
    Run(0, "SADD {k}new" + NumberedItems(0, 1000));
    Run(0, "SADD k old m7");
  }
  // One slice is written and acknowledged.
  void Step() {
    At(0).EndTurn();
    cluster_.Carry(nodes_[0], At(0).TakePeerOutput());
  }
  // What the owner shows by itself; nothing while it is at work on the key.
  std::string Shown(size_t node, const std::string& line) {
    return At(node).Exchange("reader" + std::to_string(++readers_),
                             "DYN.QUORUM R 1 " + line + "\r\n");
  }
  void BeginAndStep(int steps) {
    At(0).Receive("renamer", "RENAME {k}new k\r\n");
    for (int i = 0; i < steps; ++i) Step();
  }

  int readers_ = 0;
};

TEST_F(LargeRename, OtherNodesShowTheOldDestinationUntilTheWholeNewOne) {
  BeginAndStep(0);
  int old = 0;
  for (int step = 0; step < 1000 && At(0).Take("renamer").empty(); ++step) {
    Step();
    const std::string size = Shown(1, "SCARD k");
    ASSERT_THAT(size, AnyOf(":2\r\n", ":1000\r\n", ""));
    old += size == ":2\r\n" ? 1 : 0;
  }
  EXPECT_GT(old, 10);
  EXPECT_EQ(Run(1, "SMISMEMBER k old m7 m999"), "1) (integer) 0\n2) (integer) 1\n3) (integer) 1");
  EXPECT_EQ(Run(2, "SCARD k"), "(integer) 1000");
  EXPECT_EQ(Run(2, "EXISTS {k}new"), "(integer) 0");
}

TEST_F(LargeRename, ThatIsRefusedHalfwayLeavesBothKeysAndInTheEndNoPages) {
  BeginAndStep(10);
  cluster_.Freeze(nodes_[0]);
  CutOff(0);
  cluster_.Thaw(nodes_[0]);
  cluster_.Advance(2 * kSecond);
  EXPECT_THAT(At(0).Take("renamer"), StartsWith("-"));
  cluster_.HealAll();
  for (size_t node = 0; node < 3; ++node) {
    EXPECT_EQ(Run(node, "SCARD k"), "(integer) 2");
    EXPECT_EQ(Run(node, "SCARD {k}new"), "(integer) 1000");
  }
  Run(1, "DEL k {k}new");
  cluster_.Advance(150 * kSecond);  // until the actor of the slice that was taken back is closed
  for (size_t node = 0; node < 3; ++node)
    EXPECT_TRUE(At(node).server().parts().replica.IsEmpty()) << node;
}

TEST_F(LargeRename, WhoseNodeLosesItsDiskLeavesBothKeysAndCanBeRepeated) {
  BeginAndStep(10);
  cluster_.Freeze(nodes_[0]);
  cluster_.LoseData(nodes_[0]);
  cluster_.Thaw(nodes_[0]);
  cluster_.HealAll();
  cluster_.Advance(10 * kSecond);
  EXPECT_EQ(Run(0, "SCARD k"), "(integer) 2");
  EXPECT_EQ(Run(1, "RENAME {k}new k"), "OK");
  for (size_t node = 0; node < 3; ++node) EXPECT_EQ(Run(node, "SCARD k"), "(integer) 1000");
  Run(1, "DEL k");
  cluster_.Advance(240 * kSecond);
  for (size_t node = 0; node < 3; ++node)
    EXPECT_TRUE(At(node).server().parts().replica.IsEmpty()) << node;
}

TEST_F(LargeRename, LosesNoItemToATakeOver) {
  BeginAndStep(10);
  cluster_.Stall(nodes_[0]);
  cluster_.Cut(nodes_[0], nodes_[1]);
  EXPECT_EQ(Run(1, "DEL k"), "(integer) 1");
  Heal(0, 1);
  cluster_.Resume(nodes_[0]);
  cluster_.Advance(5 * kSecond);
  EXPECT_THAT(At(0).Take("renamer"), StartsWith("-"));
  for (size_t node = 0; node < 3; ++node) {
    EXPECT_EQ(Run(node, "SCARD k", "reader"), "(integer) 0");
    EXPECT_EQ(Run(node, "SCARD {k}new", "reader"), "(integer) 1000");
  }
}

}  // namespace
}  // namespace cartwheel::server::nothing_lost_test
