#include "storage/entry_pool.h"

#include <string>

#include <gtest/gtest.h>

namespace cartwheel::storage::entry_pool_test {
namespace {

TEST(EntryPool, AnEntryOfTheSameSizeTakesTheMemoryAndNothingElse) {
  EntryPool pool;
  Entry* const old = pool.New("a key of 21 bytes ...", std::nullopt, 1);
  old->set_clean();
  old->set_superseded(true);
  pool.Free(old);
  EXPECT_NE(pool.New("key", std::string(22, 'x'), 2), old);
  EXPECT_EQ(pool.spare_bytes(), 36U);

  const std::string value(21, 'y');  // fills the block
  Entry* const fresh = pool.New("key", value, 3);
  EXPECT_EQ(pool.spare_bytes(), 0U);
  EXPECT_EQ(fresh, old);
  EXPECT_EQ(fresh->key().view(), "key");
  EXPECT_EQ(fresh->value(), value);
  EXPECT_EQ(fresh->sequence(), 3U);
  EXPECT_FALSE(fresh->is_tombstone() || fresh->clean() || fresh->superseded());
}

TEST(EntryPool, WhatIsKeptIsBounded) {
  EntryPool pool;
  pool.Free(pool.New("key", std::string(Slabs::kLargestBlock, 'x'), 1));
  EXPECT_EQ(pool.spare_bytes(), 0U);
  for (size_t i = 0; i < 8000; ++i) {
    pool.Free(pool.New("key", std::string(i, 'x'), 1));
    ASSERT_GT(pool.spare_bytes(), 0U);
    ASSERT_LE(pool.spare_bytes(), EntryPool::kMostSpareBytes);
  }
}

TEST(EntryPool, SpareBlocksDoNotKeepSlabsFromTheSystem) {
  EntryPool pool;
  for (size_t i = 0; i < 500; i += 8) pool.Free(pool.New("key", std::string(i, 'x'), 1));
  ASSERT_GT(pool.slab_bytes(), 0U);
  for (int64_t ms = 0; ms <= 5000; ms += 100) pool.Tick(ms);
  EXPECT_EQ(pool.slab_bytes(), 0U);
}

}  // namespace

}  // namespace cartwheel::storage::entry_pool_test
