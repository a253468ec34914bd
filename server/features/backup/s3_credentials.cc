#include "server/features/backup/s3_credentials.h"

#include <algorithm>
#include <cstdlib>

#include "server/text/file.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

std::string_view WithoutSpaces(std::string_view text) {
  constexpr std::string_view kSpaces = " \t\r\n";
  text.remove_prefix(std::min(text.find_first_not_of(kSpaces), text.size()));
  return text.substr(0, text.find_last_not_of(kSpaces) + 1);
}

}  // namespace

std::string VariableOr(const char* name, const std::string& otherwise) {
  const char* const value = std::getenv(name);
  return value == nullptr || *value == '\0' ? otherwise : std::string(WithoutSpaces(value));
}

OrError<S3Credentials> FindS3Credentials() {
  S3Credentials found{VariableOr("AWS_ACCESS_KEY_ID"), VariableOr("AWS_SECRET_ACCESS_KEY"),
                      VariableOr("AWS_SESSION_TOKEN")};
  if (!found.key_id.empty() && !found.secret.empty()) return found;
  const std::string path =
      VariableOr("AWS_SHARED_CREDENTIALS_FILE", VariableOr("HOME") + "/.aws/credentials");
  const std::string profile = VariableOr("AWS_PROFILE", "default");
  const auto text = ReadFile(path);
  found = CredentialsOfProfile(text.value_or(""), profile);
  if (!found.key_id.empty() && !found.secret.empty()) return found;
  return std::unexpected(
      "no credentials in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, nor in " + path + ": " +
      (text ? "it has no key for the profile " + Quoted(profile) : text.error()));
}

S3Credentials CredentialsOfProfile(std::string_view text, std::string_view profile) {
  if (text.starts_with("\xef\xbb\xbf")) text.remove_prefix(3);  // a byte order mark
  S3Credentials found;
  bool is_in_profile = false;
  while (!text.empty()) {
    const size_t end = std::min(text.find_first_of("\r\n"), text.size() - 1) + 1;
    const std::string_view line = WithoutSpaces(text.substr(0, end));
    text.remove_prefix(end);
    if (line.starts_with('['))
      is_in_profile = WithoutSpaces(line.substr(1, line.find(']') - 1)) == profile;
    const size_t equals = line.find('=');
    if (!is_in_profile || equals == std::string_view::npos) continue;
    const std::string name = ToLower(WithoutSpaces(line.substr(0, equals)));
    const std::string_view value = WithoutSpaces(line.substr(equals + 1));
    if (name == "aws_access_key_id") found.key_id = value;
    if (name == "aws_secret_access_key") found.secret = value;
    if (name == "aws_session_token") found.token = value;
  }
  return found;
}

}  // namespace cartwheel::server
