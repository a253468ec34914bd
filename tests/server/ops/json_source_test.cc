#include "server/ops/json_source.h"

#include <algorithm>
#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace cartwheel::server::json_source_test {
namespace {

TEST(JsonSource, ItemsComeInTheOrderOfTheirNamesAcrossSlices) {
  constexpr size_t kMembers = 2000;
  std::string text;
  for (size_t i = 0; i < kMembers; ++i) text += ",\"" + std::to_string(i) + "\":{\"a\":1}";
  text[0] = '{';
  text += '}';
  JsonSource source(text, {}, cluster::kNoExpiry, 1);
  std::vector<std::string> names;
  for (bool goes_on = true; goes_on;) {
    cluster::ElementsChange slice;
    goes_on = source.Next(1024, 0, slice).value();
    EXPECT_LT(slice.puts.size(), 200U);
    for (const auto& put : slice.puts) names.emplace_back(put.name);
  }
  EXPECT_EQ(names.size(), 2 + 3 * kMembers) << "an object has an item and an anchor";
  EXPECT_TRUE(std::ranges::is_sorted(names));
}

TEST(JsonSource, ADocumentThatIsRefusedIsFreedInSlicesToo) {
  std::string text = "[";
  for (int i = 0; i < 20'000; ++i) text += R"({"a":[1]},)";
  JsonSource source(text, {}, cluster::kNoExpiry, 1);
  int slices_behind_text = 0;
  cluster::ElementsChange slice;
  std::expected<bool, std::string> goes_on = true;
  for (; goes_on.value_or(false); slices_behind_text += source.unread.empty() ? 1 : 0)
    goes_on = source.Next(1024, 0, slice);
  ASSERT_FALSE(goes_on.has_value());
  EXPECT_TRUE(goes_on.error().contains("at byte 200002")) << goes_on.error();
  EXPECT_GT(slices_behind_text, 200);
  EXPECT_TRUE(slice.puts.empty());
}

}  // namespace
}  // namespace cartwheel::server::json_source_test
