#include "server/shell/uv_stream.h"

#include <algorithm>
#include <array>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <span>
#include <sys/socket.h>
#include <unistd.h>
#include <utility>

#include "cluster/members/work_notice.h"
#include "server/shell/keep_alive.h"
#include "server/shell/uv_loop.h"

namespace cartwheel::server {
namespace {

// Seconds of silence after which the system asks whether the other machine is still there.
constexpr unsigned kKeepaliveSeconds = 15;
// For which what was sent may stay without an acknowledgement by the other machine; then the
// connection ends, and a new one is tried. A network that was cut for long is whole again unseen:
// TCP tries later and later, and after half a minute would find out half a minute late.
constexpr unsigned kUnacknowledgedMs = 3'000;

// Output buffers keep their memory for the next turn up to this size.
constexpr size_t kKeptOutputBytes = 256UL << 10;

void EmptyBuffer(std::string& buffer) {
  buffer.clear();
  if (buffer.capacity() > kKeptOutputBytes) buffer.shrink_to_fit();
}

}  // namespace

UvStream::UvStream(Host& host, const Parts* parts, Port port)
    : host_(host), parts_(parts), port_(port) {
  port == Port::kUnix ? uv_pipe_init(host.loop(), &handle_.pipe, 0)
                      : uv_tcp_init(host.loop(), &handle_.tcp);
  handle()->data = connect_request_.data = write_request_.data = this;
}

UvStream* UvStream::Dial(UvLoop& loop, Owner& owner, const sockaddr& address,
                         const std::string& host) {
  const bool has_tls = loop.server().parts().config.tls_cluster != Demand::kNo;
  return Dial(loop, owner, address, Port::kCluster,
              has_tls ? loop.server().parts().tls.Dial(host) : nullptr);
}

UvStream* UvStream::Dial(UvLoop& loop, Owner& owner, const sockaddr& address, Port port,
                         std::unique_ptr<TlsStream> tls) {
  auto* socket = new UvStream(loop, &loop.server().parts(), port);
  socket->owner_ = &owner;
  socket->has_begun_ = true;
  socket->tls_ = std::move(tls);
  const int code = uv_tcp_connect(&socket->connect_request_, &socket->handle_.tcp, &address,
                                  [](uv_connect_t* request, int status) {
                                    auto* dialled = static_cast<UvStream*>(request->data);
                                    if (dialled->owner_ == nullptr) return;
                                    if (status < 0) {
                                      if (status == UV_ECONNREFUSED) dialled->owner_->OnRefused();
                                      dialled->End(uv_strerror(status));
                                      return;
                                    }
                                    dialled->Configure();
                                    dialled->owner_->OnConnected();
                                  });
  if (code == 0) return socket;
  socket->Close();
  return nullptr;
}

UvStream* UvStream::Open(UvLoop& loop, int file, Port port) {
  auto* socket = new UvStream(loop, &loop.server().parts(), port);
  if (!socket->Use(file)) return nullptr;
  if (port == Port::kTls) socket->tls_ = loop.server().parts().tls.Accept(/*from_node=*/false);
  socket->Configure();
  return socket;
}

bool UvStream::Use(int file) {
  if ((port_ == Port::kUnix ? uv_pipe_open(&handle_.pipe, file)
                            : uv_tcp_open(&handle_.tcp, file)) == 0)
    return true;
  close(file);
  Close();
  return false;
}

// libuv closes the descriptor of a handle, so the connection goes on under another one.
std::optional<UvStream::Detached> UvStream::Detach() {
  if (is_sending() || !first_.empty() || uv_is_closing(handle()) != 0) return std::nullopt;
  const int copy = fcntl(file(), F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
  if (copy < 0) return std::nullopt;
  Detached socket{copy, port_, std::move(tls_), has_begun_};
  Close();
  return socket;
}

UvStream* UvStream::Attach(Host& host, Owner& owner, Detached socket) {
  auto* const stream = new UvStream(host, nullptr, socket.port);
  if (!stream->Use(socket.file)) return nullptr;
  stream->owner_ = &owner;
  stream->tls_ = std::move(socket.tls);
  stream->has_begun_ = socket.has_begun;
  return stream;
}

void UvStream::Configure() {
  if (port_ == Port::kUnix) return;
  uv_tcp_nodelay(&handle_.tcp, 1);
  if (port_ == Port::kCluster) {
    uv_tcp_keepalive(&handle_.tcp, 1, kKeepaliveSeconds);
    setsockopt(file(), IPPROTO_TCP, TCP_USER_TIMEOUT, &kUnacknowledgedMs, sizeof kUnacknowledgedMs);
  } else if (const int64_t seconds = parts_->config.tcp_keepalive; seconds > 0) {
    KeepAlive(file(), seconds);
  }
}

void UvStream::SetPeerAtWork(bool is_at_work) {
  if (std::exchange(is_peer_at_work_, is_at_work) == is_at_work) return;
  const unsigned ms =
      kUnacknowledgedMs + (is_at_work ? unsigned{cluster::kLongestWorkUs / 1000} : 0);
  setsockopt(file(), IPPROTO_TCP, TCP_USER_TIMEOUT, &ms, sizeof ms);
}

std::string UvStream::RemoteAddress() {
  sockaddr_storage storage{};
  int length = sizeof storage;
  auto* address = reinterpret_cast<sockaddr*>(&storage);
  char text[INET6_ADDRSTRLEN] = "an unknown address";
  if (uv_tcp_getpeername(&handle_.tcp, address, &length) == 0)
    uv_ip_name(address, text, sizeof text);
  return text;
}

void UvStream::SetReading(bool wanted) {
  if (wanted == reading_ || uv_is_closing(handle()) != 0) return;
  reading_ = wanted;
  if (!wanted) {
    uv_read_stop(stream());
    return;
  }
  uv_read_start(
      stream(),
      [](uv_handle_t* handle, size_t /*suggested*/, uv_buf_t* buffer) {
        const std::span<char> shared = static_cast<UvStream*>(handle->data)->host_.read_buffer();
        *buffer = uv_buf_init(shared.data(), static_cast<unsigned>(shared.size()));
      },
      OnRead);
}

void UvStream::OnRead(uv_stream_t* stream, ssize_t length, const uv_buf_t* buffer) {
  auto* socket = static_cast<UvStream*>(stream->data);
  socket->host_.BeforeInput(*socket);
  if (length == 0 || socket->owner_ == nullptr) return;
  if (length == UV_EOF) return socket->EndInput();
  if (length < 0) return socket->Break(static_cast<int>(length));
  socket->Take({buffer->base, static_cast<size_t>(length)});
  // After a full buffer libuv would go on reading. One buffer a turn keeps a flood from delaying
  // the other clients; the owner reads on. Stopping costs two system calls, so it is only done
  // then.
  if (socket->port_ == Port::kCluster || static_cast<size_t>(length) != buffer->len) return;
  socket->SetReading(false);
  if (socket->owner_ != nullptr) socket->owner_->OnSent();
}

int UvStream::file() {
  uv_os_fd_t file = -1;
  uv_fileno(handle(), &file);
  return file;
}

// Not into the loop's buffer, which holds the bytes of the caller.
void UvStream::ReadNow() {
  constexpr int kMostReads = 32;  // as libuv's own
  std::array<char, 64UL << 10> bytes;
  for (int i = 0; i < kMostReads && reading_ && owner_ != nullptr; ++i) {
    const ssize_t length = recv(file(), bytes.data(), bytes.size(), MSG_DONTWAIT);
    if (length <= 0) return;
    Take({bytes.data(), static_cast<size_t>(length)});
    if (length < std::ssize(bytes)) return;
  }
}

void UvStream::Take(std::string_view bytes) {
  if (!has_begun_) return TakeFirst(bytes);
  tls_ == nullptr ? owner_->OnBytes(bytes) : Decrypt(bytes);
}

void UvStream::TakeFirst(std::string_view bytes) {
  first_ += bytes;
  if (first_ == "\x16" || first_ == "\x16\x03") return;
  has_begun_ = true;
  const std::string first = std::exchange(first_, {});
  if (port_ == Port::kCluster && BeginsTls(first)) {
    if (!parts_->tls.is_loaded())
      return Refuse(
          "it speaks TLS; give this node tls-cert-file, tls-key-file and tls-ca-cert-file");
    tls_ = parts_->tls.Accept(/*from_node=*/true);
  } else if (port_ == Port::kCluster && parts_->config.tls_cluster == Demand::kYes) {
    return Refuse("it speaks plain text; set tls-cluster there, or tls-cluster optional here");
  } else if (port_ == Port::kTls && first[0] != '\x16') {
    std::string reply = "-ERR this port speaks TLS; connect with redis-cli --tls or rediss://\r\n";
    Write(reply);
    return Refuse("it speaks plain text at a TLS port; connect with redis-cli --tls or rediss://");
  } else if (port_ != Port::kTls && BeginsTls(first)) {
    return Refuse("it speaks TLS at a port for plain text; connect to tls-port, or without TLS");
  }
  Take(first);
}

void UvStream::Decrypt(std::string_view bytes) {
  std::array<char, 16UL << 10> buffer;  // a record
  tls_->Feed(bytes);
  while (owner_ != nullptr) {
    const bool was_established = tls_->is_established();
    const auto said = tls_->Read(buffer);
    Write(tls_->output());
    if (!said) return Refuse(said.error());
    if (!was_established && tls_->is_established()) owner_->OnSecured();
    if (tls_->has_ended()) return EndInput();
    if (said->empty()) return;
    owner_->OnBytes(*said);
  }
}

void UvStream::EndInput() {
  SetReading(false);
  const bool shakes_hands = tls_ != nullptr && !tls_->is_established();
  if (shakes_hands || !owner_->OnEndOfInput()) End("the other end closed the connection");
}

void UvStream::Break(int status) {
  SetReading(false);
  EmptyBuffer(waiting_);
  const std::string reason = uv_strerror(status);
  if (owner_ == nullptr || !owner_->OnBroken(reason)) End(reason);
}

// The owners of links log their ends themselves.
void UvStream::Refuse(const std::string& reason) {
  if (port_ != Port::kCluster && port_ != Port::kSource)
    host_.WarnOfClient(port_ == Port::kUnix ? "the Unix socket" : RemoteAddress(), reason);
  End(reason);
}

void UvStream::End(const std::string& reason) {
  Owner* const owner = owner_;
  Close();
  if (owner != nullptr) owner->OnEnd(reason);
}

void UvStream::SendFrom(std::string& bytes) {
  if (tls_ == nullptr) return Write(bytes);
  tls_->Write(bytes);
  EmptyBuffer(bytes);
  Write(tls_->output());
}

void UvStream::Write(std::string& bytes) {
  if (bytes.empty()) return;
  if (writing_) {
    waiting_.empty() ? waiting_.swap(bytes) : void(waiting_ += bytes);
  } else if (uv_is_closing(handle()) == 0) {
    // Not by uv_buf_init, whose length has 32 bits: one reply can be larger.
    uv_buf_t buffer{.base = bytes.data(), .len = bytes.size()};
    const auto sent = static_cast<size_t>(std::max(uv_try_write(stream(), &buffer, 1), 0));
    if (sent < bytes.size()) {  // after an error too: uv_write meets it again, and tells it
      written_.swap(bytes);
      buffer = {.base = written_.data() + sent, .len = written_.size() - sent};
      writing_ = uv_write(&write_request_, stream(), &buffer, 1, OnWritten) == 0;
    }
  }
  EmptyBuffer(bytes);
}

void UvStream::OnWritten(uv_write_t* request, int status) {
  auto* socket = static_cast<UvStream*>(request->data);
  socket->writing_ = false;
  // To free a large buffer takes long, so the watchdog has to see it as a turn.
  if (socket->written_.capacity() > kKeptOutputBytes) socket->host_.BeforeLongWork();
  EmptyBuffer(socket->written_);
  if (uv_is_closing(socket->handle()) != 0) return;
  if (status < 0) return socket->Break(status);
  socket->Write(socket->waiting_);
  if (socket->close_once_sent_ && !socket->writing_) {
    socket->Close();
  } else if (socket->owner_ != nullptr) {
    socket->owner_->OnSent();
  }
}

size_t UvStream::unsent_bytes() {
  return (tls_ == nullptr ? 0 : tls_->waiting_bytes()) + waiting_.size() +
         uv_stream_get_write_queue_size(stream());
}

void UvStream::CloseOnceSent() {
  owner_ = nullptr;
  SetReading(false);
  close_once_sent_ = true;
  if (!writing_) Close();
}

void UvStream::Close() {
  owner_ = nullptr;
  if (uv_is_closing(handle()) != 0) return;
  if (tls_ != nullptr && tls_->is_established()) {
    tls_->End();
    Write(tls_->output());
  }
  uv_close(handle(), [](uv_handle_t* closed) {
    auto* const socket = static_cast<UvStream*>(closed->data);
    socket->TellDeleted();
    delete socket;
  });
}

}  // namespace cartwheel::server
