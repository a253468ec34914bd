// JSON documents and Bloom filters in whole servers. command_suite.txt has the reply of each
// command.
#include <string>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/features/transfer/same_value.h"
#include "tests/server/cluster_tester.h"
#include "tests/server/one_line.h"

namespace cartwheel::server::json_and_bloom_test {
namespace {

using testing::AnyOf;
using testing::HasSubstr;
using namespace std::string_literals;

class JsonAndBloom : public testing::Test {
 protected:
  std::string Say(std::string_view line) { return InOneLine(redis_.Send("client", line)); }
  std::string Text(std::string_view line) { return redis_.Send("client", line).text; }

  ServerTester redis_;
};

TEST_F(JsonAndBloom, ACommandThatPassesALimitChangesNothing) {
  Say("CONFIG SET json.max-path-limit 3 json.max-document-size 1000");
  Say("JSON.SET j $ [[],[[]]]");
  EXPECT_THAT(Text("JSON.ARRAPPEND j $..* [1]"), HasSubstr("json.max-path-limit"));
  EXPECT_THAT(Text(fmt::format("JSON.ARRAPPEND j $..* '\"{:400}\"'", "")),
              HasSubstr("json.max-document-size"));
  for (const char* const json : {"1e999", "[1,]", "01", "1 2", "", "\"\xff\""})
    EXPECT_THAT(redis_.SendArgs("client", {"JSON.SET", "j", "$", json}).text, HasSubstr("at byte"))
        << json;
  EXPECT_EQ(Text("JSON.GET j"), "[[],[[]]]");
}

TEST_F(JsonAndBloom, APathThatNamesNothingDestroysNothing) {
  Say("JSON.SET j $ [1,[2]]");
  for (const std::string path : {"''", "$.."}) {
    for (const std::string command : {"JSON.DEL j ", "JSON.FORGET j ", "JSON.CLEAR j "})
      EXPECT_THAT(Text(command + path), HasSubstr("syntax error")) << command << path;
    for (const std::string command : {"JSON.SET j ", "JSON.MSET j ", "JSON.MERGE j "})
      EXPECT_THAT(Text(command + path + " 7"), HasSubstr("syntax error")) << command << path;
  }
  EXPECT_EQ(Text("JSON.GET j"), "[1,[2]]");
}

TEST_F(JsonAndBloom, AMergeBringsNoMatchBackThatAnOuterOneHasRemoved) {
  Say(R"(JSON.SET j $ '{"a":{"a":1,"b":2}}')");
  Say(R"(JSON.MERGE j $..a '{"a":null}')");
  EXPECT_EQ(Text("JSON.GET j"), R"({"a":{"b":2}})");
}

TEST_F(JsonAndBloom, IntegersOf64BitsWithoutASignAreExact) {
  Say("JSON.SET j $ [9223372036854775807,9223372036854775809,18446744073709551615]");
  EXPECT_EQ(Text("JSON.TYPE j [2]"), "integer");
  EXPECT_EQ(Text("JSON.NUMINCRBY j [1] 1"), "9223372036854775810");
  EXPECT_EQ(Text("JSON.NUMINCRBY j [1] -9223372036854775808"), "2");
  EXPECT_EQ(Text("JSON.NUMINCRBY j [1] 18446744073709551613"), "18446744073709551615");
  for (const char* const line :
       {"JSON.NUMINCRBY j [0] 1", "JSON.NUMINCRBY j [2] 1", "JSON.NUMMULTBY j [2] -1",
        "JSON.NUMMULTBY j [2] 18446744073709551615"})
    EXPECT_EQ(Text(line), "ERR numeric overflow") << line;
}

TEST_F(JsonAndBloom, OnlyValkeySetsAMatchWithinAnotherOne) {
  const auto set = [this] {
    Say("JSON.SET j $ [[0]]");
    Say("JSON.SET j $..[0] [1,2]");
    return Text("JSON.GET j");
  };
  EXPECT_EQ(set(), "[[1,2]]");
  Say("CONFIG SET json.dialect valkey");
  EXPECT_EQ(set(), "[[[1,2],2]]");
}

TEST_F(JsonAndBloom, WritesKeepTheExpiryAndAreToldToListeners) {
  Say("CONFIG SET notify-keyspace-events Kd");
  Say("JSON.SET j $ 1");
  Say("EXPIRE j 100");
  redis_.Run("listener", "PSUBSCRIBE *");
  redis_.Run("cache", "HELLO 3");
  redis_.Run("cache", "CLIENT TRACKING ON");
  redis_.Run("cache", "JSON.GET j");
  Say("JSON.SET j $ [0.12345678,7] FPHA FP16");
  EXPECT_THAT(redis_.Take("listener"), HasSubstr("json.set"));
  EXPECT_THAT(redis_.Take("cache"), HasSubstr("invalidate"));
  EXPECT_EQ(Say("TTL j") + Text("JSON.GET j"), "100[0.1235,7.0]");
}

TEST_F(JsonAndBloom, CategoriesGiveRightsAndOtherModulesAreNamedAsMissing) {
  EXPECT_THAT(Say("MODULE LIST"), testing::ContainsRegex(R"("name" "ReJSON".*"name" "bf")"));
  EXPECT_EQ(Text("TS.GET t"), "ERR unknown command 'TS.GET', as Cartwheel has no time series");
  Say("ACL SETUSER default -@all +@json -@write +@bloom");
  EXPECT_EQ(Say("JSON.GET j") + Say("JSON.DEL j") + Say("BF.ADD b x"), "nil-NOPERM1");
}

// The example of Redis's page on BF.SCANDUMP.
TEST_F(JsonAndBloom, AFilterSetsTheBitsThatRedisSets) {
  Say("BF.RESERVE b 0.1 10");
  Say("BF.ADD b item1");
  EXPECT_EQ(redis_.Send("client", "BF.SCANDUMP b 1").elements[1].text,
            "\x01\x08\x00\x80\x00\x04\x20\x00"s);
}

TEST_F(JsonAndBloom, AChunkWithOldHashesIsRefusedForThatReason) {
  constexpr size_t kOptionsAt = 12;
  Say("BF.RESERVE b 0.1 10");
  const std::string chunk = redis_.Send("client", "BF.SCANDUMP b 0").elements[1].text;
  std::string old = chunk;
  old[kOptionsAt] = 1;
  EXPECT_THAT(redis_.SendArgs("client", {"BF.LOADCHUNK", "c", "1", old}).text,
              HasSubstr("has hashes of 32 bits"));
  EXPECT_EQ(redis_.SendArgs("client", {"BF.LOADCHUNK", "c", "1", chunk}).text, "OK");
}

TEST_F(JsonAndBloom, AFilterGrowsAlikeInAScript) {
  for (const std::string key : {"a", "b"}) Say("BF.RESERVE " + key + " 1e-9 1000");
  for (int i = 1; i <= 1500; ++i) Say(fmt::format("BF.ADD a {}", i));
  Say(R"(EVAL "for i = 1, 1500 do redis.call('bf.add', 'b', i) end" 0)");
  EXPECT_EQ(Say("BF.CARD a") + Say("BF.INFO a FILTERS"), "1500[2]");
  EXPECT_TRUE(Text("DUMP a") == Text("DUMP b"));
}

TEST_F(JsonAndBloom, AnImportComparesDocumentsByTheirValues) {
  Say(R"(JSON.MSET a $ '{"x":1.50,"y":[2]}' b $ '{"y":[2],"x":1.5}' c $ '{"x":1.5,"y":[3]}')");
  EXPECT_TRUE(HoldSameValue(Text("DUMP a"), Text("DUMP b")));
  EXPECT_FALSE(HoldSameValue(Text("DUMP a"), Text("DUMP c")));
}

// The parameter is the number of further elements and items, with which the keys are large.
class JsonAndBloomInACut : public testing::TestWithParam<int> {
 protected:
  JsonAndBloomInACut() {
    Say(0, fmt::format(
               R"(JSON.SET j $ '{{"o":{{"n":0}},"a":[0],"more":[{}]}}')",
               fmt::join(std::vector<std::string>(static_cast<size_t>(GetParam()), "null"), ",")));
    Say(0, fmt::format("BF.RESERVE b 1e-6 {}", 10 + GetParam()));
  }
  std::string Say(size_t node, const std::string& line) {
    return InOneLine(cluster_.Ask(node, "client", line));
  }
  void Race(const std::vector<std::string>& earlier, const std::vector<std::string>& later) {
    cluster_.CutOff(2);
    for (const size_t node : {0U, 2U}) {
      cluster_.Advance(2'000'000);
      for (const std::string& line : node == 0 ? earlier : later)
        EXPECT_NE(Say(node, "DYN.QUORUM R 1 W 1 " + line)[0], '-') << line;
    }
    cluster_.HealAll();
    cluster_.Advance(3'000'000);
  }
  int64_t Items() { return cluster_.Ask(0, "client", "DYN.GET j").elements[5].integer; }

