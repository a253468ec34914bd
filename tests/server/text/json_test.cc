#include "server/text/json.h"

#include <gtest/gtest.h>

namespace cartwheel::server::json_test {
namespace {

TEST(Json, TextIsEscapedAndAlwaysUtf8) {
  EXPECT_EQ(serialize(JsonText("a\"\\\n")), R"("a\"\\\n")");
  EXPECT_EQ(serialize(JsonText("é€𝄞")), "\"é€𝄞\"");
  EXPECT_EQ(serialize(JsonText("caf\xe9")), R"("caf\\xe9")");
  EXPECT_EQ(serialize(JsonText("\xc0\x80")), R"("\\xc0\\x80")") << "too long a form";
  EXPECT_EQ(serialize(JsonText("\xed\xa0\x80")), R"("\\xed\\xa0\\x80")") << "a surrogate";
  EXPECT_EQ(serialize(JsonText("\xf4\x90\x80\x80")), R"("\\xf4\\x90\\x80\\x80")")
      << "beyond Unicode";
}

}  // namespace
}  // namespace cartwheel::server::json_test
