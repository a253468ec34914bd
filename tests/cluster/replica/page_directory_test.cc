#include "cluster/replica/page_directory.h"

#include <map>
#include <string>

#include <gtest/gtest.h>

#include "cluster/record/store_key.h"
#include "storage/memory_engine.h"
#include "tests/random.h"

namespace cartwheel::cluster::page_directory_test {
namespace {

void ExpectPages(const PageDirectory& directory, const std::map<PageRange, uint32_t>& pages) {
  ASSERT_EQ(directory.pages(), pages.size());
  uint64_t items = 0;
  ItemPlace gap;
  for (const auto& [range, count] : pages) {
    ASSERT_EQ(directory.From(gap)->range, range);
    ASSERT_EQ(directory.At(gap).range,
              (gap == range.first ? range : PageRange{gap, range.first.previous()}));
    ASSERT_EQ(directory.ItemsBefore(range.last), items);
    for (uint64_t i = 0; i < count; ++i) {
      uint64_t rank = items++;
      ASSERT_EQ(directory.OfRank(rank).range, range);
      ASSERT_EQ(rank, i);
    }
    gap = range.last.next();
  }
  ASSERT_EQ(directory.From(gap), nullptr);
  ASSERT_EQ(directory.items(), items);
}

TEST(PageDirectory, FindsPagesGapsAndRanksAlsoAfterItWasStored) {
  Random random(1);
  const auto engine = storage::NewMemoryEngine();
  std::string root;
  EncodeStoreKey({3, std::string(500, 'k')}, root);  // the engine orders such keys in its own way
  PageDirectory directory;
  EXPECT_FALSE(directory.Load(*engine, root, 1));
  std::map<PageRange, uint32_t> pages;
  for (int round = 0; round < 60; ++round) {
    for (int i = 0; i < 200; ++i) {
      const uint64_t first = 10 * random.Below(300);
      const PageRange range =
          first < 2000 ? PageRange::Coarse(first, first + 9)
                       : PageRange{ItemPlace(2000, first), ItemPlace(2000, first + 10).previous()};
      if (round % 20 < 5) {
        directory.Set({.range = range,
                       .items = pages[range] = static_cast<uint32_t>(random.Below(3)),
                       .stamp = 1});
      } else {
        pages.erase(range);
        directory.Remove(range);
      }
    }
    directory.Save(*engine, root);
    if (random.Percent(50)) {
      directory = {};
      ASSERT_TRUE(directory.Load(*engine, root, 1));
    }
    ASSERT_NO_FATAL_FAILURE(ExpectPages(directory, pages));
  }
  directory.Erase(*engine, root);
  EXPECT_FALSE(PageDirectory().Load(*engine, root, 1));
}

}  // namespace

}  // namespace cartwheel::cluster::page_directory_test
