#include "server/features/backup/s3_store.h"

#include <array>
#include <pugixml.hpp>
#include <span>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/evp.h>

#include "server/features/backup/s3_credentials.h"

namespace cartwheel::server {
namespace {

std::vector<uint8_t> DigestOfBody(const char* algorithm, std::string_view bytes) {
  std::vector<uint8_t> digest(EVP_MAX_MD_SIZE);
  size_t size = 0;
  EVP_Q_digest(nullptr, algorithm, nullptr, bytes.data(), bytes.size(), digest.data(), &size);
  digest.resize(size);
  return digest;
}

// A bucket with Object Lock takes no file without it.
std::string ContentMd5Of(std::string_view bytes) {
  const std::vector<uint8_t> digest = DigestOfBody("MD5", bytes);
  std::array<uint8_t, size_t{2} * EVP_MAX_MD_SIZE> text{};
  return {text.begin(), text.begin() + EVP_EncodeBlock(text.data(), digest.data(),
                                                       static_cast<int>(digest.size()))};
}

// Amazon's certificate does not cover a host with a bucket that has dots.
std::string UrlOfBucket(const BackupLocation& location, const std::string& region) {
  const std::string bucket = UrlEncoded(location.bucket);
  if (!location.endpoint.empty()) return location.endpoint + '/' + bucket + '/';
  return bucket.contains('.') ? fmt::format("https://s3.{}.amazonaws.com/{}/", region, bucket)
                              : fmt::format("https://{}.s3.{}.amazonaws.com/", bucket, region);
}

class S3Store final : public FileStore {
 public:
  explicit S3Store(BackupLocation location) : location_(std::move(location)) {}

  OrError<> Put(const std::string& name, std::string_view bytes) override {
    const auto answer = Ask("PUT", name, PathOf(name), bytes);
    return answer ? OrError<>() : std::unexpected(answer.error());
  }
  OrError<std::optional<std::string>> Get(const std::string& name) override {
    return Ask("GET", name, PathOf(name));
  }
  OrError<> Delete(const std::string& name) override {
    if (name.ends_with('/')) return {};
    const auto answer = Ask("DELETE", name, PathOf(name));
    return answer ? OrError<>() : std::unexpected(answer.error());
  }
  OrError<std::vector<std::string>> List(const std::string& folder) override;

 private:
  std::string PathOf(const std::string& name) const {
    return UrlEncoded(location_.prefix + name, "-_.~/");
  }
  OrError<std::optional<std::string>> Ask(const std::string& method, const std::string& name,
                                          const std::string& path, std::string_view bytes = "",
                                          bool may_renew = true);
  std::unexpected<std::string> Fail(const std::string& name, const std::string& why) const {
    return std::unexpected(
        fmt::format("s3://{}/{}{}: {}", location_.bucket, location_.prefix, name, why));
  }

  BackupLocation location_;
  std::string region_ = RegionOfBuckets();
  HttpClient http_{[this] { return is_stopped(); }};
  S3CredentialSource credentials_{http_};
};

// libcurl 7 signs the query as it stands, so the parameters are sorted here. A continuation token
// may have a +, which libcurl 8.14 to 8.18 sign as a space.
OrError<std::vector<std::string>> S3Store::List(const std::string& folder) {
  const std::string query = "?list-type=2&prefix=" + UrlEncoded(location_.prefix + folder);
  std::vector<std::string> names;
  for (std::string last;;) {
    const auto body =
        Ask("GET", folder, last.empty() ? query : query + "&start-after=" + UrlEncoded(last));
    if (!body) return std::unexpected(body.error());
    pugi::xml_document document;
    const bool is_xml = document.load_string(body->value_or("").c_str());
    const pugi::xml_node result = document.child("ListBucketResult");
    if (!is_xml || !result) return Fail(folder, "the answer is no listing of S3");
    const std::string before = last;
    for (const pugi::xml_node each : result.children("Contents")) {
      const std::string key = each.child_value("Key");
      if (key <= before) continue;
      if (key.starts_with(location_.prefix + folder))
        names.push_back(key.substr(location_.prefix.size()));
      last = std::max(last, key);
    }
    if (!result.child("IsTruncated").text().as_bool()) return names;
    if (last == before) return Fail(folder, "the listing does not go on");
  }
}

// Returns nullopt for a missing file.
OrError<std::optional<std::string>> S3Store::Ask(const std::string& method, const std::string& name,
                                                 const std::string& path, std::string_view bytes,
                                                 bool may_renew) {
  const auto credentials = credentials_.Find();
  if (!credentials) return Fail(name, credentials.error());
  OutgoingRequest request{.method = method,
                          .url = UrlOfBucket(location_, region_) + path,
                          .headers = {fmt::format("x-amz-content-sha256: {:02x}",
                                                  fmt::join(DigestOfBody("SHA256", bytes), ""))},
                          .body = bytes,
                          .scope = "aws:amz:" + region_ + ":s3",
                          .key_id = credentials->key_id,
                          .secret = credentials->secret};
  if (!credentials->token.empty())
    request.headers.push_back("x-amz-security-token: " + credentials->token);
  if (method == "PUT")
    request.headers.insert(request.headers.end(), {"Content-Type: application/octet-stream",
                                                   "Content-MD5: " + ContentMd5Of(bytes)});
  auto answer = http_.Send(request);
  if (!answer) return Fail(name, answer.error());
  if (answer->is_success()) return std::move(answer->body);
  if (answer->status == 404 && method != "PUT" && answer->body.contains("<Code>NoSuchKey</Code>"))
    return std::nullopt;
  if ((answer->status == 400 || answer->status == 403) && may_renew && credentials_.Forget())
    return Ask(method, name, path, bytes, /*may_renew=*/false);
  return Fail(name, DescribeRefusal(*answer, *credentials));
}

}  // namespace

std::unique_ptr<FileStore> NewS3Store(const BackupLocation& location) {
  return std::make_unique<S3Store>(location);
}

}  // namespace cartwheel::server
