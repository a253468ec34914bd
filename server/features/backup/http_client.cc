#include "server/features/backup/http_client.h"

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <curl/curl.h>
#include <poll.h>
#include <utility>

#include <fmt/format.h>

#include "server/config/backup_location.h"

namespace cartwheel::server {
namespace {

// Amazon says RequestTimeout with the status 400.
bool MayPassSoon(CURLcode code, const HttpAnswer& answer) {
  constexpr CURLcode kOfNetwork[] = {
      CURLE_COULDNT_RESOLVE_HOST, CURLE_COULDNT_CONNECT,   CURLE_PARTIAL_FILE,
      CURLE_OPERATION_TIMEDOUT,   CURLE_SSL_CONNECT_ERROR, CURLE_GOT_NOTHING,
      CURLE_SEND_ERROR,           CURLE_RECV_ERROR,        CURLE_HTTP2,
      CURLE_HTTP2_STREAM};
  if (code != CURLE_OK) return std::ranges::contains(kOfNetwork, code);
  return (answer.status >= 500 && answer.status != 501) || answer.status == 429 ||
         answer.status == 408 ||
         (answer.status == 400 && answer.body.contains("<Code>RequestTimeout</Code>"));
}

}  // namespace

std::string UrlEncoded(std::string_view text, std::string_view kept) {
  std::string encoded;
  for (const char c : text) {
    const auto byte = static_cast<uint8_t>(c);
    encoded += std::isalnum(byte) != 0 || kept.contains(c) ? std::string(1, c)
                                                           : fmt::format("%{:02X}", byte);
  }
  return encoded;
}

HttpClient::HttpClient(std::function<bool()> is_stopped)
    : is_stopped_(std::move(is_stopped)), curl_(curl_easy_init(), curl_easy_cleanup) {}

// The pauses take about three seconds together. They are random, so that nodes do not try in step.
OrError<HttpAnswer> HttpClient::Send(const OutgoingRequest& request) {
  constexpr int kAttempts = 8;
  constexpr curl_off_t kPatienceUs = 30'000'000;
  constexpr int kNapMs = 10;
  curl_off_t spent_us = 0;
  for (int attempt = 1;; ++attempt) {
    HttpAnswer answer;
    const auto code = static_cast<CURLcode>(SendOnce(request, answer));
    curl_off_t took_us = 0;
    curl_easy_getinfo(curl_.get(), CURLINFO_TOTAL_TIME_T, &took_us);
    spent_us += took_us;
    if (!MayPassSoon(code, answer) || attempt == kAttempts || spent_us >= kPatienceUs ||
        is_stopped()) {
      if (code != CURLE_OK) return std::unexpected(curl_easy_strerror(code));
      return answer;
    }
    for (uint32_t naps = (1U << attempt) + arc4random_uniform(1U << attempt) / 2;
         naps > 0 && !is_stopped(); --naps)
      poll(nullptr, 0, kNapMs);
  }
}

int HttpClient::SendOnce(const OutgoingRequest& request, HttpAnswer& answer) {
  const auto set = [this](CURLoption option, auto value) {
    curl_easy_setopt(curl_.get(), option, value);
  };
  curl_easy_reset(curl_.get());
  set(CURLOPT_URL, request.url.c_str());
  set(CURLOPT_CUSTOMREQUEST, request.method.c_str());
  if (request.method == "PUT" || request.method == "POST") {
    set(CURLOPT_POSTFIELDS, request.body.empty() ? "" : request.body.data());
    set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request.body.size()));
  }
  std::unique_ptr<curl_slist, void (*)(curl_slist*)> headers(nullptr, curl_slist_free_all);
  for (const std::string& header : request.headers)
    headers.reset(curl_slist_append(headers.release(), header.c_str()));
  set(CURLOPT_HTTPHEADER, headers.get());
  if (!request.scope.empty()) {
    set(CURLOPT_AWS_SIGV4, request.scope.c_str());
    set(CURLOPT_USERNAME, request.key_id.c_str());
    set(CURLOPT_PASSWORD, request.secret.c_str());
  }
  if (request.is_direct) set(CURLOPT_PROXY, "");
  if (const std::string file = VariableOr("AWS_CA_BUNDLE"); !file.empty())
    set(CURLOPT_CAINFO, file.c_str());
  set(CURLOPT_PROTOCOLS_STR, "http,https");
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_CONNECTTIMEOUT, 5L);
  set(CURLOPT_LOW_SPEED_LIMIT, 1024L);  // bytes a second, for so many seconds:
  set(CURLOPT_LOW_SPEED_TIME, 15L);
  set(CURLOPT_WRITEDATA, &answer.body);
  set(
      CURLOPT_WRITEFUNCTION, +[](const char* bytes, size_t, size_t count, void* out) {
        constexpr size_t kLongestBody = 1UL << 30;
        return static_cast<std::string*>(out)->append(bytes, count).size() <= kLongestBody ? count
                                                                                           : 0;
      });
  set(CURLOPT_NOPROGRESS, 0L);
  set(CURLOPT_XFERINFODATA, this);
  set(
      CURLOPT_XFERINFOFUNCTION, +[](void* client, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
        return static_cast<HttpClient*>(client)->is_stopped() ? 1 : 0;
      });
  const CURLcode code = curl_easy_perform(curl_.get());
  curl_easy_getinfo(curl_.get(), CURLINFO_RESPONSE_CODE, &answer.status);
  return code;
}

}  // namespace cartwheel::server
