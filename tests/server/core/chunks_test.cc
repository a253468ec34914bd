// Strings and Bloom filters in chunks: what their changes cost, and how concurrent writes merge.
#include <string>
#include <vector>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "tests/random.h"
#include "tests/server/cluster_tester.h"
#include "tests/server/large_collections.h"
#include "tests/server/one_line.h"

namespace cartwheel::server::chunks_test {
namespace {

constexpr int64_t kSecond = 1'000'000;

cluster::Type StoredType(ServerTester& node, std::string_view key) {
  const auto value = node.server().parts().replica.Read({0, key}, 0).value();
  return value ? value->type : cluster::Type::kExpiry;
}

class ChunksAlone : public testing::Test {
 protected:
  std::string Say(std::string_view line) { return InOneLine(redis_.Send("client", line)); }
  std::string Text(std::string_view line) { return redis_.Send("client", line).text; }

  ServerTester redis_{WithPagesOf(64)};
};

TEST_F(ChunksAlone, BeginWithTheFirstChangeOfAPartOfALongValue) {
  redis_.SendArgs("client", {"SET", "s", std::string(100'000, 'a')});
  Say("EXPIRE s 100");
  EXPECT_EQ(StoredType(redis_, "s"), cluster::Type::kString);
  Say("APPEND s b");
  EXPECT_EQ(StoredType(redis_, "s"), cluster::Type::kChunkedString);
  EXPECT_EQ(Say("TTL s") + Say("TYPE s") + Say("OBJECT ENCODING s"), "100string\"raw\"");
  EXPECT_EQ(Say("SCAN 0 TYPE string"), "[\"0\" [\"s\"]]");
  EXPECT_EQ(Say("INCR s") + Say("LLEN s") + Say("BF.ADD s x"), "-ERR-WRONGTYPE-WRONGTYPE");
  Say("SET s short");
  redis_.Advance(kSecond);
  EXPECT_EQ(StoreKeysOf(redis_, storage::Keyspace::kData).size(), 1U);
}

TEST_F(ChunksAlone, AreNotWrittenWhileAMemberHasAnEarlierRelease) {
  for (const char* const line : {"SETBIT s 80000000 1", "BF.RESERVE b 0.01 100000", "BF.ADD b x"}) {
    redis_.server().parts().replica.SetMembersExact(false);
    EXPECT_NE(Say(line)[0], '-');
  }
  EXPECT_EQ(StoreKeysOf(redis_, storage::Keyspace::kData).size(), 2U);
  EXPECT_LT(std::stoi(Say("MEMORY USAGE s")), 1000);
  redis_.server().parts().replica.SetMembersExact(true);
  EXPECT_EQ(Say("SETBIT s 5 1") + Say("BF.ADD b y"), "01");
  EXPECT_EQ(StoredType(redis_, "s"), cluster::Type::kChunkedString);
  EXPECT_EQ(StoredType(redis_, "b"), cluster::Type::kChunkedFilter);
  EXPECT_EQ(Say("BITCOUNT s") + Say("BF.MEXISTS b x y z") + Say("BF.CARD b"), "2[1 1 0]2");
}

TEST_F(ChunksAlone, OfAFilterHaveTheBitsOfAPlainOne) {
  ServerTester plain;
  const auto in_both = [&](const std::string& line) {
    plain.server().parts().replica.SetMembersExact(false);
    const resp::Reply reply = plain.Send("client", line);
    ASSERT_TRUE(redis_.Send("client", line) == reply) << line.substr(0, 60);
  };
  in_both("BF.RESERVE b 1e-6 500 EXPANSION 3");
  for (int first = 0; first < 24'000; first += 1000) {
    in_both("BF.MADD b" + NumberedItems(first, first + 1050));
    in_both(fmt::format("EVAL \"for i = 1, 9 do redis.call('bf.add', 'b', {} + i) end\" 0", first));
  }
  ASSERT_EQ(StoredType(redis_, "b"), cluster::Type::kChunkedFilter);
  ASSERT_EQ(StoredType(plain, "b"), cluster::Type::kBloom);
  for (const char* const line :
       {"DUMP b", "BF.INFO b", "BF.DEBUG b", "DEBUG DIGEST-VALUE b", "TYPE b", "GET b"})
    in_both(line);
  for (resp::Reply chunk = redis_.Send("client", "BF.SCANDUMP b 0"); chunk.elements[0].integer != 0;
       chunk = redis_.Send("client", fmt::format("BF.SCANDUMP b {}", chunk.elements[0].integer)))
    redis_.SendArgs("client", {"BF.LOADCHUNK", "loaded", std::to_string(chunk.elements[0].integer),
                               chunk.elements[1].text});
  EXPECT_EQ(StoredType(redis_, "loaded"), cluster::Type::kChunkedFilter);
  EXPECT_TRUE(Text("DUMP loaded") == Text("DUMP b"));
}

TEST_F(ChunksAlone, OfZerosTakeNoRoom) {
  Say("BF.RESERVE b 0.01 200000000");
  Say("BF.MADD b" + NumberedItems(0, 100));
  EXPECT_LT(std::stoi(Say("MEMORY USAGE b")), 100'000);
  EXPECT_EQ(Say("BF.MEXISTS b m0 m99 m100"), "[1 1 0]");
}

TEST_F(ChunksAlone, AreOneValueToTheDynCommands) {
  const auto context = [this] { return redis_.Send("client", "DYN.GET s").elements[0].text; };
  const auto values = [this] { return redis_.Send("client", "DYN.GET s").elements[1].elements; };
  Say("SETRANGE s 20000 a");
  const std::string stale = context();
  Say("SETRANGE s 0 b");
  const std::string whole = Text("GET s");
  EXPECT_EQ(Say("DYN.DEL s CONTEXT " + stale), "0");
  Say("DYN.SET s late CONTEXT " + stale);
  ASSERT_EQ(values().size(), 2U);
  EXPECT_EQ(values()[0].text, "late");
  EXPECT_TRUE(values()[1].text == whole);
  Say("DYN.SET s merged CONTEXT " + context());
  ASSERT_EQ(values().size(), 1U);
  Say("SETRANGE s 20000 a");
  EXPECT_EQ(Say("DYN.DEL s CONTEXT " + context()), "1");
  EXPECT_EQ(Say("EXISTS s"), "0");
}

class ChunksInACut : public testing::Test {
 protected:
  std::string Say(size_t node, const std::string& line) {
    return InOneLine(cluster_.Ask(node, "client", line));
  }
  void Race(const std::vector<std::string>& of_majority, const std::vector<std::string>& of_one) {
    cluster_.Advance(kSecond);
    cluster_.CutOff(2);
    cluster_.Advance(2 * kSecond);
    for (const std::string& line : of_majority) EXPECT_NE(Say(0, line)[0], '-') << line;
    for (const std::string& line : of_one)
      EXPECT_NE(Say(2, "DYN.QUORUM R 1 W 1 " + line)[0], '-') << line;
    cluster_.HealAll();
    cluster_.Advance(3 * kSecond);
  }
  void ExpectAtEachNode(const std::string& line, const std::string& reply) {
    for (size_t node = 0; node < 3; ++node)
      EXPECT_TRUE(Say(node, "DYN.QUORUM R 1 " + line) == reply) << node << line.substr(0, 40);
  }

  const std::string long_ = std::string(30'000, 'a');
  ClusterTester cluster_{3, {}, WithPagesOf(64)};
};

TEST_F(ChunksInACut, ADeletionWinsOverAChangeAndLeavesNothing) {
  Say(0, "SETRANGE s 0 " + long_);
  Race({"APPEND s " + long_, "SETBIT s 9 1"}, {"DEL s"});
  ExpectAtEachNode("GET s", "nil");
  cluster_.Advance(40 * kSecond);
  for (size_t node = 0; node < 3; ++node)
    EXPECT_TRUE(cluster_.at(node).server().parts().replica.IsEmpty()) << node;
}

TEST_F(ChunksInACut, AStringThatAScriptHasChangedIsDecidedInEachForm) {
  Say(0, "SET plain short");
  Say(0, "SETRANGE paged 0 " + long_);
  Say(0, "SETBIT small 8000000 1");
  for (const std::string key : {"plain", "paged", "small"})
    Say(0, R"~(EVAL "redis.call('setrange', KEYS[1], 3, 'b')" 1 )~" + key);
  Say(0, R"~(EVAL "redis.call('setrange', KEYS[1], 30000, 'b')" 1 new)~");
  cluster_.Advance(kSecond);
  cluster_.CutOff(2);
  cluster_.Advance(2 * kSecond);
  for (const std::string key : {"plain", "paged", "small", "new"})
    EXPECT_EQ(Say(2, "DYN.QUORUM R 1 W 1 DEL " + key), "-NOREPLICAS") << key;
}

TEST_F(ChunksInACut, WhatIsLeftOfAChangeIsNoPartOfALaterString) {
  Say(0, "SETRANGE s 0 " + long_);
  Race({"SETRANGE s 5000 changed"}, {"SET s other PX 5000"});
  ExpectAtEachNode("GET s", "\"other\"");
  cluster_.Advance(3 * kSecond);
  ExpectAtEachNode("GET s", "nil");
  Say(1, "SETBIT s 800000 1");
  ExpectAtEachNode("BITCOUNT s", "1");
}

TEST_F(ChunksInACut, ASloppyCopyIsOneValue) {
  Say(0, "SETRANGE from 40000 x");
  Say(0, "SETRANGE s 0 " + long_);
  Race({"APPEND s " + long_}, {"COPY from s REPLACE"});
  ExpectAtEachNode("GET s", '"' + std::string(40'000, '\0') + "x\"");
}

TEST_F(ChunksInACut, AnExpiryOfThePlainStringDoesNotHideThem) {
  Say(0, "SET s " + long_);
  Race({"APPEND s b"}, {"EXPIRE s 1000"});
  ExpectAtEachNode("STRLEN s", "30001");
}

TEST_F(ChunksInACut, BitsAndCountsOfOneLayerUnite) {
  Say(0, "BF.INSERT b CAPACITY 20000 ERROR 1e-6 ITEMS first");
  Race({"BF.MADD b" + NumberedItems(0, 300)}, {"BF.MADD b" + NumberedItems(300, 500)});
  for (const char* const line :
       {"BF.EXISTS b first", "RENAME b c", "RENAME c b", "BF.ADD b last"}) {
    EXPECT_FALSE(Say(1, "BF.MEXISTS b" + NumberedItems(0, 500)).contains('0')) << line;
    EXPECT_EQ(Say(1, "BF.CARD b"), "501") << line;
    Say(1, line);
    if (std::string_view(line) == "RENAME b c") Say(1, "COPY c b");
  }
  ExpectAtEachNode("BF.INFO b FILTERS", "[1]");
}

TEST_F(ChunksInACut, LayersThatAreMadeApartStayApart) {
  Race({"BF.INSERT b CAPACITY 20000 ITEMS x"}, {"BF.INSERT b CAPACITY 20000 ITEMS y"});
  ExpectAtEachNode("BF.MEXISTS b x y z", "[1 1 0]");
  ExpectAtEachNode("BF.INFO b FILTERS", "[2]");
}

TEST_F(ChunksInACut, APlainFilterUnitesWithThem) {
  Say(0, "BF.INSERT b CAPACITY 100 EXPANSION 500 ERROR 1e-6 ITEMS first");
  Race({"BF.MADD b" + NumberedItems(0, 200)}, {"BF.ADD b plain"});
  for (int round = 0; round < 2; ++round) {
    EXPECT_FALSE(Say(1, "BF.MEXISTS b first plain" + NumberedItems(0, 200)).contains('0'));
    Say(0, "BF.ADD b more");
  }
  EXPECT_EQ(StoredType(cluster_.at(2), "b"), cluster::Type::kChunkedFilter);
}

TEST_F(ChunksInACut, AnAdditionWinsOverADeletion) {
  Say(0, "BF.INSERT b CAPACITY 20000 ITEMS first");
  Race({"BF.ADD b second"}, {"DEL b"});
  ExpectAtEachNode("BF.EXISTS b second", "1");
}

TEST_F(ChunksInACut, AnOwnerThatWasAwayGetsOnlyThePagesThatHaveChanged) {
  for (int i = 0; i < 30; ++i) Say(0, "APPEND s " + long_);
  const size_t before = cluster_.bytes_between_nodes;
  Race({"SETBIT s 1 0", "SETBIT s 4000001 0"}, {});
  EXPECT_LT(cluster_.bytes_between_nodes - before, 200'000U);
  ExpectAtEachNode("BITCOUNT s", std::to_string(3 * 900'000 - 2));
}

class ChunksUnderCuts : public testing::TestWithParam<uint64_t> {};

// No client writes a zero, so a string with one has lost a chunk.
TEST_P(ChunksUnderCuts, NoStringIsTornAndNoFilterForgets) {
  Random random(GetParam());
  const size_t nodes = GetParam() % 2 == 0 ? 3 : 5;
  ClusterTester cluster(nodes, {}, WithPagesOf(32));
  const auto say = [&](size_t node, const std::string& line) {
    return InOneLine(cluster.Ask(node, "client " + std::to_string(random.Below(1000)), line));
  };
  std::string added;
  for (int step = 0; step < 120; ++step) {
    if (random.Percent(12)) cluster.CutOff(random.Below(nodes));
    if (random.Percent(12)) cluster.HealAll();
    if (random.Percent(25)) cluster.Advance(kSecond);
    const std::string key = random.Percent(70) ? "{t}a" : "{t}b";
    const std::string bytes(1 + random.Below(6000), static_cast<char>('a' + step % 26));
    const std::vector<std::string> writes = {
        "APPEND " + key + ' ' + bytes,     "APPEND " + key + ' ' + bytes,
        "SETRANGE " + key + " 0 " + bytes, "SETRANGE " + key + " 0 " + bytes,
        "SET " + key + ' ' + bytes,        "DEL " + key,
        "PEXPIRE " + key + " 2500",        "COPY {t}a {t}b REPLACE",
        "COPY {t}b {t}a REPLACE"};
    const size_t node = random.Below(nodes);
    say(node, "DYN.QUORUM R 1 W 1 " + writes[random.Below(writes.size())]);
    const std::string items = NumberedItems(10 * step, 10 * step + 10);
    if (say(node, "DYN.QUORUM R 1 W 1 BF.INSERT f ERROR 1e-9 ITEMS" + items)[0] != '-')
      added += items;
    ASSERT_FALSE(say(random.Below(nodes), "DYN.QUORUM PR 2 GET " + key).contains('\0')) << step;
  }
  cluster.HealAll();
  cluster.Advance(20 * kSecond);
  for (size_t node = 0; node < nodes; ++node) {
    EXPECT_FALSE(say(node, "DYN.QUORUM R 1 MGET {t}a {t}b").contains('\0')) << node;
    EXPECT_FALSE(say(node, "DYN.QUORUM R 1 BF.MEXISTS f" + added).contains('0')) << node;
  }
  say(0, "DEL {t}a {t}b f");
  // Tombstones that name a stand-in stay until its actor is closed, which takes several rounds.
  cluster.Advance(400 * kSecond);
  for (size_t node = 0; node < nodes; ++node)
    EXPECT_TRUE(cluster.at(node).server().parts().replica.IsEmpty()) << node;
}

INSTANTIATE_TEST_SUITE_P(Seeds, ChunksUnderCuts, testing::Values(0, 2, 4, 39, 45, 47));

}  // namespace
}  // namespace cartwheel::server::chunks_test
