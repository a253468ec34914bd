// Sends requests by libcurl, and repeats those that may succeed a little later. The calls block.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "server/text/or_error.h"

namespace cartwheel::server {

struct OutgoingRequest {
  std::string method = "GET";
  std::string url{};
  std::vector<std::string> headers{};
  std::string_view body{};
  // For Amazon's signature: a scope like aws:amz:us-east-1:s3, or "" for none.
  std::string scope{};
  std::string key_id{};
  std::string secret{};
  bool is_direct = false;  // it goes through no proxy
};

struct HttpAnswer {
  long status = 0;
  std::string body{};

  bool is_success() const { return status / 100 == 2; }
};

class HttpClient {
 public:
  // Once `is_stopped` returns true, each call fails soon.
  explicit HttpClient(std::function<bool()> is_stopped);

  // It tries up to eight times within half a minute, with growing pauses, and returns the last
  // result.
  OrError<HttpAnswer> Send(const OutgoingRequest& request);
  bool is_stopped() const { return is_stopped_(); }

 private:
  int SendOnce(const OutgoingRequest& request, HttpAnswer& answer);

  std::function<bool()> is_stopped_;
  std::unique_ptr<void, void (*)(void*)> curl_;
};

// As Amazon's signature wants it. The bytes of `kept` stay as they are.
std::string UrlEncoded(std::string_view text, std::string_view kept = "-_.~");

}  // namespace cartwheel::server
