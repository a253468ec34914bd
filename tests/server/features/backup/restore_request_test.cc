#include "server/features/backup/restore_request.h"

#include <gtest/gtest.h>

namespace cartwheel::server::restore_request_test {
namespace {

constexpr int64_t kNowMs = 1'700'000'000'000;

int64_t AgeOf(std::string_view word) {
  const auto request = ParseRestoreRequest({&word, 1}, kNowMs);
  return request ? kNowMs - request->when.unix_ms : -1;
}

TEST(RestoreRequest, TakesAgesAndTimesWithAZone) {
  EXPECT_EQ(AgeOf("-10m"), 600'000);
  EXPECT_EQ(AgeOf("2023-11-14T22:13:20Z"), 0);
  EXPECT_EQ(AgeOf("2023-11-14 23:13+01:00"), 20'000);
  EXPECT_EQ(AgeOf("2023-11-14t17:13:19.250999-0500"), 750);
}

TEST(RestoreRequest, RefusesWhatCouldMeanAnotherTime) {
  for (const char* const word :
       {"", "-", "-m", "10m", "--1m", "-99999999999999d", "2023-11-14T22:13:20",
        "2023-02-30T00:00Z", "2023-11-14T24:00Z", "2023-11-14Z"})
    EXPECT_EQ(AgeOf(word), -1) << word;
}

}  // namespace
}  // namespace cartwheel::server::restore_request_test
