#include "server/ops/intset.h"

#include <limits>
#include <optional>
#include <string>

#include <gtest/gtest.h>

#include "tests/server/ops/hex.h"
#include "tests/server/ops/packed_entries.h"

namespace cartwheel::server::intset_test {
namespace {

TEST(Intset, IntegersAreSortedAndTakeAsFewBytesAsTheWidestNeeds) {
  EXPECT_EQ(ToHex(EncodeIntset({3, -32768, 1})), "0200000003000000008001000300");
  EXPECT_EQ(ToHex(EncodeIntset({3, 32768})), "04000000020000000300000000800000");
  EXPECT_EQ(ToHex(EncodeIntset({3, -2147483649})),
            "0800000002000000ffffff7fffffffff0300000000000000");
}

TEST(Intset, IntegersComeBack) {
  constexpr int64_t kLeast = std::numeric_limits<int64_t>::min();
  EXPECT_EQ(EntriesOf(ReadIntset, EncodeIntset({0, kLeast})),
            (Entries{"-9223372036854775808", "0"}));
  EXPECT_EQ(EntriesOf(ReadIntset, EncodeIntset({7, -7})), (Entries{"-7", "7"}));
}

TEST(Intset, DamagedOnesAreRefused) {
  for (const std::string_view hex : {
           "",
           "02000000",
           "030000000100000001000000",  // integers of 3 bytes
           "02000000020000000100",      // fewer than it says
           "0200000001000000010002",    // and more
           "0200000001000000010002000300",
           "020000000200000002000100",  // not ascending
           "020000000200000001000100",  // a duplicate
           "0800000000000020",          // so many that 32 bits could not hold their bytes
       }) {
    EXPECT_EQ(EntriesOf(ReadIntset, FromHex(hex)), std::nullopt) << hex;
  }
}

}  // namespace
}  // namespace cartwheel::server::intset_test
