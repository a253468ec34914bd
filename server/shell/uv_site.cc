#include "server/shell/uv_site.h"

#include <iterator>
#include <utility>

#include "server/shell/uv_loop.h"
#include "server/watch/site.h"

namespace cartwheel::server {

void UvSite::Serve(int file) {
  constexpr ptrdiff_t kMostVisits = 64;
  constexpr int64_t kVisitUs = 10'000'000;
  const bool has_tls = loop_.server().parts().config.metrics_tls;
  UvStream* const stream =
      UvStream::Open(loop_, file, has_tls ? UvStream::Port::kTls : UvStream::Port::kPlain);
  if (stream == nullptr) return;
  stream->set_owner(visits_.emplace_front(*this, *stream, loop_.now().monotonic_us + kVisitUs));
  stream->set_on_deleted([this, visit = visits_.begin()] { visits_.erase(visit); });
  stream->SetReading(true);
  if (std::ssize(visits_) > kMostVisits) std::next(visits_.begin(), kMostVisits)->stream.Close();
}

void UvSite::CloseOverdue(int64_t now_us) {
  for (Visit& visit : visits_) {
    if (now_us >= visit.until_us) visit.stream.Close();
  }
}

void UvSite::Visit::OnBytes(std::string_view bytes) {
  request += bytes;
  const std::string address = stream.RemoteAddress();
  const Endpoint peer{.address = address + ":0",
                      .local_address = {},
                      .loopback = address.starts_with("127.") || address == "::1"};
  auto response =
      AnswerHttp(site.loop_.server().parts(), site.work_, peer, request, site.loop_.now());
  if (!response) return;
  stream.Send(*std::move(response));
  stream.CloseOnceSent();
}

}  // namespace cartwheel::server
