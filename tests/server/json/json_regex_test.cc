#include "server/json/json_regex.h"

#include <array>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/random.h"

namespace cartwheel::server::json_regex_test {
namespace {

using testing::HasSubstr;

// Returns "yes", "no", or the error. Each of the searches seems to take `search_us`.
std::string Answer(std::string_view pattern, std::string_view text, int times = 1,
                   int64_t search_us = 1) {
  static int64_t now_us = 0;
  static int64_t step_us = 0;
  step_us = search_us;
  const auto nothing = cluster::ElementsChange::Replacing(cluster::Type::kJson);
  JsonDocument document(nothing);
  JsonRegex regex(document, pattern, {.stopwatch_us = [] { return now_us += step_us; }});
  bool matches = false;
  for (; times > 0; --times) matches = regex.Matches(text);
  return !document.ok() ? document.error().text : matches ? "yes" : "no";
}

TEST(JsonRegex, ClassesKnowUnicode) {
  for (const auto& [pattern, matching, other] :
       std::vector<std::array<std::string_view, 3>>{{R"(^\w+$)", "Иван_Zoë1", "Zoë!"},
                                                    {R"(\W)", "Zoë — é", "Zoë"},
                                                    {R"(^[\w.-]{1,64}@)", "zoë.b-c@x", "zoë b@x"},
                                                    {R"(^[\W_]+$)", "«_»", "«é»"},
                                                    {R"(^[^\W\d]+$)", "éa", "é٣"},
                                                    {R"(^\d\D$)", "٣é", "٣٣"},
                                                    {R"(^\s+$)", "\u00a0\v\u3000", "é"},
                                                    {R"(^[\S-]\S$)", "é😀", "é\u2003"}}) {
    EXPECT_EQ(Answer(pattern, matching), "yes") << pattern;
    EXPECT_EQ(Answer(pattern, other), "no") << pattern;
  }
}

TEST(JsonRegex, TheBordersOfWordsKnowUnicode) {
  EXPECT_EQ(Answer(R"(\bZo\b)", "Zoë"), "no");
  EXPECT_EQ(Answer(R"(Zo\B)", "Zoë"), "yes");
  EXPECT_EQ(Answer(R"((?i)\bиван\b)", "«Иван»"), "yes");
  EXPECT_EQ(Answer(R"(\bван\b)", "Иван"), "no");
}

// A character that is no letter changes nothing for these patterns, but makes the text one of
// Unicode.
TEST(JsonRegex, APatternMeansTheSameForATextOfUnicode) {
  Random random(1);
  for (const std::string pattern :
       {R"(\ba{2,3}\b)", R"(\b[]a]b{,)", R"((?m)^b\b.*a$)", R"(\Qa.\E\b)", R"(\B\x61\142)",
        R"(\b(?P<n>a|b )+?\pL\z)", R"((?s)a\b.b)", R"(\b[[:alpha:]\]]{2}\x{20})", R"((?i:\bA)\.)",
        R"([^]a]\b\w\s)", R"(\b\Qa])", R"(a\b\Q{,\E+)"}) {
    int matches = 0;
    for (int i = 0; i < 1500; ++i) {
      std::string text;
      while (!random.Percent(8)) text += "aaabb ]{,.\n"[random.Below(11)];
      const std::string of_ascii = Answer(pattern, "-" + text);
      ASSERT_THAT(of_ascii, testing::AnyOf("yes", "no")) << pattern;
      if (of_ascii == "yes" ? ++matches > 20 : i > 40) continue;
      ASSERT_EQ(Answer(pattern, "—" + text), of_ascii) << pattern << " in " << text;
    }
  }
}

TEST(JsonRegex, SearchesCostTheTimeThatTheyTake) {
  const std::string text = std::string(50'000, 'a') + " ann@example.org";
  for (const char* const pattern : {R"(\pL+@\pL+)", "[a-z0-9._]{1,64}@[a-z0-9.-]{1,255}"}) {
    EXPECT_EQ(Answer(pattern, text, 50, /*search_us=*/100), "yes") << pattern;
    EXPECT_THAT(Answer(pattern, text, 50, /*search_us=*/10'000), HasSubstr("too much work"));
  }
  EXPECT_EQ(Answer("@e", text, 50, /*search_us=*/10'000), "yes") << "a pause is not its work";
}

TEST(JsonRegex, NoSearchBeginsThatCouldTakeTooLong) {
  const std::string text = std::string(1'000'000, 'a') + " zoë@example.org";
  EXPECT_THAT(Answer("a[ab]{300}c", text), HasSubstr("too much work"));
  EXPECT_EQ(Answer(R"(\w+@\pL+)", text), "yes");
}

}  // namespace
}  // namespace cartwheel::server::json_regex_test
