#include "server/features/backup/s3_credentials.h"

#include <gtest/gtest.h>

namespace cartwheel::server {
namespace {

TEST(S3Credentials, AFileFromAnyEditorGivesTheKeysOfOneProfile) {
  constexpr std::string_view kText =
      "\xef\xbb\xbf[default]\r\nAWS_ACCESS_KEY_ID = a \r\n# aws_access_key_id = old\r\n"
      "aws_secret_access_key=b=\r\n\r\n[ other ]\naws_session_token\t= c";
  auto settings = SettingsOfProfile(kText, "default");
  EXPECT_EQ(settings["aws_access_key_id"] + ',' + settings["aws_secret_access_key"] + ',' +
                settings["aws_session_token"],
            "a,b=,");
  EXPECT_EQ(SettingsOfProfile(kText, "other")["aws_session_token"], "c");
}

TEST(S3Credentials, ARefusalShowsTheServersMessageWithoutThem) {
  const HttpAnswer answer{
      403, "<Error><Code>Denied</Code><Message>no key my-id with my-token</Message></Error>"};
  EXPECT_EQ(DescribeRefusal(answer, {"my-id", "my-secret", "my-token"}),
            R"(HTTP 403 "Denied" "no key ... with ...")");
  EXPECT_EQ(DescribeRefusal({502, "<html>"}, {}), "HTTP 502");
}

}  // namespace
}  // namespace cartwheel::server
