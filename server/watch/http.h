// HTTP without a socket, by Boost.Beast. A connection carries one request without a body.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <string_view>

namespace cartwheel::server {

struct HttpRequest {
  std::string method;
  std::string path;  // without its query
  std::string query;
  std::string host;  // without its port
  // Of Basic authentication.
  std::string user{};
  std::optional<std::string> password{};
};

struct HttpResponse {
  unsigned status = 200;
  std::string body;
  std::string_view type = "text/plain";
};

// Returns nullopt while the head is not whole. The error says what is wrong with it; 16 KiB is its
// limit.
std::expected<std::optional<HttpRequest>, std::string> ParseHttpRequest(std::string_view bytes);
std::string EncodeHttpResponse(const HttpResponse& response, bool with_body = true);

}  // namespace cartwheel::server
