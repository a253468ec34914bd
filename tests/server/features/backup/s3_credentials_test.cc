#include "server/features/backup/s3_credentials.h"

#include <gtest/gtest.h>

namespace cartwheel::server {
namespace {

TEST(S3Credentials, AFileFromAnyEditorGivesTheKeysOfOneProfile) {
  constexpr std::string_view kText =
      "\xef\xbb\xbf[default]\r\nAWS_ACCESS_KEY_ID = a \r\n# aws_access_key_id = old\r\n"
      "aws_secret_access_key=b=\r\n\r\n[ other ]\naws_session_token\t= c";
  const auto [key_id, secret, token] = CredentialsOfProfile(kText, "default");
  EXPECT_EQ(key_id + ',' + secret + ',' + token, "a,b=,");
  EXPECT_EQ(CredentialsOfProfile(kText, "other").token, "c");
}

}  // namespace
}  // namespace cartwheel::server
