// Where backups are kept, as the option `backup` says:
//
//   a path                       a directory
//   s3://BUCKET/PREFIX           a bucket of Amazon, or at AWS_ENDPOINT_URL
//   https://HOST/BUCKET/PREFIX   a bucket at another server; http too
#pragma once

#include <expected>
#include <string>
#include <string_view>

namespace cartwheel::server {

struct BackupLocation {
  std::string endpoint{};  // as https://HOST, or ""
  std::string bucket{};    // "" for a directory
  std::string prefix{};    // or the directory; it ends with a slash unless it is empty
};

// The error does not repeat the text, which might hold a password.
std::expected<BackupLocation, std::string> ParseBackupLocation(std::string_view text);

}  // namespace cartwheel::server
