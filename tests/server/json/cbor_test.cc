#include "server/json/cbor.h"

#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cartwheel::server::cbor_test {
namespace {

using namespace std::string_view_literals;

TEST(Cbor, EachKindOfValueBecomesJson) {
  constexpr auto kMap =
      "\xa2\x61z\x84\x18\x64\x38\x63\xf5\xf6\x61\"\x9f\xf9\x3e\x00\xfa\x47\xc3\x50\x00\xff"sv;
  EXPECT_EQ(JsonOfCbor(kMap, 100), R"({"z":[100,-100,true,null],"\"":[1.5,100000.0]})");
  for (size_t size = 0; size < kMap.size(); ++size)
    EXPECT_EQ(JsonOfCbor(kMap.substr(0, size), 100), std::nullopt);
  EXPECT_EQ(JsonOfCbor(kMap, 10), std::nullopt);
  EXPECT_EQ(JsonOfCbor(std::string(100'000, '\x81'), SIZE_MAX), std::nullopt);
}

TEST(Cbor, TypedArraysGetTheShortestDigitsOfTheirType) {
  EXPECT_EQ(JsonOfCbor("\xd8\x4d\x44\xfe\xff\x00\x01"sv, 100), "[-2,256]");
  EXPECT_EQ(JsonOfCbor("\xd8\x55\x44\xcd\xcc\x8c\x3f"sv, 100), "[1.1]");
  EXPECT_EQ(JsonOfCbor("\xd8\x54\x42\x66\x3c"sv, 100), "[1.1]");
  EXPECT_EQ(JsonOfCbor("\xda\x00\x01\x00\x00\x42\x8d\x3f"sv, 100), "[1.1]");
}

}  // namespace
}  // namespace cartwheel::server::cbor_test
