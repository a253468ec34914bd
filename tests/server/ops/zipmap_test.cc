#include "server/ops/zipmap.h"

#include <optional>
#include <string>

#include <gtest/gtest.h>

#include "tests/server/ops/hex.h"
#include "tests/server/ops/packed_entries.h"

namespace cartwheel::server::zipmap_test {
namespace {

TEST(Zipmap, FieldsAndValuesComeInTurn) {
  EXPECT_EQ(EntriesOf(ReadZipmap, FromHex("0203666f6f0300626172016e010031ff")),
            (Entries{"foo", "bar", "n", "1"}));
}

TEST(Zipmap, UnusedBytesBehindAValueAreSkipped) {
  EXPECT_EQ(EntriesOf(ReadZipmap, FromHex("020161010278ffff01620100"
                                          "79ff")),
            (Entries{"a", "x", "b", "y"}));
}

TEST(Zipmap, LengthsMayTakeFiveBytes) {
  EXPECT_EQ(EntriesOf(ReadZipmap, FromHex("01fe0100000061fe010000000078ff")), (Entries{"a", "x"}));
}

TEST(Zipmap, TheHeaderMayLeaveTheNumberOfFieldsOpen) {
  EXPECT_EQ(EntriesOf(ReadZipmap, FromHex("fe0161010078ff")), (Entries{"a", "x"}));
}

TEST(Zipmap, DamagedOnesAreRefused) {
  for (const std::string_view hex : {
           "",
           "01",
           "0161",
           "010161010078",      // no end
           "020161010078ff",    // another number of fields
           "010161020078ff",    // a value that takes the end, too
           "010161010178ff",    // unused bytes that do
           "01ff61010078ff",    // a length that does not exist
           "01feffffffff61ff",  // one beyond the end
           "010161ff",          // a field without a value
       }) {
    EXPECT_EQ(EntriesOf(ReadZipmap, FromHex(hex)), std::nullopt) << hex;
  }
}

}  // namespace
}  // namespace cartwheel::server::zipmap_test
