#include "cluster/base/in_flight_table.h"

#include <gtest/gtest.h>

namespace cartwheel::cluster::in_flight_table_test {
namespace {

struct Entry {
  uint64_t id = 0;
  bool has_ended = false;
};

TEST(InFlightTable, FindsEachOpenEntryThoughIdsHaveGaps) {
  InFlightTable<Entry> entries;
  for (const uint64_t id : {3, 4, 9, 10, 11, 500}) entries.Add().id = id;
  entries.End(*entries.Find(10));
  for (uint64_t id = 0; id < 600; ++id) {
    const bool is_open = id == 3 || id == 4 || id == 9 || id == 11 || id == 500;
    const Entry* const found = entries.Find(id);
    EXPECT_EQ(found == nullptr ? 0 : found->id, is_open ? id : 0);
  }
  EXPECT_EQ(entries.From(5)->id, 9U);
  EXPECT_EQ(entries.From(10), nullptr);
  EXPECT_EQ(entries.size(), 5U);
}

TEST(InFlightTable, AnEntryThatStaysOpenKeepsNoOthersInMemory) {
  InFlightTable<Entry> entries;
  entries.Add().id = 1;
  for (uint64_t id = 2; id < 10'000; ++id) {
    entries.Add().id = id;
    entries.End(*entries.Find(id));
    entries.Compact();
    ASSERT_LT(entries.all().size(), 100U);
  }
  EXPECT_NE(entries.Find(1), nullptr);
}

}  // namespace
}  // namespace cartwheel::cluster::in_flight_table_test
