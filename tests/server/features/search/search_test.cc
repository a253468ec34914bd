// Indexes in whole servers. The numbers are those of the properties in
// docs/internals/search-design.md.
#include "server/features/search/search.h"

#include <set>
#include <string>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/server/cluster_tester.h"
#include "tests/server/search/search_tester.h"

namespace cartwheel::server::search_test {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

constexpr const char* kCreate = "FT.CREATE i PREFIX 1 doc: SCHEMA n NUMERIC tag TAG";

class SearchAlone : public testing::Test, protected SearchTester {
 protected:
  SearchAlone() {
    Say(kCreate);
    Rest();
  }

  void Fill(int count) {
    for (int i = 0; i < count; ++i) Say(fmt::format("HSET doc:{0} n {0} tag t{0}", i));
  }
  int64_t Count() { return Ask("FT.SEARCH i * LIMIT 0 0").elements.at(0).integer; }
};

TEST_F(SearchAlone, EachWayToChangeAKeyReachesTheIndex) {
  Fill(6);
  for (const char* const line : {"RENAME doc:0 other", "COPY other doc:7", "SET doc:1 x",
                                 "MOVE doc:2 1", "HINCRBY doc:3 n 10", "HDEL doc:4 n"})
    Say(line);
  EXPECT_EQ(Find("@n:[0 9]"), "doc:5 doc:7");
  Say("SWAPDB 0 1");
  EXPECT_EQ(Find("*"), "doc:2");
  Say("FLUSHALL");
  EXPECT_EQ(Say("FT._LIST"), "[]");
}

TEST_F(SearchAlone, SteadyWritesDoNotKeepABuildFromItsEnd) {
  Fill(3000);
  std::string writes;  // more than a turn's slice indexes
  for (int i = 0; i < 1000; ++i) writes += fmt::format("HSET doc:{0} n {0}\r\n", i);
  Say("FT.ALTER i SCHEMA ADD other TAG");
  const auto share_built = [&] {
    return server().parts().search.FiguresOfIndexes()[0].share_built;
  };
  ASSERT_LT(share_built(), 1);
  for (int turn = 0; turn < 200 && share_built() < 1; ++turn) {
    Receive("writer", writes);
    Advance(10);
    TakeReplies("writer");
  }
  EXPECT_EQ(share_built(), 1);
}

TEST_F(SearchAlone, F9AnExpiredKeyOrFieldIsNotFound) {
  Fill(2);
  Say("PEXPIRE doc:0 50");
  Say("HPEXPIRE doc:1 50 FIELDS 1 n");
  EXPECT_EQ(Find("@n:[0 9]"), "doc:0 doc:1");
  StandStill(52'000);
  EXPECT_EQ(Find("@n:[0 9]") + '/' + Find("*"), "/doc:1");
}

TEST_F(SearchAlone, F10AUserNeedsAllKeysOfTheIndex) {
  Fill(1);
  Say("ACL SETUSER default resetkeys ~doc:1*");
  for (const char* const line : {"FT.SEARCH i *", "FT.AGGREGATE i *", "FT.INFO i", "FT.DROPINDEX i",
                                 "FT.CREATE all SCHEMA n NUMERIC"})
    EXPECT_EQ(Say(line), "-NOPERM") << line;
  Say("ACL SETUSER default %R~doc*");
  EXPECT_EQ(Find("*") + Say("FT.DROPINDEX i DD"), "doc:0-NOPERM");
  Say("ACL SETUSER default -@search");
  EXPECT_EQ(Say("FT.SEARCH i *"), "-NOPERM");
}

TEST_F(SearchAlone, F11AFullIndexRefusesOrEvictsDocuments) {
  Fill(1000);
  Say("CONFIG SET search-max-memory 50kb maxmemory-policy noeviction");
  Advance(300'000);
  EXPECT_EQ(Say("HSET doc:new n 1") + Say("HSET other n 1") + Say("DEL doc:0"), "-OOM11");
  Say("CONFIG SET maxmemory-policy allkeys-lru");
  Advance(2'000'000);
  EXPECT_THAT(Count(), testing::AllOf(testing::Gt(50), testing::Lt(500)));
  EXPECT_EQ(Ask("DBSIZE").integer, Count() + 1);
  EXPECT_EQ(Say("HSET doc:new n 1"), "1");
}

TEST_F(SearchAlone, F14OtherClientsGoOnAndATimeoutGivesNoRows) {
  Fill(2000);
  server().parts().search.SetSlices(20'000, 1000);
  Begin({"FT.AGGREGATE", "i", "*", "LOAD", "*"}, "searcher");
  EXPECT_EQ(Say("PING") + Take("searcher"), "PONG");
  EXPECT_EQ(Await("searcher").elements.size(), 2001U);
  EXPECT_EQ(Ask("FT.AGGREGATE i * LOAD * TIMEOUT 5").text, "Timeout limit was reached");
}

TEST_F(SearchAlone, ABlockSearchesButNotBehindItsOwnWrite) {
  Fill(3);
  EXPECT_EQ(Call({"EVAL", "return redis.call('FT.SEARCH', 'i', '*')[1]", "0"}).integer, 3);
  const char* const script = "redis.call('DEL', KEYS[1]) return redis.call('FT.SEARCH', 'i', '*')";
  EXPECT_THAT(Call({"EVAL", script, "1", "doc:0"}).text, HasSubstr("behind its own write"));
  Say("MULTI");
  Say("FT.SEARCH i @tag:{t1} NOCONTENT");
  EXPECT_EQ(Say("EXEC"), R"([[1 "doc:1"]])");
}

TEST_F(SearchAlone, TheNameOfAnIndexStaysTextInInfo) {
  Call({"FT.CREATE", "a,b=\r\n", "SCHEMA", "n", "TAG"});
  EXPECT_THAT(Ask("INFO search").text, HasSubstr("name=a%2Cb%3D%0D%0A\r\n"));
}

class SearchOn : public testing::TestWithParam<size_t> {
 protected:
  static constexpr int kDocuments = 200;

  SearchOn() {
    for (int i = 0; i < kDocuments; ++i)
      Say(i, fmt::format("HSET doc:{} n {} tag t{}", i, i / 10, i % 2));
    EXPECT_EQ(Say(0, kCreate), "OK");
  }

  resp::Reply Ask(size_t node, const std::string& line) {
    return nodes_.Ask(node % GetParam(), "client", line);
  }
  std::string Say(size_t node, const std::string& line) { return InOneLine(Ask(node, line)); }

  ClusterTester nodes_{GetParam()};
};
INSTANTIATE_TEST_SUITE_P(Nodes, SearchOn, testing::Values(1, 3, 5),
                         testing::PrintToStringParamName());

TEST_P(SearchOn, F16PagesFromAllNodesFitTogether) {
  std::set<std::string> keys;
  for (int first = 0; first < kDocuments; first += 7) {
    const resp::Reply page =
        Ask(first, fmt::format("FT.SEARCH i * NOCONTENT SORTBY n LIMIT {} 7", first));
    EXPECT_EQ(page.elements.at(0).integer, kDocuments);
    for (const resp::Reply& key : page.elements | std::views::drop(1)) keys.insert(key.text);
  }
  EXPECT_EQ(keys.size(), size_t{kDocuments});
}

TEST_P(SearchOn, GroupsAreMergedAndAnyNodeReadsACursor) {
  EXPECT_EQ(Say(1,
                "FT.AGGREGATE i @tag:{t1} GROUPBY 0 REDUCE AVG 1 @n AS mean REDUCE COUNT_DISTINCT "
                "1 @n AS kinds"),
            R"([1 ["mean" "9.5" "kinds" "20"]])");
  resp::Reply page = Ask(0, "FT.AGGREGATE i * LOAD 1 @n WITHCURSOR COUNT 30");
  size_t rows = page.elements.at(0).elements.size() - 1;
  for (size_t node = 1; page.elements.at(1).integer != 0; ++node) {
    page = Ask(node, fmt::format("FT.CURSOR READ i {}", page.elements[1].integer));
    rows += page.elements.at(0).elements.size() - 1;
  }
  EXPECT_EQ(rows, size_t{kDocuments});
}

TEST_P(SearchOn, F13EachNodeKnowsAChangeAtItsReply) {
  EXPECT_EQ(Say(0, "FT.ALIASADD other i"), "OK");
  EXPECT_EQ(Say(1, "FT.ALTER other SCHEMA ADD tag AS word TEXT"), "OK");
  EXPECT_EQ(Say(2, "FT.SEARCH other @word:t0 LIMIT 0 0"), "[100]");
  EXPECT_EQ(Say(3, "FT.DROPINDEX i DD"), "OK");
  EXPECT_EQ(Ask(4, "FT.INFO other").text, "Unknown index name");
  EXPECT_EQ(Say(4, "DBSIZE"), "0");
}

class SearchInACut : public SearchOn {};
INSTANTIATE_TEST_SUITE_P(Nodes, SearchInACut, testing::Values(3, 5),
                         testing::PrintToStringParamName());

TEST_P(SearchInACut, F4OnlyTheSideWithMajoritiesAnswers) {
  nodes_.CutOff(0);
  nodes_.Advance(3'000'000);
  EXPECT_EQ(Say(1, "DEL doc:0"), "1");
  EXPECT_EQ(Say(2, "FT.SEARCH i * LIMIT 0 0"), "[199]");
  EXPECT_EQ(Say(0, "FT.SEARCH i * LIMIT 0 0"), "-CLUSTERDOWN");
}

TEST_P(SearchInACut, F13OfTwoDefinitionsTheLaterOneWins) {
  nodes_.CutOff(0);
  EXPECT_EQ(Say(1, "FT.CREATE j SCHEMA n NUMERIC"), "OK");
  nodes_.Advance(100'000);
  EXPECT_EQ(Say(0, "FT.CREATE j SCHEMA n TAG"), "OK");
  nodes_.HealAll();
  nodes_.Advance(3'000'000);
  for (size_t node = 0; node < GetParam(); ++node)
    EXPECT_THAT(Say(node, "FT.SEARCH j @n:{3} LIMIT 0 0"), StartsWith("[10]"));
}

}  // namespace
}  // namespace cartwheel::server::search_test
