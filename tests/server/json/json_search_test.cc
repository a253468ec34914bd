#include "server/json/json_search.h"

#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/json/json_editor.h"
#include "server/json/json_printer.h"

namespace cartwheel::server::json_search_test {
namespace {

using testing::HasSubstr;

std::string Found(std::string_view json, std::string_view path, const JsonRules& rules = {}) {
  const auto items = JsonEditor::NewDocument(ParseJsonTree(json, rules).value(), rules, 1).value();
  JsonDocument document(items);
  JsonPrinter printer(document, 1 << 20);
  printer.Array(JsonSearch(document, rules).Find({path, rules}));
  return document.ok() ? printer.text() : document.error().Reply(rules);
}

TEST(JsonSearch, EachKindOfStepMatchesInTheOrderOfTheDocument) {
  const auto found = [](std::string_view path) {
    return Found(R"({"z":[0,1,2,3,4],"a":{"z":"é\n","it's":7}})", path);
  };
  EXPECT_EQ(found("$..z"), R"([[0,1,2,3,4],"é\n"])");
  EXPECT_EQ(found("z[-1,0,5,-6,0]"), "[4,0,0]");
  EXPECT_EQ(found("$.z[1:-1:2]"), "[1,3]");
  EXPECT_EQ(found(R"($.*['it\'s', "\u0069t's"])"), "[7,7]");
  EXPECT_EQ(found("$.z[1"), "ERR syntax error at byte 6 of the path '$.z[1'");
}

TEST(JsonSearch, OnlyValkeyTakesAnEmptyPathALastDescentOrANegativeStep) {
  for (const char* const path : {"", "$..", "..", "$[0]..", "$[3:1:-1]", "$[::-1]"})
    EXPECT_THAT(Found("[0,1,2,3,4]", path), HasSubstr("ERR syntax error at byte")) << path;
  const JsonRules valkey{.is_of_valkey = true};
  EXPECT_EQ(Found("[0,1]", "", valkey), "[[0,1]]");
  EXPECT_EQ(Found("[0,1]", "$..", valkey), "[[0,1]]");
  EXPECT_EQ(Found("[0,1,2,3,4]", "$[3:1:-1]", valkey), "[3,2]");
}

TEST(JsonSearch, FiltersCompareValuesOfOneKind) {
  const auto found = [](const std::string& filter) {
    return Found(R"([{"n":1,"v":2.0},{"n":2,"v":"A1"},{"n":3,"v":9007199254740993},{"n":4}])",
                 "$[?(" + filter + ")].n");
  };
  EXPECT_EQ(found("@.v == 2"), "[1]");
  EXPECT_EQ(found("@.v > 9007199254740992"), "[3]");
  EXPECT_EQ(found("@.n == $[0].v || @.n >= 3 && !@.v"), "[2,4]");
  EXPECT_EQ(found(R"(@.v =~ "(?i)^a\d")"), "[2]");
  EXPECT_THAT(found("@.v =~ '('"), HasSubstr("bad regular expression"));
}

TEST(JsonSearch, ValkeyTestsAnObjectItself) {
  EXPECT_EQ(Found(R"({"n":1,"in":{"n":2}})", "$[?(@.n)].n"), "[2]");
  EXPECT_EQ(Found(R"({"n":1,"in":{"n":2}})", "$[?(@.n)].n", {.is_of_valkey = true}), "[1]");
}

TEST(JsonSearch, ValkeyListsTheMatchesOfOneAlternativeAfterTheOther) {
  EXPECT_EQ(Found("[1,2,3]", "$[?(@>2||@<2)]"), "[1,3]");
  EXPECT_EQ(Found("[1,2,3]", "$.*[?(@>2||@<2)]", {.is_of_valkey = true}), "[3,1]");
}

TEST(JsonSearch, WorkAndNestingHaveLimits) {
  const std::string deep = std::string(100, '[') + std::string(100, ']');
  EXPECT_THAT(Found(deep, "$..*..*..*..*..*..*..x"), HasSubstr("too much work"));
  EXPECT_THAT(Found(deep, "$..[?(@..[?(@..[?(@..[?(@..x)])])])]"), HasSubstr("too much work"));
  EXPECT_THAT(Found(deep, "$[?" + std::string(100'000, '(')), HasSubstr("nests more"));
}

}  // namespace
}  // namespace cartwheel::server::json_search_test
