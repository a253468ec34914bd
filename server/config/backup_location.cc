#include "server/config/backup_location.h"

#include <algorithm>

namespace cartwheel::server {
namespace {

std::string TakeUpToSlash(std::string_view& text) {
  const size_t end = std::min(text.find('/'), text.size());
  const std::string_view taken = text.substr(0, end);
  text.remove_prefix(std::min(end + 1, text.size()));
  return std::string(taken);
}

}  // namespace

std::expected<BackupLocation, std::string> ParseBackupLocation(std::string_view text) {
  BackupLocation location;
  if (const size_t colon = text.find("://"); colon != std::string_view::npos) {
    const std::string scheme(text.substr(0, colon + 3));
    text.remove_prefix(scheme.size());
    if (scheme != "s3://" && scheme != "https://" && scheme != "http://")
      return std::unexpected("a URL must begin with s3://, https:// or http://");
    if (text.find_first_of("@?#") != std::string_view::npos)
      return std::unexpected(
          "a URL cannot have @, ? or #; give credentials as AWS_ACCESS_KEY_ID and "
          "AWS_SECRET_ACCESS_KEY");
    if (scheme != "s3://") location.endpoint = scheme + TakeUpToSlash(text);
    location.bucket = TakeUpToSlash(text);
    if (location.endpoint == scheme) return std::unexpected("the URL names no host");
    if (location.bucket.empty()) return std::unexpected("the URL names no bucket");
  }
  location.prefix = text;
  if (!text.empty() && !text.ends_with('/')) location.prefix += '/';
  return location;
}

}  // namespace cartwheel::server
