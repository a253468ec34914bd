#include "server/watch/site.h"

#include "server/config/config.h"
#include "server/features/oversight/oversight.h"
#include "server/invoke/access_control.h"
#include "server/table/parts.h"
#include "server/text/text.h"
#include "server/watch/activity.h"
#include "server/watch/http.h"
#include "server/watch/metrics.h"
#include "server/watch/status.h"

namespace cartwheel::server {
namespace {

// Any web site can let its own name point to 127.0.0.1, and would then read this port.
bool CanBeForeignName(std::string_view host) {
  return !EqualsIgnoreCase(host, "localhost") && !host.starts_with('[') &&
         host.find_first_not_of("0123456789.") != std::string_view::npos;
}

std::optional<HttpResponse> RefuseReader(const Parts& parts, const HttpRequest& request,
                                         Session& session, Now now) {
  AccessControl& access = parts.access;
  access.LogOut(session);
  if (session.authenticated && parts.config.protected_mode &&
      (!session.endpoint.loopback || CanBeForeignName(request.host)))
    return {{403,
             "No password is set, so protected-mode serves only this machine, as localhost or "
             "127.0.0.1.\n"}};
  const bool is_known =
      request.password ? access.LogIn(session, request.user.empty() ? kDefaultUser : request.user,
                                      *request.password, now)
                       : session.authenticated;
  if (!is_known)
    return {{401, "Log in as a user of this server. The user of requirepass is 'default'.\n"}};
  const std::string_view info[] = {"info"};
  const std::string denial =
      access.WhyDenied(session, *FindByArgs(info), info, AccessControl::Place::kRequest, now);
  if (denial.empty()) return std::nullopt;
  return {{request.password ? 403U : 401U, denial + '\n'}};
}

HttpResponse ResponseTo(const HttpRequest& request, const Parts& parts, const LongWork& work,
                        const Endpoint& peer, Now now) {
  if (request.method != "GET" && request.method != "HEAD") return {405, "This port only shows.\n"};
  // Those who probe have no password.
  if (request.path == "/livez") return {200, "alive\n"};
  if (request.path == "/readyz") {
    const std::string why_not(parts.oversight.readiness.WhyNot());
    return why_not.empty() ? HttpResponse{200, "ready\n"} : HttpResponse{503, why_not + '\n'};
  }
  Session session(INT64_MAX, peer, now);  // for the ACL and its log
  session.settings.name = "metrics-port";
  if (auto refusal = RefuseReader(parts, request, session, now)) return *std::move(refusal);
  if (request.path == "/") return {200, std::string(kPageHtml), "text/html"};
  if (request.path == "/page.css") return {200, std::string(kPageCss), "text/css"};
  if (request.path == "/page.js") return {200, std::string(kPageJs), "text/javascript"};
  if (request.path == "/chart.js") return {200, std::string(kChartJs), "text/javascript"};
  if (request.path == "/show.js") return {200, std::string(kShowJs), "text/javascript"};
  if (request.path == "/metrics")
    return {200, MetricsText(parts, work, now), "text/plain; version=0.0.4"};
  if (request.path == "/history.json") {
    constexpr std::string_view kAfter = "after=";
    const auto after_ms =
        request.query.starts_with(kAfter) ? ParseInteger(request.query.substr(kAfter.size())) : 0;
    if (!after_ms) return {400, "`after` is a Unix time in milliseconds.\n"};
    return {200, HistoryJson(parts, *after_ms), "application/json"};
  }
  if (request.path == "/activity.json")
    return {200, ActivityJson(parts, *session.user, now), "application/json"};
  if (request.path != "/status.json")
    return {404, "This port has /, /metrics, /livez and /readyz.\n"};
  const bool with_keys = MayRun(*session.user, {"dyn.conflicts", "get"});
  return {200, StatusJson(parts, work, with_keys, now), "application/json"};
}

}  // namespace

std::optional<std::string> AnswerHttp(const Parts& parts, const LongWork& work,
                                      const Endpoint& peer, std::string_view bytes, Now now) {
  if (bytes.starts_with('*')) return "-ERR this is metrics-port, which speaks HTTP\r\n";
  const auto request = ParseHttpRequest(bytes);
  if (!request) return EncodeHttpResponse({400, "The request is bad: " + request.error() + ".\n"});
  if (!*request) return std::nullopt;
  return EncodeHttpResponse(ResponseTo(**request, parts, work, peer, now),
                            (*request)->method != "HEAD");
}

}  // namespace cartwheel::server
