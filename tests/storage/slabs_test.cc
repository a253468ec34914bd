#include "storage/slabs.h"

#include <algorithm>
#include <cstring>
#include <span>
#include <sys/mman.h>
#include <unistd.h>
#include <vector>

#include <gtest/gtest.h>

#include "tests/random.h"

namespace cartwheel::storage::slabs_test {
namespace {

std::vector<void*> AllocateMany(Slabs& slabs, size_t count, size_t bytes) {
  std::vector<void*> blocks(count);
  for (void*& block : blocks) block = std::memset(slabs.Allocate(bytes), 'x', bytes);
  return blocks;
}

bool IsResident(void* block) {
  const auto page = static_cast<uintptr_t>(sysconf(_SC_PAGESIZE));
  unsigned char state = 0;
  EXPECT_EQ(
      mincore(static_cast<char*>(block) - reinterpret_cast<uintptr_t>(block) % page, 1, &state), 0);
  return (state & 1) != 0;
}

TEST(Slabs, ASizeIsRoundedUpByLittleAndEachRoundedSizeHasItsOwnClass) {
  for (size_t bytes = 2; bytes <= Slabs::kLargestBlock; ++bytes) {
    const size_t block = Slabs::BlockBytes(bytes);
    ASSERT_GE(block, bytes);
    ASSERT_LT(block - bytes, std::max<size_t>(4, bytes / 16 + 1));
    ASSERT_EQ(Slabs::BlockBytes(block), block);
    const size_t is_larger = block == Slabs::BlockBytes(bytes - 1) ? 0 : 1;
    ASSERT_EQ(Slabs::SizeClass(bytes), Slabs::SizeClass(bytes - 1) + is_larger) << bytes;
  }
}

TEST(Slabs, BlocksKeepTheirBytesWhileOthersComeAndGo) {
  Slabs slabs;
  Random random(1);
  std::vector<std::span<char>> blocks(3000);
  for (int64_t step = 0; step < 60'000; ++step) {
    const size_t i = random.Below(blocks.size());
    const auto mark = static_cast<char>(i | 1);
    std::span<char>& block = blocks[i];
    ASSERT_EQ(std::ranges::count(block, mark), std::ssize(block));
    if (!block.empty()) slabs.Free(block.data());
    // The sizes change, so that slabs become empty and serve others.
    const size_t bytes = 8 + random.Below(step / 15'000 % 2 == 0 ? Slabs::kLargestBlock - 7 : 200);
    block = {static_cast<char*>(slabs.Allocate(bytes)), bytes};
    std::ranges::fill(block, mark);
    slabs.Tick(step);
  }
}

TEST(Slabs, ManyBlocksTakeHardlyMoreThanTheirBytes) {
  Slabs slabs;
  AllocateMany(slabs, 300'000, 168);  // more than one region
  EXPECT_LT(slabs.bytes(), 300'000UL * 169);
}

TEST(Slabs, HolesAreFilledAndEmptySlabsServeOtherSizes) {
  Slabs slabs;
  std::vector<void*> blocks = AllocateMany(slabs, 20'000, 200);
  const size_t bytes = slabs.bytes();
  for (size_t i = 0; i < blocks.size(); i += 2) slabs.Free(blocks[i]);
  for (size_t i = 0; i < blocks.size(); i += 2) blocks[i] = slabs.Allocate(200);
  EXPECT_EQ(slabs.bytes(), bytes);
  for (void* const block : blocks) slabs.Free(block);
  AllocateMany(slabs, 3800, 1000);
  EXPECT_EQ(slabs.bytes(), bytes);
}

TEST(Slabs, OnlySlabsThatStayEmptyGoBackToTheSystem) {
  Slabs slabs;
  void* const once = AllocateMany(slabs, 1, 4000).front();
  std::vector<void*> blocks = AllocateMany(slabs, 10'000, 200);
  const size_t bytes = slabs.bytes();
  slabs.Free(once);
  ASSERT_TRUE(IsResident(once));
  for (int64_t ms = 0; ms < 10'000; ms += 100) {
    for (void* const block : blocks) slabs.Free(block);
    slabs.Tick(ms);
    ASSERT_GE(slabs.bytes(), bytes - Slabs::kSlabBytes);
    blocks = AllocateMany(slabs, 10'000, 200);
  }
  EXPECT_EQ(slabs.bytes(), bytes - Slabs::kSlabBytes);
  for (void* const block : blocks) slabs.Free(block);
  for (int64_t ms = 10'000; ms <= 15'000; ms += 100) slabs.Tick(ms);
  EXPECT_EQ(slabs.bytes(), 0U);
  EXPECT_FALSE(IsResident(once));
  EXPECT_FALSE(IsResident(blocks.back()));
}

}  // namespace

}  // namespace cartwheel::storage::slabs_test
