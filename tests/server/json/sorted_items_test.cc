#include "server/json/sorted_items.h"

#include <algorithm>
#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace cartwheel::server::sorted_items_test {
namespace {

// Each item's value is its name twice.
void AddRun(std::vector<std::string> names, SortedItems& sorted) {
  std::string text;
  std::vector<ItemInText> items;
  std::ranges::sort(names);
  for (const std::string& name : names) {
    const auto bytes = static_cast<uint32_t>(name.size());
    items.push_back({text.size(), bytes, 2 * bytes});
    text.append(name).append(name).append(name);
  }
  sorted.Add(text, items);
}

TEST(SortedItems, GivesTheItemsOfAllRunsInOrderAndInSlices) {
  SortedItems sorted;
  std::vector<std::string> all;
  for (int run = 0; run < 20; ++run) {
    std::vector<std::string> names;
    for (int i = 0; i < run; ++i) names.push_back(std::to_string((run * 20 + i) * 7919 % 1000));
    all.append_range(names);
    AddRun(std::move(names), sorted);
  }
  std::vector<std::string> taken;
  while (!sorted.empty()) {
    cluster::ElementsChange slice;
    sorted.MoveTo(slice, 90);
    EXPECT_LE(slice.puts.size(), 12U);
    for (const auto& put : slice.puts)
      EXPECT_EQ(put.value, taken.emplace_back(put.name) + std::string(put.name));
  }
  std::ranges::sort(all);
  EXPECT_EQ(taken, all);
}

}  // namespace
}  // namespace cartwheel::server::sorted_items_test