  ClusterTester cluster_{3};
};
INSTANTIATE_TEST_SUITE_P(Sizes, JsonAndBloomInACut, testing::Values(0, 5000));

TEST_P(JsonAndBloomInACut, MembersAndElementsMergeAtAnyDepth) {
  Race({R"(JSON.SET j $.o.p '{"x":1}')", "JSON.ARRAPPEND j $.a 1"},
       {R"(JSON.SET j $.o.p '{"y":2}')", "JSON.ARRAPPEND j $.a 2"});
  EXPECT_EQ(Say(1, "JSON.GET j '$.o.p[\"x\",\"y\"]'"), R"("[1,2]")");
  EXPECT_THAT(Say(1, "JSON.GET j .a"), AnyOf(R"("[0,1,2]")", R"("[0,2,1]")"));
}

TEST_P(JsonAndBloomInACut, TheNextWriteRemovesAllOfAHiddenArray) {
  const int64_t before = Items();
  Race({"JSON.SET j $.a [1,[2],3]"}, {"JSON.SET j $.a [4]"});
  EXPECT_THAT(Say(1, "DYN.GET j $.a"), HasSubstr(R"(["[4]" "[1,[2],3]"])"));
  Say(1, "JSON.SET j $.a [5]");
  EXPECT_EQ(Items(), before);
}

TEST_P(JsonAndBloomInACut, AChangeWithinARemovedObjectStaysGone) {
  Race({"JSON.DEL j $.o"}, {"JSON.SET j $.o.late 1"});
  EXPECT_EQ(Say(1, "JSON.GET j $.o"), R"("[]")");
  Say(1, "JSON.SET j $.o {}");
  EXPECT_EQ(Say(1, "JSON.GET j .o"), R"("{}")");
}

TEST_P(JsonAndBloomInACut, AnObjectThatAMergeMakesAnewHasOnlyTheMembersOfItsPatch) {
  Race({"JSON.DEL j $.o"}, {"JSON.SET j $.o.late 1"});
  Say(1, R"(JSON.MERGE j $ '{"o":{"new":2}}')");
  EXPECT_EQ(cluster_.Ask(1, "client", "JSON.GET j .o").text, R"({"new":2})");
}

TEST_P(JsonAndBloomInACut, AListOrAStreamHidesADocument) {
  const std::string json = cluster_.Ask(0, "client", "JSON.GET j .more").text;
  Race({"RPUSH list a b", "XADD stream * f v"},
       {"JSON.SET list $ " + json, "JSON.SET stream $ " + json});
  EXPECT_EQ(Say(1, "LRANGE list 0 -1") + Say(1, "XLEN stream"), R"(["a" "b"]1)");
  EXPECT_THAT(Say(1, "XRANGE stream - +"), HasSubstr(R"(["f" "v"])"));
}

TEST_P(JsonAndBloomInACut, FiltersUniteAlsoIfTheyHaveGrownOrWereMadeApart) {
  std::string items[3];
  for (int i = 0; i < 300; ++i) items[i % 3] += fmt::format(" {}", i);
  Race({"BF.MADD b" + items[0], "BF.INSERT c ERROR 1e-6 ITEMS" + items[0]},
       {"BF.MADD b" + items[1], "BF.INSERT c ERROR 1e-9 ITEMS" + items[1], "EXPIRE b 1000"});
  for (const std::string key : {"b", "c", "b", "c"}) {
    EXPECT_FALSE(Say(1, "BF.MEXISTS " + key + items[0] + items[1]).contains('0'));
    EXPECT_FALSE(Say(1, "BF.MEXISTS " + key + items[2]).contains('1'));
    EXPECT_NEAR(std::stoi(Say(1, "BF.CARD " + key)), 200, 10);
    Say(0, "BF.ADD " + key + " more");
  }
}

TEST_P(JsonAndBloomInACut, AChangeSendsOnlyItself) {
  for (const std::string line :
       {"JSON.NUMINCRBY j $.o.n 1", "JSON.ARRINSERT j $.more 0 1", "BF.ADD b x"}) {
    const size_t before = cluster_.bytes_between_nodes;
    EXPECT_NE(Say(0, line)[0], '-');
    EXPECT_LT(cluster_.bytes_between_nodes - before, 1000U) << line;
  }
}

TEST(JsonAndBloomOnFiveNodes, AnOptionThatIsSetAtOneNodeHoldsForAllKeys) {
  ClusterTester cluster(5);
  cluster.Run(0, "client", "CONFIG SET json.max-path-limit 1 bf-initial-size 7");
  for (const std::string key : {"a", "b", "c", "d", "e"}) {
    EXPECT_THAT(cluster.Run(0, "client", "JSON.SET " + key + " $ [[1]]"), HasSubstr("deeper"));
    cluster.Run(0, "client", "BF.ADD " + key + " x");
    EXPECT_EQ(InOneLine(cluster.Ask(0, "client", "BF.INFO " + key + " CAPACITY")), "[7]");
  }
}

}  // namespace
}  // namespace cartwheel::server::json_and_bloom_test
