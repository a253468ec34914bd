#include "server/features/backup/s3_store.h"

#include <array>
#include <cctype>
#include <curl/curl.h>
#include <pugixml.hpp>
#include <utility>

#include <fmt/format.h>
#include <openssl/sha.h>

#include "server/features/backup/s3_credentials.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

// As the signature wants it. The bytes of `kept` stay as they are.
std::string UrlEncoded(std::string_view text, std::string_view kept = "-_.~") {
  std::string encoded;
  for (const char c : text) {
    const auto byte = static_cast<uint8_t>(c);
    encoded += std::isalnum(byte) != 0 || kept.contains(c) ? std::string(1, c)
                                                           : fmt::format("%{:02X}", byte);
  }
  return encoded;
}

std::string Sha256Of(std::string_view bytes) {
  std::array<uint8_t, SHA256_DIGEST_LENGTH> digest{};
  SHA256(reinterpret_cast<const uint8_t*>(bytes.data()), bytes.size(), digest.data());
  return fmt::format("{:02x}", fmt::join(digest, ""));
}

// Amazon's certificate does not cover a host with a bucket that has dots.
std::string UrlOfBucket(const BackupLocation& location, const std::string& region) {
  const std::string bucket = UrlEncoded(location.bucket);
  std::string endpoint = location.endpoint.empty()
                             ? VariableOr("AWS_ENDPOINT_URL_S3", VariableOr("AWS_ENDPOINT_URL"))
                             : location.endpoint;
  if (endpoint.ends_with('/')) endpoint.pop_back();
  if (!endpoint.empty()) return endpoint + '/' + bucket + '/';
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
    const auto answer = Ask("DELETE", name, PathOf(name));
    return answer ? OrError<>() : std::unexpected(answer.error());
  }
  OrError<std::vector<std::string>> List(const std::string& folder) override;

 private:
  std::string PathOf(const std::string& name) const {
    return UrlEncoded(location_.prefix + name, "-_.~/");
  }
  OrError<std::optional<std::string>> Ask(std::string_view method, const std::string& name,
                                          const std::string& path, std::string_view bytes = "");
  void Prepare(const S3Credentials& credentials, std::string& body);
  void Set(CURLoption option, auto value) { curl_easy_setopt(curl_.get(), option, value); }
  std::unexpected<std::string> Fail(const std::string& name, const std::string& why) const {
    return std::unexpected(
        fmt::format("s3://{}/{}{}: {}", location_.bucket, location_.prefix, name, why));
  }

  BackupLocation location_;
  std::string region_ = VariableOr("AWS_REGION", VariableOr("AWS_DEFAULT_REGION", "us-east-1"));
  std::unique_ptr<CURL, void (*)(CURL*)> curl_{curl_easy_init(), curl_easy_cleanup};
};

// libcurl 7 signs the query as it stands, so the parameters are sorted here.
OrError<std::vector<std::string>> S3Store::List(const std::string& folder) {
  const std::string query = "list-type=2&prefix=" + UrlEncoded(location_.prefix + folder);
  std::vector<std::string> names;
  for (std::string token;;) {
    const auto body =
        Ask("GET", folder,
            (token.empty() ? "?" : "?continuation-token=" + UrlEncoded(token) + '&') + query);
    if (!body) return std::unexpected(body.error());
    pugi::xml_document document;
    const bool is_xml = document.load_string(body->value_or("").c_str());
    const pugi::xml_node result = document.child("ListBucketResult");
    if (!is_xml || !result) return Fail(folder, "the answer is no listing of S3");
    for (const pugi::xml_node each : result.children("Contents")) {
      const std::string_view key = each.child_value("Key");
      if (key.starts_with(location_.prefix))
        names.emplace_back(key.substr(location_.prefix.size()));
    }
    if (!result.child("IsTruncated").text().as_bool()) return names;
    const std::string next = result.child_value("NextContinuationToken");
    if (next.empty() || next == token) return Fail(folder, "the listing does not go on");
    token = next;
  }
}

// Returns nullopt for a missing file. An error shows only the server's code, since its message can
// repeat the credentials.
OrError<std::optional<std::string>> S3Store::Ask(std::string_view method, const std::string& name,
                                                 const std::string& path, std::string_view bytes) {
  const auto credentials = FindS3Credentials();
  if (!credentials) return Fail(name, credentials.error());
  std::string body;
  Prepare(*credentials, body);
  std::unique_ptr<curl_slist, void (*)(curl_slist*)> headers(nullptr, curl_slist_free_all);
  const auto add = [&headers](const std::string& header) {
    headers.reset(curl_slist_append(headers.release(), header.c_str()));
  };
  add("x-amz-content-sha256: " + Sha256Of(bytes));
  if (!credentials->token.empty()) add("x-amz-security-token: " + credentials->token);
  if (method == "PUT") {
    add("Content-Type: application/octet-stream");
    Set(CURLOPT_POSTFIELDS, bytes.data());
    Set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(bytes.size()));
  }
  Set(CURLOPT_HTTPHEADER, headers.get());
  Set(CURLOPT_CUSTOMREQUEST, std::string(method).c_str());
  Set(CURLOPT_URL, (UrlOfBucket(location_, region_) + path).c_str());
  if (const CURLcode code = curl_easy_perform(curl_.get()); code != CURLE_OK)
    return Fail(name, curl_easy_strerror(code));
  long status = 0;
  curl_easy_getinfo(curl_.get(), CURLINFO_RESPONSE_CODE, &status);
  if (status / 100 == 2) return body;
  pugi::xml_document document;
  document.load_string(body.c_str());
  const std::string_view code = document.child("Error").child_value("Code");
  if (code == "NoSuchKey" && method != "PUT") return std::nullopt;
  return Fail(name, fmt::format("HTTP {} {}", status, Quoted(code.substr(0, 64))));
}

void S3Store::Prepare(const S3Credentials& credentials, std::string& body) {
  curl_easy_reset(curl_.get());
  Set(CURLOPT_AWS_SIGV4, ("aws:amz:" + region_ + ":s3").c_str());
  Set(CURLOPT_USERNAME, credentials.key_id.c_str());
  Set(CURLOPT_PASSWORD, credentials.secret.c_str());
  if (const std::string file = VariableOr("AWS_CA_BUNDLE"); !file.empty())
    Set(CURLOPT_CAINFO, file.c_str());
  Set(CURLOPT_PROTOCOLS_STR, "http,https");
  Set(CURLOPT_NOSIGNAL, 1L);
  Set(CURLOPT_CONNECTTIMEOUT, 5L);
  Set(CURLOPT_LOW_SPEED_LIMIT, 1024L);  // bytes a second, for so many seconds:
  Set(CURLOPT_LOW_SPEED_TIME, 15L);
  Set(CURLOPT_WRITEDATA, &body);
  Set(
      CURLOPT_WRITEFUNCTION, +[](const char* bytes, size_t, size_t count, void* out) {
        constexpr size_t kLongestBody = 1UL << 30;
        return static_cast<std::string*>(out)->append(bytes, count).size() <= kLongestBody ? count
                                                                                           : 0;
      });
  Set(CURLOPT_NOPROGRESS, 0L);
  Set(CURLOPT_XFERINFODATA, this);
  Set(
      CURLOPT_XFERINFOFUNCTION, +[](void* store, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
        return static_cast<S3Store*>(store)->is_stopped() ? 1 : 0;
      });
}

}  // namespace

std::unique_ptr<FileStore> NewS3Store(const BackupLocation& location) {
  return std::make_unique<S3Store>(location);
}

}  // namespace cartwheel::server
