#include "server/shell/uv_source.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "server/features/transfer/source_link.h"
#include "server/features/transfer/transfers.h"
#include "server/shell/uv_loop.h"

namespace cartwheel::server {

UvSource::~UvSource() {
  if (lookup_ != nullptr) lookup_->data = nullptr;
  if (stream_ != nullptr) stream_->Close();
}

void UvSource::Flush() {
  if (is_connected_ && !link_.output.empty()) stream_->SendFrom(link_.output);
  if (is_connected_) stream_->SetReading(link_.input.size() < SourceLink::kMostInput);
}

UvSource::UvSource(UvLoop& loop, SourceLink& link) : loop_(loop), link_(link) {
  const SourceAddress& address = link.address;
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_NUMERICSERV;
  const uv_getaddrinfo_cb resolved = [](uv_getaddrinfo_t* request, int status, addrinfo* found) {
    if (request->data != nullptr) static_cast<UvSource*>(request->data)->OnResolved(status, found);
    uv_freeaddrinfo(found);
    delete request;
  };
  lookup_ = new uv_getaddrinfo_t{};
  lookup_->data = this;
  const int code = uv_getaddrinfo(loop_.loop(), lookup_, resolved, address.host.c_str(),
                                  std::to_string(address.port).c_str(), &hints);
  if (code != 0) resolved(lookup_, code, nullptr);
}

void UvSource::OnResolved(int status, const addrinfo* found) {
  lookup_ = nullptr;
  if (found == nullptr)
    return OnEnd(std::string("cannot look up its name: ") + uv_strerror(status));
  for (; found != nullptr; found = found->ai_next)
    std::memcpy(&addresses_.emplace_back(), found->ai_addr, found->ai_addrlen);
  std::ranges::reverse(addresses_);
  Connect();
}

void UvSource::Connect() {
  if (link_.is_dropped) return;
  const SourceAddress& source = link_.address;
  const sockaddr_storage address = addresses_.back();
  addresses_.pop_back();
  auto tls =
      source.tls ? TlsContext::DialSource(loop_.server().parts().config, source.host) : nullptr;
  if (!tls) return OnEnd(tls.error());
  stream_ = UvStream::Dial(loop_, *this, reinterpret_cast<const sockaddr&>(address),
                           UvStream::Port::kSource, *std::move(tls));
  if (stream_ == nullptr) OnEnd("cannot open a socket to its address");
}

void UvSource::OnBytes(std::string_view bytes) {
  link_.input += bytes;
  loop_.server().parts().transfers.Wake();
}

void UvSource::OnEnd(const std::string& reason) {
  stream_ = nullptr;
  if (!std::exchange(is_connected_, false) && !addresses_.empty()) return Connect();
  link_.end = reason;
  loop_.server().parts().transfers.Wake();
}

}  // namespace cartwheel::server
