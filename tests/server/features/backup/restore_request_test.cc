#include "server/features/backup/restore_request.h"

#include <string>
#include <tuple>
#include <vector>

#include <gtest/gtest.h>

namespace cartwheel::server::restore_request_test {
namespace {

constexpr int64_t kNowMs = 1'700'000'000'000;

int64_t AgeOf(std::string_view word) {
  const auto request = ParseRestoreRequest({&word, 1}, kNowMs);
  return request ? kNowMs - request->when.value : -1;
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

TEST(RestoreRequest, ThePlanHasAnIdOfLettersAndDigitsThatStandsForAllOfIt) {
  const std::vector<std::string_view> words = {
      "LATEST",  "DB",    "2",    "INTO",       "5",       "MATCH",           "$caf\xc3\xa9 '*",
      "MISSING", "USERS", "FROM", "/mnt/other", "HISTORY", "00000000000000a1"};
  RestoreRequest request = *ParseRestoreRequest(words, kNowMs);
  request.when = {RestoreTime::Kind::kMoment, kNowMs};
  const std::string id = request.Id();
  EXPECT_EQ(id.find_first_not_of("0123456789abcdef"), std::string::npos);
  const RestoreRequest again = *RestoreRequest::OfId(id);
  const auto fields = [](const RestoreRequest& it) {
    return std::tie(it.when.value, it.database, it.into, it.pattern, it.keeps_present, it.named,
                    it.location, it.history, it.deletes_first, it.is_forced);
  };
  EXPECT_TRUE(fields(again) == fields(request));
  for (size_t i = 0; i < id.size(); ++i) {
    std::string mistyped = id;
    mistyped[i] = id[i] == '0' ? '1' : '0';
    EXPECT_FALSE(RestoreRequest::OfId(mistyped)) << i;
    EXPECT_FALSE(RestoreRequest::OfId(id.substr(0, i))) << i;
  }
}

}  // namespace
}  // namespace cartwheel::server::restore_request_test
