// The language of queries, and the options of FT.SEARCH.
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/server/search/search_tester.h"

namespace cartwheel::server::query_test {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

class Queries : public testing::Test, protected SearchTester {
 protected:
  Queries() {
    Say("FT.CREATE i SCHEMA title TEXT WEIGHT 5 body TEXT tags TAG INDEXMISSING INDEXEMPTY "
        "price NUMERIC SORTABLE place GEO");
    Say("HSET a title 'Running shoes' body 'light and quick' tags sport,Sale price 80 place "
        "13.4,52.5");
    Say("HSET b title 'Quick bread' body 'it runs out, Ärger' tags food,a-b price 3.5 place "
        "2.35,48.85");
    Say("HSET c title 'Light bulb' body 'quick light' price 3.5");
    Say("HSET d tags ''");
  }

  std::string Sorted(const std::string& query, const std::string& dialect = "2") {
    return Find(query, {"SCORER", "DOCSCORE", "DIALECT", dialect});
  }
};

TEST_F(Queries, EachConditionFindsItsDocuments) {
  const std::pair<const char*, const char*> cases[] = {
      {"*", "a b c d"},
      {"run", "a b"},
      {"@title:run", "a"},
      {"@title|body:bread", "b"},
      {"the QUICK light", "a c"},
      {"ärger", "b"},
      {"\"quick light\"", "c"},
      {"(light quick)=>{$slop: 0; $inorder: true}", "a"},
      {"bre* | *ulb", "b c"},
      {"*hoe*", "a"},
      {"w'b?l*'", "c"},
      {"%breed%", "b"},
      {"quick -light", "b"},
      {"~nothing bulb", "c"},
      {"@tags:{sale | a\\-b}", "a b"},
      {"@tags:{sp*}", "a"},
      {"@tags:{\"\"}", "d"},
      {"ismissing(@tags)", "c"},
      {"@price:[(3.5 +inf]", "a"},
      {"@price==3.5", "b c"},
      {"-@price:[-inf 10]", "a d"},
      {"@place:[13 52 100 km]", "a"},
  };
  for (const auto& [query, keys] : cases) EXPECT_EQ(Sorted(query), keys) << query;
}

TEST_F(Queries, OperatorsReachFurtherInDialect1) {
  EXPECT_EQ(Sorted("-light bulb", "1") + '/' + Sorted("-light bulb", "2"), "a b d/");
  EXPECT_EQ(Sorted("@title:quick out", "1") + '/' + Sorted("@title:quick out", "2"), "/b");
}

TEST_F(Queries, ScoresAndSortKeysGiveTheOrderAndKeysBreakTies) {
  EXPECT_EQ(Find("quick"), "b a c");
  EXPECT_EQ(Find("*", {"SORTBY", "price"}), "b c a d");
  EXPECT_EQ(Find("*", {"SORTBY", "title", "DESC", "LIMIT", "1", "2"}), "b c");
  EXPECT_EQ(Say("FT.SEARCH i quick LIMIT 0 0"), "[3]");
  EXPECT_EQ(Say("FT.SEARCH i bulb RETURN 4 price AS cost absent"), R"([1 "c" ["cost" "3.5"]])");
}

// The figures are those that Redis 7.4 gives for these documents.
TEST(Scores, EachScorerHasItsOwnFormula) {
  SearchTester redis;
  redis.Say("FT.CREATE i SCHEMA text TEXT");
  redis.Say("HSET one text 'The quick brown fox jumps over the lazy dog'");
  redis.Say(
      "HSET two text 'Quick alice was beginning to get very tired of sitting by her quick sister "
      "on the bank, and of having nothing to do.'");
  const auto best = [&](const std::string& query_and_options) {
    const resp::Reply reply = redis.Ask("FT.SEARCH i " + query_and_options + " WITHSCORES");
    return std::stod(reply.elements.at(2).text);
  };
  EXPECT_EQ(best("quick"), 1);
  EXPECT_EQ(best("quick SCORER TFIDF.DOCNORM"), 1.0 / 7);
  EXPECT_EQ(best("quick SCORER BM25"), 0.22471909420069797);
  EXPECT_NEAR(best("quick SCORER BM25STD"), 0.23, 0.01);
  EXPECT_EQ(best("quick SCORER DISMAX"), 2);
  EXPECT_EQ(best("quick SCORER HAMMING"), 0);
  EXPECT_EQ(best("'brown fox'"), 4);
  EXPECT_EQ(best("'brown dog'"), 4.0 / 5) << "its words are five apart";
  EXPECT_EQ(best("* LIMIT 1 1"), 0.5) << "one word is there twice";
}

TEST_F(Queries, FirstValueWithoutAnOrderIsThatOfTheOldestWrite) {
  const std::string first =
      "FT.AGGREGATE i '@price:[0 99]' GROUPBY 0 REDUCE FIRST_VALUE 1 @title AS it";
  EXPECT_EQ(Say(first), R"([1 ["it" "Running shoes"]])");
  Say("HSET a price 81");
  EXPECT_EQ(Say(first), R"([1 ["it" "Quick bread"]])");
}

TEST_F(Queries, AReducerOfNumbersTakesEachNumberOfAList) {
  EXPECT_EQ(Say("FT.AGGREGATE i * GROUPBY 0 REDUCE TOLIST 1 @price AS all GROUPBY 0 REDUCE SUM 1 "
                "@all AS sum REDUCE MAX 1 @all AS most"),
            R"([1 ["sum" "83.5" "most" "80"]])");
}

TEST_F(Queries, AnErrorNamesItsCause) {
  const std::pair<std::string, const char*> cases[] = {
      {"FT.SEARCH i (quick", "Syntax error at offset 6"},
      {"FT.SEARCH i @colour:{red} DIALECT 2", "colour"},
      {"FT.SEARCH i $word DIALECT 2", "word"},
      {"FT.SEARCH i * SORTBY colour", "colour"},
      {"FT.SEARCH i * LIMIT 0 1000001", "1000000"},
      {"FT.SEARCH i " + std::string(200, '(') + 'a' + std::string(200, ')'), "128 levels"},
      {"FT.SEARCH i * HIGHLIGHT", "HIGHLIGHT"},
      {"FT.SEARCH other *", "other: no such index"},
      {"FT.HYBRID i", "FT.HYBRID"},
      {"FT.CREATE j SCHEMA area GEOSHAPE", "GEOSHAPE"},
      {"FT.CREATE j SCHEMA name TEXT PHONETIC dm:en", "PHONETIC"},
      {"FT.CREATE j SCHEMA v VECTOR FLAT 6 TYPE FLOAT32 DIM 32769 DISTANCE_METRIC L2", "32768"},
      {"FT.CREATE i SCHEMA name TEXT", "Index already exists"},
  };
  for (const auto& [line, cause] : cases) {
    const resp::Reply reply = Ask(line);
    EXPECT_EQ(reply.type, resp::Reply::Type::kError) << line;
    EXPECT_THAT(reply.text, HasSubstr(cause)) << line;
  }
}

TEST_F(Queries, ADocumentWithAnUnfitFieldIsLeftOutAndCounted) {
  Say("HSET a price cheap");
  EXPECT_EQ(Sorted("*"), "b c d");
  EXPECT_THAT(Say("FT.INFO i"), HasSubstr(R"("hash_indexing_failures" 1)"));
  Say("HSET a price 1");
  EXPECT_EQ(Sorted("*"), "a b c d");
}

TEST_F(Queries, JsonHasSeveralValuesInAField) {
  Say("FT.DROPINDEX i");
  Say("FT.CREATE i ON JSON SCHEMA $.sizes[*] AS size NUMERIC $..name AS name TAG");
  Say(R"(JSON.SET j $ '{"sizes":[1,9],"name":"x","part":{"name":"y,z"}}')");
  EXPECT_EQ(Sorted("@size:[9 9] @name:{y\\,z}") + '/' + Sorted("@size:[2 8]"), "j/");
  Say("JSON.ARRAPPEND j $.sizes 5");
  EXPECT_THAT(Say("FT.SEARCH i '@size:[2 8]' RETURN 1 $.part"),
              StartsWith(R"([1 "j" ["$.part" "{"name":"y,z"}")"));
}

TEST_F(Queries, StepsOfAnAggregationFollowEachOther) {
  EXPECT_EQ(Say("FT.AGGREGATE i '@price:[0 inf]' GROUPBY 1 @price REDUCE COUNT 0 AS n APPLY "
                "@n*@price AS sum FILTER @sum>1 SORTBY 2 @sum DESC"),
            R"([2 ["price" "80" "n" "1" "sum" "80"] ["price" "3.5" "n" "2" "sum" "7"]])");
  EXPECT_EQ(Say("FT.AGGREGATE i bulb LOAD 1 @title APPLY upper(substr(@title,0,2)) AS title"),
            R"([1 ["title" "LI"]])");
  EXPECT_EQ(
      Say("FT.AGGREGATE i @tags:{food} LOAD 1 @tags APPLY split(@tags) AS tag GROUPBY 1 @tag"),
      R"([2 ["tag" "a-b"] ["tag" "food"]])");
  EXPECT_THAT(Ask("FT.AGGREGATE i * APPLY nothing(1) AS x").text, HasSubstr("nothing"));
}

}  // namespace
}  // namespace cartwheel::server::query_test
