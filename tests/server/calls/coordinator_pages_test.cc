// What clients and operators see of large collections in a cluster. tests/sim/page_world.h has the
// rules of their replicas.
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/execute/stored_items.h"
#include "tests/server/cluster_tester.h"
#include "tests/server/large_collections.h"

namespace cartwheel::server::coordinator_pages_test {
namespace {

using testing::HasSubstr;

constexpr int64_t kSecond = 1'000'000;

class LargeInACluster : public testing::Test {
 protected:
  explicit LargeInACluster(size_t nodes = 3, uint64_t page_bytes = 64)
      : cluster_(nodes, {}, WithPagesOf(page_bytes)) {}

  std::string Run(const std::string& line, size_t owner = 0) {
    return cluster_.Run(nodes_[owner], line);
  }
  ServerTester& At(size_t owner) { return cluster_.at(nodes_[owner]); }
  uint64_t StoredAt(size_t owner, std::string_view key = "k") {
    cluster::Replica& store = At(owner).server().parts().replica;
    cluster::Loaded loaded;
    const auto value = store.Load({0, key}, 0, loaded).value();
    return value ? CountItems(store, loaded, value->type) : 0;
  }
  void DropHints() {
    cluster_.Advance(kSecond);  // until the entries have left the log
    for (size_t owner = 0; owner < 3; ++owner) At(owner).server().parts().replica.hints().Clear();
  }
  void ExpectNothingLeft() {
    cluster_.Advance(25 * kSecond);
    for (size_t node = 0; node < nodes_.size(); ++node)
      EXPECT_TRUE(At(node).server().parts().replica.IsEmpty()) << node;
  }

