#include "server/watch/http.h"

#include <algorithm>
#include <boost/beast/http/empty_body.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/write.hpp>
#include <sstream>

#include "server/text/base64.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

namespace http = boost::beast::http;

void TakeCredentials(std::string field, HttpRequest& request) {
  constexpr std::string_view kScheme = "basic ";
  if (!EqualsIgnoreCase(field.substr(0, kScheme.size()), kScheme)) return;
  field.erase(0, kScheme.size());
  std::erase(field, '=');
  std::ranges::replace(field, '+', '-');
  std::ranges::replace(field, '/', '_');
  const std::string both = DecodeBase64(field).value_or("");
  const size_t colon = both.find(':');
  if (colon == std::string::npos) return;
  request.user = both.substr(0, colon);
  request.password = both.substr(colon + 1);
}

}  // namespace

std::expected<std::optional<HttpRequest>, std::string> ParseHttpRequest(std::string_view bytes) {
  constexpr uint32_t kLongestHead = 16 << 10;
  if (bytes.size() > kLongestHead) return std::unexpected("it is longer than 16 KiB");
  http::request_parser<http::empty_body> parser;
  parser.header_limit(kLongestHead);
  boost::beast::error_code error;
  parser.put(boost::asio::const_buffer(bytes.data(), bytes.size()), error);
  if (error == http::error::need_more) return std::nullopt;
  if (error) return std::unexpected(error.message());
  const auto& head = parser.get();
  // RFC 9112, section 3.2.
  const size_t hosts = head.count(http::field::host);
  if (hosts > 1 || (hosts == 0 && head.version() >= 11))
    return std::unexpected("it needs one field Host");
  std::string target(head.target());
  std::string host(head[http::field::host]);
  if (const size_t scheme = target.find("://"); scheme != std::string::npos && target[0] != '/') {
    const size_t path = std::min(target.find_first_of("/?", scheme + 3), target.size());
    host = target.substr(scheme + 3, path - scheme - 3);
    target = (target[path] == '/' ? "" : "/") + target.substr(path);
  }
  if (!host.ends_with(']')) host.resize(std::min(host.size(), host.rfind(':')));
  const size_t query = std::min(target.find('?'), target.size());
  HttpRequest request{.method = std::string(head.method_string()),
                      .path = target.substr(0, query),
                      .query = target.substr(std::min(query + 1, target.size())),
                      .host = host};
  TakeCredentials(std::string(head[http::field::authorization]), request);
  return request;
}

std::string EncodeHttpResponse(const HttpResponse& response, bool with_body) {
  http::response<http::empty_body> head;
  head.result(response.status);
  head.keep_alive(false);
  head.content_length(response.body.size());
  head.set(http::field::content_type, std::string(response.type) + "; charset=utf-8");
  head.set(http::field::cache_control, "no-store");
  head.set("X-Content-Type-Options", "nosniff");
  head.set("Content-Security-Policy",
           "default-src 'self'; img-src data:; frame-ancestors 'none'; require-trusted-types-for "
           "'script'");
  if (head.result() == http::status::unauthorized)
    head.set(http::field::www_authenticate, R"(Basic realm="Cartwheel", charset="UTF-8")");
  if (head.result() == http::status::method_not_allowed) head.set(http::field::allow, "GET, HEAD");
  std::ostringstream out;
  out << head.base();
  if (with_body) out << response.body;
  return out.str();
}

}  // namespace cartwheel::server
