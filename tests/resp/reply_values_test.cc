#include "resp/reply_values.h"

#include <string>

#include <gtest/gtest.h>

namespace cartwheel::resp::reply_values_test {
namespace {

TEST(ReplyValues, TakesTheValuesOfArraysInTheirOrder) {
  ReplyValues values("*4\r\n$4\r\na\r\nb\r\n$-1\r\n*1\r\n_\r\n:7\r\n");
  EXPECT_EQ(values.TakeEncoded(), "$4\r\na\r\nb\r\n");
  EXPECT_EQ(values.TakeEncoded(), "$-1\r\n");
  EXPECT_EQ(values.TakeEncoded(), "_\r\n");
  EXPECT_EQ(values.TakeEncoded(), ":7\r\n");
  EXPECT_EQ(values.TakeEncoded(), "");
}

TEST(ReplyValues, OnlyAStringHasAText) {
  ReplyValues values("+hash\r\n$4\r\na\r\nb\r\n$0\r\n\r\n$-1\r\n-ERR no\r\n+last\r\n");
  for (const char* const text : {"hash", "a\r\nb", "", "", "", "last", ""})
    EXPECT_EQ(values.TakeText(), text);
}

TEST(ReplyValues, ANestedValueIsTakenWhole) {
  for (const std::string value :
       {":3\r\n", "*-1\r\n", "*0\r\n", "$4\r\n*2\r\n\r\n", "=6\r\ntxt:\r\n\r\n",
        "*2\r\n%1\r\n+a\r\n~2\r\n,1\r\n_\r\n$-1\r\n"}) {
    EXPECT_EQ(ReplyValues(value + "+next\r\n").TakeNested(), value);
  }
  EXPECT_EQ(ReplyValues("*9\r\n$5\r\nab").TakeNested(), "*9\r\n$5\r\nab");
}

TEST(ReplyValues, AReplyThatIsCutOffGivesWhatItHas) {
  EXPECT_EQ(ReplyValues("*2\r\n$9223372036854775807\r\nab").TakeEncoded(),
            "$9223372036854775807\r\nab");
  EXPECT_EQ(ReplyValues("$5\r\nab").TakeText(), "");
  EXPECT_EQ(ReplyValues("*2").TakeEncoded(), "");
}

}  // namespace
}  // namespace cartwheel::resp::reply_values_test
