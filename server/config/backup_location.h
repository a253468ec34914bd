// Where backups are kept, as the option `backup` says:
//
//   an absolute path             a directory
//   s3://BUCKET/PREFIX           a bucket of Amazon, or at AWS_ENDPOINT_URL
//   https://HOST/BUCKET/PREFIX   a bucket at another server; http too
#pragma once

#include <expected>
#include <initializer_list>
#include <string>
#include <string_view>

namespace cartwheel::server {

struct BackupLocation {
  std::string endpoint{};  // as https://HOST; "" for Amazon
  std::string bucket{};    // "" for a directory
  std::string prefix{};    // or the directory; it ends with a slash unless it is empty
};

// Returns `otherwise` if the variable of the environment is missing or empty.
std::string VariableOr(const char* name, const std::string& otherwise = "");
// Returns the URL in the first of these variables that is set, without a slash at its end, or "".
std::expected<std::string, std::string> UrlInVariables(std::initializer_list<const char*> names);

// It refuses what it would have to guess, also in the variables that name an endpoint. "" is no
// location, and no error.
// The error does not repeat the text, which might hold a password.
std::expected<BackupLocation, std::string> ParseBackupLocation(std::string_view text);

}  // namespace cartwheel::server
