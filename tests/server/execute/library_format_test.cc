#include "server/execute/library_format.h"

#include <gtest/gtest.h>

namespace cartwheel::server::library_format_test {
namespace {

TEST(LibraryFormat, ALibraryComesBackFromItsBytesAndFromItsMessage) {
  const LatestValue library{.name = "l", .time_ms = 5, .node = cluster::NodeId{3}, .value = "code"};
  const std::string bytes = EncodeLibrary(library);
  EXPECT_EQ(bytes, std::string("\1\5\0\0\0\0\0\0\0\3\0\0\0\0\0\0\0\0\4code", 23));
  EXPECT_EQ(DecodeLibrary("l", bytes), library);
  EXPECT_EQ(LibraryIn(MessageOfLibrary(library)), library);
}

TEST(LibraryFormat, ADamagedLibraryIsLeftOut) {
  EXPECT_FALSE(DecodeLibrary("bad", "\1short"));
  EXPECT_FALSE(DecodeLibrary("later", "\2" + std::string(30, '\0')));
}

}  // namespace
}  // namespace cartwheel::server::library_format_test
