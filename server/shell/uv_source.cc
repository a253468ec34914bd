#include "server/shell/uv_source.h"

#include <algorithm>
#include <cstring>
#include <memory>
#include <utility>

#include "server/core/importer.h"
#include "server/shell/uv_loop.h"
#include "server/transfer/redis_import.h"

namespace cartwheel::server {

SourceLink* UvSource::OpenLink() {
  RedisImport* const import = loop_.server().parts().transfers.importer.from_redis();
  const bool is_open = import != nullptr && import->link(index_).state == SourceLink::State::kOpen;
  return is_open ? &import->link(index_) : nullptr;
}

void UvSource::Flush() {
  RedisImport* const import = loop_.server().parts().transfers.importer.from_redis();
  if (import == nullptr) return Close();
  SourceLink& link = import->link(index_);
  if (link.state != SourceLink::State::kOpen) Close();
  if (link.state == SourceLink::State::kToDial) {
    link.state = SourceLink::State::kOpen;
    Resolve();
  }
  if (!is_connected_) return;
  if (!link.output.empty()) stream_->SendFrom(link.output);
  stream_->SetReading(link.input.size() < SourceLink::kMostInput);
}

void UvSource::Close() {
  if (lookup_ != nullptr) std::exchange(lookup_, nullptr)->data = nullptr;
  if (stream_ != nullptr) std::exchange(stream_, nullptr)->Close();
  addresses_.clear();
  is_connected_ = false;
}

void UvSource::Resolve() {
  const SourceAddress& address = loop_.server().parts().transfers.importer.from_redis()->address();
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
  if (OpenLink() == nullptr) return;
  const SourceAddress& source = loop_.server().parts().transfers.importer.from_redis()->address();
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
  if (SourceLink* const link = OpenLink()) link->input += bytes;
  loop_.server().parts().transfers.Wake();
}

void UvSource::OnEnd(const std::string& reason) {
  stream_ = nullptr;
  if (!std::exchange(is_connected_, false) && !addresses_.empty()) return Connect();
  if (SourceLink* const link = OpenLink()) link->end = reason;
  loop_.server().parts().transfers.Wake();
}

}  // namespace cartwheel::server
