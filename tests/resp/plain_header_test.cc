#include "resp/plain_header.h"

#include <string>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>

namespace cartwheel::resp::plain_header_test {
namespace {

TEST(PlainHeader, IsReadWithItsLineEnd) {
  for (const size_t number : {0, 7, 10, 12'345'678}) {
    const std::string input = "ab$" + std::to_string(number) + "\r\n";
    size_t at = 2;
    EXPECT_EQ(TakePlainHeader(input, '$', at), number);
    EXPECT_EQ(at, input.size());
  }
}

TEST(PlainHeader, AnyOtherSpellingIsLeftAlone) {
  for (const std::string_view input : {"*1\r\n", "$\r\n\r\n", "$01\r\n", "$-1\r\n", "$1x\r\n",
                                       "$1\rx", "$1\n\r\n", "$123456789\r\n"}) {
    size_t at = 0;
    EXPECT_EQ(TakePlainHeader(input, '$', at), std::nullopt) << input;
    EXPECT_EQ(at, 0U);
  }
}

TEST(PlainHeader, ALineThatIsCutShortIsNotReadBeyondItsEnd) {
  constexpr std::string_view kLine = "$1234\r\n";
  for (size_t length = 0; length < kLine.size(); ++length) {
    const std::vector<char> exact(kLine.begin(), kLine.begin() + length);
    size_t at = 0;
    EXPECT_EQ(TakePlainHeader({exact.data(), length}, '$', at), std::nullopt) << length;
  }
}

}  // namespace
}  // namespace cartwheel::resp::plain_header_test
