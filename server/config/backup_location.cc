#include "server/config/backup_location.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "server/text/spaces.h"

namespace cartwheel::server {
namespace {

std::string TakeUpToSlash(std::string_view& text) {
  const size_t end = std::min(text.find('/'), text.size());
  const std::string_view taken = text.substr(0, end);
  text.remove_prefix(std::min(end + 1, text.size()));
  return std::string(taken);
}

}  // namespace

std::string VariableOr(const char* name, const std::string& otherwise) {
  const char* const value = std::getenv(name);
  const std::string_view text = WithoutSpaces(value == nullptr ? "" : value);
  return text.empty() ? otherwise : std::string(text);
}

std::expected<std::string, std::string> UrlInVariables(std::initializer_list<const char*> names) {
  for (const char* const name : names) {
    std::string url = VariableOr(name);
    if (url.empty()) continue;
    if (!url.starts_with("https://") && !url.starts_with("http://"))
      return std::unexpected(std::string(name) + " must begin with https:// or http://");
    if (url.ends_with('/')) url.pop_back();
    return url;
  }
  return "";
}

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
    // Some releases of libcurl sign it as a space.
    if (text.contains('+')) return std::unexpected("the prefix in a bucket cannot have a +");
    auto endpoint = scheme == "s3://" ? UrlInVariables({"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"})
                                      : location.endpoint;
    if (!endpoint) return std::unexpected(endpoint.error());
    location.endpoint = *std::move(endpoint);
  } else if (!text.empty() && (!text.starts_with('/') || text.contains('\0'))) {
    return std::unexpected(
        "a location is an absolute path, s3://BUCKET/PREFIX or https://HOST/BUCKET/PREFIX");
  }
  location.prefix = text;
  if (!text.empty() && !text.ends_with('/')) location.prefix += '/';
  return location;
}

}  // namespace cartwheel::server
