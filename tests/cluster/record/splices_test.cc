#include "cluster/record/splices.h"

#include <algorithm>
#include <string>

#include <gtest/gtest.h>

#include "tests/random.h"

namespace cartwheel::cluster::splices_test {
namespace {

constexpr char kUnwritten = '.';

// Writes mostly single bytes, and sometimes runs that cover hundreds of earlier splices.
void WriteAtRandom(Random& random, size_t count, Splices& splices, std::string& plain) {
  for (; count > 0; --count) {
    std::string bytes(random.Below(500) == 0 ? random.Below(5000) : random.Below(3), '\0');
    for (char& byte : bytes) byte = static_cast<char>('a' + random.Below(26));
    const uint64_t offset = random.Below(plain.size() - bytes.size());
    splices.Write(offset, bytes);
    plain.replace(offset, bytes.size(), bytes);
  }
}

TEST(Splices, GiveThePlainStringHoweverManyTheyAre) {
  Random random(1);
  for (const size_t count : {0, 1, 20, 600, 10'000}) {
    std::string plain(50'000, kUnwritten);
    Splices splices;
    Splices later;
    WriteAtRandom(random, count, splices, plain);
    WriteAtRandom(random, count, later, plain);
    splices.Join(later);
    EXPECT_EQ(splices.end(), plain.find_last_not_of(kUnwritten) + 1);
    EXPECT_EQ(splices.bytes(), plain.size() - std::ranges::count(plain, kUnwritten));

    std::string listed(plain.size(), kUnwritten);
    uint64_t end = 0;
    for (const storage::Splice& splice : splices.List()) {
      ASSERT_TRUE(splice.offset >= end && !splice.bytes.empty()) << count;
      listed.replace(splice.offset, splice.bytes.size(), splice.bytes);
      end = splice.end();
    }
    EXPECT_TRUE(listed == plain) << count;

    for (int i = 0; i < 500; ++i) {
      std::string part(random.Below(i % 2 == 0 ? 4 : 5000), kUnwritten);
      const uint64_t offset = random.Below(plain.size() - part.size());
      splices.WriteOver(offset, part);
      ASSERT_TRUE(part == plain.substr(offset, part.size())) << count << " " << offset;
    }
  }
}

TEST(Splices, ThatFollowEachOtherBecomeOne) {
  Splices splices;
  for (uint64_t offset = 10; offset < 1000; offset += 2) splices.Write(offset, "ab");
  EXPECT_EQ(splices.List().size(), 1U);
}

}  // namespace
}  // namespace cartwheel::cluster::splices_test