  ClusterTester cluster_;
  const std::vector<size_t> nodes_ = cluster_.NodesFor("k");
};

TEST_F(LargeInACluster, AReadBringsWhatItsCoordinatorHasMissed) {
  Run("ZADD k" + NumberedItems(0, 500, true));
  cluster_.Advance(kSecond);
  cluster_.CutOff(nodes_[2]);
  Run("ZADD k" + NumberedItems(500, 1000, true));
  Run("ZREMRANGEBYRANK k 0 99");
  DropHints();
  cluster_.HealAll();
  EXPECT_EQ(Run("ZSCORE k m777", 2), "\"777\"");
  EXPECT_LT(StoredAt(2), 520U);  // one page was enough
  At(2).Receive("other", "ZCARD k\r\n");
  EXPECT_EQ(Run("ZRANK k m999", 2), "(integer) 899");
  EXPECT_EQ(At(2).Take("other"), ":900\r\n");
}

TEST_F(LargeInACluster, OwnersThatCompareComeToTheSamePages) {
  Run("RPUSH k" + NumberedItems(0, 10));
  cluster_.Advance(kSecond);
  cluster_.CutOff(nodes_[2]);
  for (int i = 0; i < 20; ++i) Run("RPUSH k" + NumberedItems(0, 10));
  Run("LPOP k 100");
  DropHints();
  cluster_.HealAll();
  cluster_.Advance(90 * kSecond);
  for (size_t owner = 0; owner < 3; ++owner) EXPECT_EQ(StoredAt(owner), 110U);
  Run("DEL k");
  ExpectNothingLeft();
}

TEST_F(LargeInACluster, ACopyThatMeetsADamagedPageShowsNoneOfItsItems) {
  Run("SADD k" + NumberedItems(0, 100));
  const std::string page = StoreKeysOf(At(0), storage::Keyspace::kData).back();
  Run("SADD {k}new" + NumberedItems(1000, 1500));
  At(0).engine().Put(storage::Keyspace::kData, page, "!damaged");
  EXPECT_THAT(Run("RENAME {k}new k"), HasSubstr("changed nothing"));
  cluster_.Advance(10 * kSecond);
  for (size_t owner = 0; owner < 3; ++owner) {
    EXPECT_EQ(Run("SCARD k", owner), "(integer) 100");
    EXPECT_EQ(Run("SCARD {k}new", owner), "(integer) 500");
  }
}

TEST_F(LargeInACluster, ManyReadsWithoutTheLeaseWaitForIt) {
  Run("SADD k" + NumberedItems(0, 1000));
  const cluster::Node& node = At(1).server().parts().member.node();
  const uint64_t before = node.statistics().reads;
  for (const char* client : {"a", "b", "c"}) At(1).Receive(client, "SCARD k\r\n");
  At(1).Receive("d", "SCARD k\r\nSADD k last\r\n");
  cluster_.Advance(kSecond / 10);
  EXPECT_EQ(node.statistics().reads, before);
  for (const char* client : {"a", "b", "c"})
    EXPECT_THAT(At(1).Take(client), testing::StartsWith(":100"));
  EXPECT_EQ(At(1).Take("d"), ":1000\r\n:1\r\n");
}

TEST_F(LargeInACluster, AReadThatFollowsAnotherGoesOnWhenThatIsRefused) {
  Run("SADD k" + NumberedItems(0, 40));
  cluster_.Advance(kSecond);
  cluster_.CutOff(nodes_[2]);
  Run("SADD k" + NumberedItems(40, 500));
  DropHints();
  const std::string page = StoreKeysOf(At(0), storage::Keyspace::kData).back();
  At(0).engine().Put(storage::Keyspace::kData, page, "!damaged");
  cluster_.HealAll();
  for (const char* client : {"a", "b"}) At(2).Receive(client, "SCARD k\r\n");
  cluster_.Advance(kSecond / 5);  // no read asks again because of a deadline
  for (const char* client : {"a", "b"}) EXPECT_EQ(At(2).Take(client), ":500\r\n");
}

TEST_F(LargeInACluster, AWipedOwnerGetsAllPages) {
  Run("SADD k" + NumberedItems(0, 1000));
  cluster_.LoseData(nodes_[0]);
  cluster_.HealAll();
  cluster_.Advance(10 * kSecond);
  EXPECT_EQ(StoredAt(0), 1000U);
  Run("DEL k");
  EXPECT_EQ(Run("SCARD k", 1), "(integer) 0");
}

TEST_F(LargeInACluster, ADeletionIsOneSmallWriteAndLeavesWhatItHasNotSeen) {
  Run("ZADD k" + NumberedItems(0, 500, true));
  Run("DYN.QUORUM R 3 ZINCRBY k 100 counted");
  Run("DYN.QUORUM R 3 ZCARD k", 1);
  cluster_.CutOff(nodes_[0]);
  Run("DYN.QUORUM R 1 W 1 ZINCRBY k 5 counted");
  cluster_.Advance(2 * kSecond);
  cluster_.bytes_between_nodes = 0;
  EXPECT_EQ(Run("DEL k", 1), "(integer) 1");
  EXPECT_LT(cluster_.bytes_between_nodes, 1000U);
  cluster_.HealAll();
  cluster_.Advance(60 * kSecond);
  EXPECT_EQ(Run("DYN.QUORUM R 1 ZRANGE k 0 -1 WITHSCORES"), "1) \"counted\"\n2) \"5\"");
}

TEST_F(LargeInACluster, AnExpiredOneLeavesNothing) {
  Run("HSET k" + NumberedItems(0, 500, true));
  Run("PEXPIRE k 100");
  ExpectNothingLeft();
}

TEST_F(LargeInACluster, ARenameTakesOrderAndExpiryAlong) {
  Run("RPUSH k" + NumberedItems(0, 500));
  Run("SADD {k}new" + NumberedItems(0, 500));
  Run("EXPIREAT k 2000000000");
  EXPECT_EQ(Run("RENAME k {k}new"), "OK");
  EXPECT_EQ(Run("LINDEX {k}new 321", 1), "\"m321\"");
  EXPECT_EQ(Run("EXPIRETIME {k}new", 2), "(integer) 2000000000");
  EXPECT_EQ(Run("EXISTS k", 2), "(integer) 0");
}

// The client's node owns no key, and the copy takes several windows of its Forward.
class LongCopy : public LargeInACluster {
 protected:
  static constexpr size_t kGateway = 3;

  LongCopy() : LargeInACluster(4) {
    Run("SADD k" + NumberedItems(0, 6000));
    cluster_.Advance(kSecond);
  }
  void Begin() {
    At(kGateway).Receive("copies", "COPY k {k}new\r\n");
    for (int i = 0; i < 10; ++i) Step();
  }
  // Each message takes a step, so that the slices take time.
  void Step() {
    for (size_t node = 0; node < nodes_.size(); ++node) At(node).Advance(5'000);
    cluster_.Hop();
  }
  std::string AwaitReply() {
    std::string reply;
    for (int i = 0; i < 10'000 && reply.empty(); ++i) {
      Step();
      reply = At(kGateway).Take("copies");
    }
    return reply;
  }
  void ExpectWholeCopy() {
    const int64_t began_us = At(kGateway).now().monotonic_us;
    EXPECT_EQ(AwaitReply(), ":1\r\n");
    EXPECT_GT(At(kGateway).now().monotonic_us - began_us, kSecond / 2);
    EXPECT_EQ(Run("SCARD {k}new"), "(integer) 6000");
  }
};

TEST_F(LongCopy, GoesOnWhileItsGatewayWaits) {
  Begin();
  ExpectWholeCopy();
}

TEST_F(LongCopy, GoesOnThroughARelay) {
  cluster_.Cut(nodes_[kGateway], nodes_[0]);
  cluster_.Advance(kSecond);
  Begin();
  ExpectWholeCopy();
}

TEST_F(LongCopy, ChangesNothingAfterItsClientGotUncertain) {
  Begin();
  for (size_t owner = 0; owner < kGateway; ++owner) {
    cluster_.Mute(nodes_[owner], nodes_[kGateway]);
    cluster_.Mute(nodes_[kGateway], nodes_[owner]);
  }
  EXPECT_THAT(AwaitReply(), HasSubstr("UNCERTAIN"));
  cluster_.Advance(3 * kSecond);
  EXPECT_EQ(Run("EXISTS {k}new"), "(integer) 0");
  EXPECT_EQ(Run("COPY k {k}new"), "(integer) 1");
  EXPECT_EQ(Run("SCARD {k}new"), "(integer) 6000");
}

TEST_F(LargeInACluster, APipelineKeepsItsOrder) {
  Run("ZADD k" + NumberedItems(0, 500, true));
  At(0).Receive("client", "ZRANK k m7\r\nSET k v\r\nGET k\r\n");
  cluster_.Advance(kSecond);
  EXPECT_EQ(At(0).Take("client"), ":7\r\n+OK\r\n$1\r\nv\r\n");
}

TEST_F(LargeInACluster, WatchSeesAChangeOfAPage) {
  Run("HSET k" + NumberedItems(0, 500, true));
  const std::string version = Run("DYN.VERSION k", 1);
  EXPECT_EQ(Run("DYN.VERSION k", 2), version);
  for (const std::string line : {"WATCH k", "MULTI", "HSET k 1 a 2 b", "EXPIRE k 100"})
    Run(line, 1);
  EXPECT_EQ(Run("EXEC", 1), "1) (integer) 0\n2) (integer) 1");
  EXPECT_EQ(Run("DYN.QUORUM R 1 HGET k 2", 2), "\"b\"");
  const std::string second = Run("DYN.VERSION k", 1);
  Run("HSET k 1 c");
  EXPECT_NE(Run("DYN.VERSION k", 1), second);
}

TEST_F(LargeInACluster, DynCommandsShowItemsAndTakeNoContext) {
  Run("HSET k" + NumberedItems(0, 500, true));
  EXPECT_THAT(Run("DYN.GET k"), HasSubstr("(integer) 500"));
  EXPECT_THAT(Run("DYN.GET k 77"), HasSubstr("\"m77\""));
  EXPECT_THAT(Run("DYN.SET k v"), HasSubstr("use SET or DEL"));
}

// As a script does that was paused meanwhile.
TEST_F(LargeInACluster, ALateDeletionLeavesWhatHasComeSinceItsDecision) {
  Run("SADD k seen");
  cluster::Replica& store = At(0).server().parts().replica;
  cluster::Loaded loaded;
  const cluster::Seen seen = cluster::SeenOf(*store.LoadContainer({0, "k"}, loaded).value());
  Run("SADD k" + NumberedItems(0, 500));
  const cluster::Change deletion = cluster::Change::Delete();
  cluster::Effect effect;
  store.Write({0, "k"}, {&deletion, 1}, {.seen = &seen}, loaded, effect);
  EXPECT_EQ(Run("SCARD k"), "(integer) 500");
}

TEST_F(LargeInACluster, AScriptThatAsksForMoreKeysLetsGoOfItsOwn) {
  Run("RPUSH k" + NumberedItems(0, 500));
  EXPECT_EQ(Run("EVAL \"return redis.call('RPUSH', '{k}more', redis.call('LPOP', 'k'))\" 1 k"),
            "(integer) 1");
  EXPECT_EQ(Run("LLEN k", 1), "(integer) 499");
}

TEST_F(LargeInACluster, ATransactionChangesWhatItHasStored) {
  Run("SADD k" + NumberedItems(0, 500));
  for (const std::string line : {"MULTI", "SUNIONSTORE {k}new k", "SREM {k}new m7", "EXEC"})
    Run(line);
  EXPECT_EQ(Run("SCARD {k}new"), "(integer) 499");
}

class LargeOnFive : public LargeInACluster {
 protected:
  LargeOnFive() : LargeInACluster(5) {}
};

TEST_F(LargeOnFive, ANodeThatIsNoOwnerBorrowsThePagesForOneCommand) {
  std::string source = "source";
  while (cluster_.NodesFor(source)[0] != nodes_[4]) source += "+";
  Run("RPUSH k" + NumberedItems(0, 300));
  Run("RPUSH " + source + " a b");
  EXPECT_EQ(Run("LMOVE " + source + " k LEFT RIGHT"), "\"a\"");
  Run("LPOP k 100");
  EXPECT_EQ(Run("LMOVE " + source + " k LEFT RIGHT"), "\"b\"");
  EXPECT_THAT(Run("LMPOP 2 " + source + " k LEFT"), HasSubstr("m100"));
  EXPECT_EQ(Run("LRANGE k -3 -1"), "1) \"m299\"\n2) \"a\"\n3) \"b\"");
  cluster_.Advance(2 * kSecond);
  EXPECT_EQ(StoredAt(4), 0U);
}

class Deltas : public LargeInACluster {
 protected:
  Deltas() : LargeInACluster(3, 1024) {}
  // The first entry on a new link has whole copies.
  void HealWithoutHints() {
    DropHints();
    cluster_.HealAll();
    Run("INCR {k}first");
  }
  // Of the copy on one link.
  size_t BytesOf(const std::string& line) {
    At(0).Receive("client", "DYN.QUORUM R 1 " + line + "\r\n");
    At(0).EndTurn();
    const auto said = At(0).TakePeerOutput();
    cluster_.Carry(nodes_[0], said);
    cluster_.Settle();
    At(0).Take("client");
    return said.at(ClusterTester::IdOf(nodes_[1])).size();
  }
  // Builds the missing Merkle trees from the records.
  void BuildTrees() { cluster_.Run(nodes_[0], "operator", "CLUSTER VERIFY"); }
  uint64_t RootAt(size_t owner) {
    return At(owner).server().parts().replica.reader().TreeOf(cluster::PartitionOfKey("k"))->Root();
  }
  uint64_t Refused() { return At(1).server().parts().member.node().statistics().deltas_refused; }
  uint64_t MadeInPlace() {
    return At(1).server().parts().member.node().statistics().changes_in_place;
  }
  // All that the owner's record has of the key, as another node would get it.
  std::string RecordAt(size_t owner) {
    std::string copy;
    EXPECT_TRUE(
        At(owner).server().parts().replica.EncodeCopy({0, "k"}, {cluster::PageRange{}}, copy));
    return copy;
  }
  std::string RunAsBlock(const std::vector<std::string>& lines) {
    Run("MULTI");
    for (const std::string& line : lines) Run(line);
    return Run("EXEC");
  }
};

TEST_F(Deltas, OfAnItemOrALongStringAreSmall) {  // P39
  Run("SETRANGE k 100000 x");
  EXPECT_LE(BytesOf("APPEND k more"), 240U);
  EXPECT_LE(BytesOf("SETBIT k 77777 1"), 240U);
  EXPECT_EQ(Run("DYN.QUORUM R 1 BITPOS k 1", 1), "(integer) 77777");
  Run("DEL k");
  for (const int items : {100, 3000}) {
    Run("ZADD k" + NumberedItems(0, items, true));
    for (const std::string line : {"ZADD k 5 m77", "ZINCRBY k 1 m8", "ZREM k m9"})
      EXPECT_LE(BytesOf(line), 240U) << line;
  }
  EXPECT_EQ(Refused(), 0U);
}

TEST_F(Deltas, OfAFewItemsAreMadeInPlaceAndLeaveTheOwnersEqual) {
  const cluster::Node& follower = At(1).server().parts().member.node();
  for (const int items : {20, 3000}) {
    Run("DEL k");
    Run("SADD k" + NumberedItems(0, items));
    BuildTrees();  // they follow each change from now on
    const uint64_t before = follower.statistics().changes_in_place;
    for (const std::string line : {"SREM k m7", "SADD k m7", "SPOP k"}) Run(line);
    EXPECT_EQ(follower.statistics().changes_in_place, before + 3);
    EXPECT_EQ(StoredAt(1), static_cast<size_t>(items) - 1);
    EXPECT_EQ(RootAt(1), RootAt(0));
  }
  EXPECT_EQ(Refused(), 0U);
}

TEST_F(Deltas, SplitAFullPageAtEveryOwnerAlike) {
  const cluster::Node& follower = At(1).server().parts().member.node();
  const auto pages_at = [this](size_t owner) {
    return At(owner).server().parts().replica.pages().Find({0, "k"})->directory.pages();
  };
  for (const std::string command : {"SADD k", "RPUSH k", "LPUSH k", "ZADD k 5"}) {
    SCOPED_TRACE(command);
    Run("DEL k");
    cluster_.Advance(25 * kSecond);
    const auto add = [&](int i) { Run(command + " " + std::to_string(i) + std::string(30, 'x')); };
    for (int i = 0; i < 300; ++i) add(i);
    BuildTrees();
    const uint64_t pages = pages_at(0);
    const uint64_t before = follower.statistics().changes_in_place;
    for (int i = 300; i < 500; ++i) add(i);
    EXPECT_EQ(follower.statistics().changes_in_place, before + 200);
    EXPECT_GT(pages_at(0), pages);
    EXPECT_EQ(pages_at(1), pages_at(0));
    EXPECT_EQ(StoredAt(1), 500U);
    EXPECT_EQ(RootAt(1), RootAt(0));
  }
  EXPECT_EQ(Refused(), 0U);
}

TEST_F(Deltas, OfSeveralPagesAreMadeInPlace) {
  const cluster::Node& follower = At(1).server().parts().member.node();
  Run("SADD k" + NumberedItems(0, 3000));
  BuildTrees();
  const uint64_t before = follower.statistics().changes_in_place;
  for (const std::string line : {"SADD k a b c", "SREM k m1 m2 m3 a", "SPOP k 2"}) Run(line);
  EXPECT_EQ(follower.statistics().changes_in_place, before + 3);
  EXPECT_EQ(StoredAt(1), 2997U);
  EXPECT_EQ(RootAt(1), RootAt(0));
}

TEST_F(Deltas, OfSeveralPagesAreRefusedWholeIfOnePageDiffers) {
  for (const std::string missed : {"LSET k 1 missed", "LSET k -2 missed"}) {
    SCOPED_TRACE(missed);
    Run("DEL k");
    Run("RPUSH k end" + NumberedItems(0, 3000) + " end");
    cluster_.CutOff(nodes_[1]);
    Run(missed);
    HealWithoutHints();
    const uint64_t refused = Refused();
    At(0).Receive("client", "DYN.QUORUM R 1 LREM k 0 end\r\n");
    At(0).EndTurn();
    cluster_.Settle();
    EXPECT_EQ(At(0).Take("client"), ":2\r\n");
    EXPECT_EQ(Refused(), refused + 1);
    EXPECT_THAT(StoredAt(1), testing::AnyOf(3000U, 3002U));
    cluster_.Advance(kSecond);
    EXPECT_EQ(StoredAt(1), 3000U);
    EXPECT_THAT(Run("DYN.QUORUM R 1 LPOS k missed", 1), HasSubstr("(integer)"));
  }
}

TEST_F(Deltas, OfACollectionsExpiryAreSmall) {
  Run("ZADD k" + NumberedItems(0, 150, true));
  BuildTrees();
  for (const std::string line : {"EXPIRE k 100", "EXPIRE k 50", "PERSIST k", "ZINCRBY k 1 m7",
                                 "EXPIRE k 70", "PERSIST k", "EXPIRE k 1"}) {
    SCOPED_TRACE(line);
    EXPECT_LE(BytesOf(line), 200U);
    EXPECT_EQ(RecordAt(1), RecordAt(0));
    EXPECT_EQ(RootAt(1), RootAt(0));
  }
  EXPECT_EQ(Refused(), 0U);
  ExpectNothingLeft();
}

TEST_F(Deltas, OfAnExpiryAreRefusedByAnOwnerThatHasMissedAWrite) {
  Run("SADD k" + NumberedItems(0, 100));
  Run("SADD k last");
  cluster_.CutOff(nodes_[1]);
  Run("SREM k m7");
  HealWithoutHints();
  BytesOf("EXPIRE k 100");
  cluster_.Advance(kSecond);
  EXPECT_EQ(Refused(), 1U);
  EXPECT_EQ(RecordAt(1), RecordAt(0));
}

TEST_F(Deltas, OfABlockHaveItsItemsAndItsExpiry) {
  for (const int items : {3, 150}) {
    Run("DEL k");
    Run("ZADD k" + NumberedItems(0, items, true));
    const uint64_t before = MadeInPlace();
    RunAsBlock({"ZREMRANGEBYSCORE k 0 1", "ZADD k 999 new", "ZCARD k", "EXPIREAT k 9000000001"});
    EXPECT_EQ(Run("DYN.QUORUM R 1 EXPIRETIME k", 1), "(integer) 9000000001");
    RunAsBlock({"EXPIREAT k 9000000000", "ZADD k -1 new"});
    EXPECT_EQ(Run("DYN.QUORUM R 1 EXPIRETIME k", 1), "(integer) 9000000000");
    EXPECT_EQ(MadeInPlace(), before + 2);
    EXPECT_EQ(RecordAt(1), RecordAt(0));
    RunAsBlock({"EXPIRE k 5", "ZADD k 7 other", "PERSIST k"});
    EXPECT_EQ(Run("DYN.QUORUM R 1 TTL k", 1), "(integer) -1");
    EXPECT_EQ(StoredAt(1), static_cast<size_t>(items));
  }
}

TEST_F(Deltas, OfManyItemsAndOfPagesWithCountersAreMadeInPlace) {
  for (const int items : {100, 3000}) {
    Run("DEL k");
    cluster_.Advance(25 * kSecond);
    Run("ZADD k" + NumberedItems(0, items, true));
    const uint64_t before = MadeInPlace();
    Run("ZREM k" + NumberedItems(40, 80));
    for (int i = 0; i < 5; ++i) Run("ZINCRBY k 1 m" + std::to_string(i));
    Run("ZREM k" + NumberedItems(0, 30));
    EXPECT_EQ(MadeInPlace(), before + 7);
    EXPECT_EQ(RecordAt(1), RecordAt(0));
  }
}

TEST_F(Deltas, OfIncrementsLeaveTheOwnersEqual) {
  for (const int items : {50, 3000}) {
    Run("DEL k");
    cluster_.Advance(25 * kSecond);
    Run("ZADD k" + NumberedItems(0, items, true));
    BuildTrees();
    for (const std::string line :
         {"ZINCRBY k -10 m7", "ZINCRBY k -1 new", "ZADD k -2 m8", "ZINCRBY k -1 m7", "ZREM k m0"})
      EXPECT_LE(BytesOf(line), 200U) << line;
    EXPECT_EQ(Run("DYN.QUORUM R 1 ZRANGE k 0 3", 1), "1) \"m7\"\n2) \"m8\"\n3) \"new\"\n4) \"m1\"");
    EXPECT_EQ(StoredAt(1), static_cast<size_t>(items));
    const uint64_t followed = RootAt(1);
    At(0).server().parts().replica.records().trees().DropAll();
    BuildTrees();
    EXPECT_EQ(followed, RootAt(0));
  }
  EXPECT_EQ(Refused(), 0U);
}

TEST_F(Deltas, OfAPlainWriteOfSeveralKeysAreSmall) {
  Run("SADD k" + NumberedItems(0, 100));
  Run("SADD d" + NumberedItems(100, 3000));
  EXPECT_LE(BytesOf("SMOVE k d m7"), 400U);
  EXPECT_EQ(StoredAt(1, "k"), 99U);
  EXPECT_EQ(StoredAt(1, "d"), 2901U);
  EXPECT_EQ(Refused(), 0U);
}

TEST_F(Deltas, OfAPlainWriteOfSeveralKeysAreTakenAllOrNone) {
  Run("SADD k" + NumberedItems(0, 100));
  Run("SADD d a b");
  cluster_.CutOff(nodes_[1]);
  Run("SADD d missed");
  HealWithoutHints();
  At(0).Receive("client", "DYN.QUORUM R 1 SMOVE k d m7\r\n");
  At(0).EndTurn();
  cluster_.Mute(nodes_[1], nodes_[0]);
  cluster_.Settle();
  EXPECT_EQ(Refused(), 1U);
  EXPECT_EQ(StoredAt(1, "k"), 100U);
  EXPECT_EQ(StoredAt(1, "d"), 2U);
}

TEST_F(Deltas, OfAFieldsExpiryKeepItsValueBesideAnyCounter) {
  Run("HSET k a hello b 1");
  for (const std::string line : {"HINCRBY k b 1", "HDEL k b"}) {
    Run(line);
    Run("HEXPIRE k 100 FIELDS 1 a");
    EXPECT_EQ(Run("DYN.QUORUM R 1 HGET k a", 1), "\"hello\"") << line;
  }
}

TEST_F(Deltas, OfTheFirstFieldThatExpiresAreMadeInPlace) {
  const cluster::Node& follower = At(1).server().parts().member.node();
  Run("HSET k a 1 b 2");
  const uint64_t before = follower.statistics().changes_in_place;
  Run("HEXPIREAT k 9000000000 FIELDS 1 b");
  EXPECT_EQ(follower.statistics().changes_in_place, before + 1);
  EXPECT_EQ(Run("DYN.QUORUM R 1 HEXPIRETIME k FIELDS 2 a b", 1),
            "1) (integer) -1\n2) (integer) 9000000000");
}

TEST_F(Deltas, OfIncrementsAreMadeInPlaceAndLeaveTheOwnersEqual) {
  const cluster::Node& follower = At(1).server().parts().member.node();
  for (const int items : {20, 3000}) {
    Run("DEL k");
    cluster_.Advance(25 * kSecond);  // until the counts of the last round are forgotten
    Run("ZADD k" + NumberedItems(0, items, true));
    Run("CLUSTER VERIFY");
    const uint64_t before = follower.statistics().changes_in_place;
    for (const std::string line : {"ZINCRBY k 9000 m7", "ZINCRBY k 0.5 m7", "ZINCRBY k -1 new",
                                   "ZINCRBY k 1 m8", "ZREM k m8"})
      Run(line);
    EXPECT_EQ(follower.statistics().changes_in_place, before + 5);
    EXPECT_EQ(RootAt(1), RootAt(0));
    for (size_t owner = 0; owner < 3; ++owner) {
      EXPECT_EQ(StoredAt(owner), static_cast<size_t>(items));
      EXPECT_EQ(Run("DYN.QUORUM R 1 ZSCORE k m7", owner), "\"9007.5\"");
      EXPECT_EQ(Run("DYN.QUORUM R 1 ZREVRANK k m7", owner), "(integer) 0");
      EXPECT_EQ(Run("DYN.QUORUM R 1 ZRANK k new", owner), "(integer) 0");
    }
  }
  EXPECT_EQ(Refused(), 0U);
}

TEST_F(Deltas, OfAnIncrementAreRefusedByAReplicaThatLacksAnEarlierCount) {
  Run("HSET k a 1 b 1");
  cluster_.CutOff(nodes_[1]);
  Run("HINCRBY k a 5");
  HealWithoutHints();
  EXPECT_EQ(Run("DYN.QUORUM R 1 W 3 HINCRBY k b 1"), "(integer) 2");
  EXPECT_EQ(Refused(), 1U);
  EXPECT_EQ(Run("DYN.QUORUM R 1 HGET k a", 1), "\"6\"");
}

TEST_F(LargeInACluster, AReadGoesToAnotherOwnerWhileTheOrderIndexIsBuilt) {
  Run("ZADD k" + NumberedItems(0, 3000, true));
  const Parts& parts = At(2).server().parts();
  parts.replica.pages().open().DropIndexes(*parts.replica.pages().Find({0, "k"}));
  const uint64_t before = parts.cluster_calls->hops().passed_on;
  At(2).Receive("c", "ZRANK k m77\r\n");
  cluster_.Settle();
  EXPECT_EQ(At(2).Take("c"), ":77\r\n") << "no time has passed";
  EXPECT_EQ(parts.cluster_calls->hops().passed_on, before + 1);
  cluster_.Advance(20 * kSecond);
  EXPECT_EQ(Run("ZRANK k m77", 2), "(integer) 77");
  EXPECT_EQ(parts.cluster_calls->hops().passed_on, before + 1);
}

TEST_F(Deltas, ThatAReplicaCannotUseAreFollowedByTheWholeCopy) {
  Run("SADD k" + NumberedItems(0, 100));
  cluster_.CutOff(nodes_[1]);
  Run("SADD k missed");
  HealWithoutHints();
  EXPECT_EQ(Run("DYN.QUORUM R 1 W 3 SADD k next"), "(integer) 1");
  EXPECT_EQ(Refused(), 1U);
  EXPECT_EQ(StoredAt(1), 102U);
}

}  // namespace

}  // namespace cartwheel::server::coordinator_pages_test
