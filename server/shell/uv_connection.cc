#include "server/shell/uv_connection.h"

#include <algorithm>
#include <unistd.h>
#include <utility>

#include "server/shell/uv_loop.h"
#include "server/shell/uv_relayed_stream.h"
#include "server/text/log.h"

namespace cartwheel::server {
namespace {

std::string AddressText(const sockaddr_storage& storage) {
  char ip[INET6_ADDRSTRLEN] = "";
  if (storage.ss_family == AF_INET6) {
    const auto* address = reinterpret_cast<const sockaddr_in6*>(&storage);
    uv_ip6_name(address, ip, sizeof ip);
    return "[" + std::string(ip) + "]:" + std::to_string(ntohs(address->sin6_port));
  }
  const auto* address = reinterpret_cast<const sockaddr_in*>(&storage);
  uv_ip4_name(address, ip, sizeof ip);
  return std::string(ip) + ":" + std::to_string(ntohs(address->sin_port));
}

bool IsLoopback(const sockaddr_storage& storage) {
  if (storage.ss_family == AF_INET6) {
    const auto& address = reinterpret_cast<const sockaddr_in6*>(&storage)->sin6_addr;
    return IN6_IS_ADDR_LOOPBACK(&address);
  }
  const auto* address = reinterpret_cast<const sockaddr_in*>(&storage);
  return (ntohl(address->sin_addr.s_addr) >> 24) == 127;
}

}  // namespace

UvConnection::UvConnection(UvLoop& loop, UvStream& stream, UvStream::Port port)
    : loop_(loop), direct_(&stream) {
  loop.Add(*this);
  stream.set_owner(*this);
  FollowStream();
  session_ = &loop.server().Connect(DescribeEndpoint(port), loop.now());
  session_->socket.handle = this;
  session_->closing() ? loop.server().parts().clients.Touch(*session_) : stream.SetReading(true);
  if (loop.io_threads().are_wanted()) MoveToIoThread();
}

void UvConnection::Serve(UvLoop& loop, int file, UvStream::Port port) {
  if (UvStream* const stream = UvStream::Open(loop, file, port))
    new UvConnection(loop, *stream, port);
}

Endpoint UvConnection::DescribeEndpoint(UvStream::Port port) {
  Endpoint peer;
  peer.fd = direct_->file();
  peer.tls = port == UvStream::Port::kTls;
  peer.unix_socket = port == UvStream::Port::kUnix;
  if (peer.unix_socket) {
    peer.address = peer.local_address = loop_.server().parts().config.unixsocket + ":0";
    return peer;
  }
  sockaddr_storage storage{};
  socklen_t length = sizeof storage;
  if (getpeername(peer.fd, reinterpret_cast<sockaddr*>(&storage), &length) == 0) {
    peer.address = AddressText(storage);
    peer.loopback = IsLoopback(storage);
  }
  length = sizeof storage;
  if (getsockname(peer.fd, reinterpret_cast<sockaddr*>(&storage), &length) == 0)
    peer.local_address = AddressText(storage);
  return peer;
}

ClientStream& UvConnection::stream() {
  if (direct_ != nullptr) return *direct_;
  return *relayed_;
}

void UvConnection::FollowStream() {
  stream().set_on_deleted([this] {
    Close();
    loop_.Remove(*this);
    delete this;
  });
}

bool UvConnection::MayMove() const {
  return session_ != nullptr && !session_->closing() && !session_->input_ended;
}

bool UvConnection::MoveToIoThread() {
  auto socket = direct_ != nullptr && MayMove() ? direct_->Detach() : std::nullopt;
  if (!socket) return false;
  session_->endpoint.fd = socket->file;
  session_->socket.is_on_io_thread = true;
  std::exchange(direct_, nullptr)->set_on_deleted(nullptr);
  relayed_ = &loop_.io_threads().Serve(*this, *session_, *std::move(socket));
  FollowStream();
  relayed_->SetReading(loop_.server().WantsInput(*session_, loop_.now()));
  return true;
}

bool UvConnection::MoveToMainThread() {
  return relayed_ != nullptr && MayMove() &&
         relayed_->AskBack([this](UvStream::Detached socket) { TakeBack(std::move(socket)); });
}

void UvConnection::TakeBack(UvStream::Detached socket) {
  session_->endpoint.fd = socket.file;
  session_->socket.is_on_io_thread = false;
  direct_ = UvStream::Attach(loop_, *this, std::move(socket));
  if (direct_ == nullptr) return OnEnd("the main thread cannot use its socket");
  std::exchange(relayed_, nullptr)->set_on_deleted(nullptr);
  FollowStream();
  OnSent();
}

void UvConnection::OnSecured() {
  loop_.Enter();
  session_->socket.shakes_hands = false;
  OnSent();
}

void UvConnection::OnBytes(std::string_view bytes) {
  loop_.server().Receive(*session_, bytes, loop_.now());
}

bool UvConnection::OnEndOfInput() {
  loop_.server().EndOfInput(*session_, loop_.now());
  return true;
}

// A client that writes and closes at once resets the connection at the first reply. Redis has run
// all of its requests by then, and this node may still delay some.
bool UvConnection::OnBroken(const std::string& /*reason*/) {
  loop_.Enter();
  if (!session_->held_back() || session_->Is<MustRead>()) return false;
  is_broken_ = true;
  OnSent();
  return OnEndOfInput();
}

void UvConnection::OnEnd(const std::string& reason) {
  loop_.server().parts().clients.Close(*session_, reason, false);
}

void UvConnection::OnSent() {
  loop_.Enter();
  // A client that reads the replies of an I/O thread slowly is not idle.
  if (relayed_ != nullptr &&
      relayed_->unsent_bytes() != std::exchange(relayed_unsent_, relayed_->unsent_bytes()))
    session_->last_active_us = loop_.now().monotonic_us;
  ReportProgress();
  loop_.server().parts().clients.Touch(*session_);
}

bool UvConnection::HoldsOutput() {
  constexpr size_t kLargeBytes = 16UL << 10;
  if (session_ == nullptr || session_->replies.awaited() == 0) return false;
  const size_t bytes = session_->replies.output().size();
  const auto* const calls = std::get_if<AwaitsCalls>(&session_->wait);
  const bool is_about_to_come =
      calls != nullptr ? calls->blocking == kNoReply : !session_->held_back();
  return is_about_to_come && bytes > 0 && bytes < kLargeBytes && !session_->closing() &&
         loop_.MayHold(held_since_us_);
}

void UvConnection::Flush() {
  held_since_us_ = 0;
  if (session_ == nullptr) return;
  if (session_->ending != Ending::kNow && !session_->replies.output().empty() &&
      !stream().is_sending()) {
    session_->socket.in_flight += session_->replies.output().size();
    is_broken_ ? session_->replies.output().clear() : stream().SendFrom(session_->replies.output());
    ReportProgress();
  }
  const bool sent = session_->replies.output().empty() && !stream().is_sending();
  if (session_->ending == Ending::kNow || (session_->ending == Ending::kAfterOutput && sent))
    return Close();
  // A closing session is read too, so a client that is refused hears why after its handshake.
  stream().SetReading(!session_->input_ended && loop_.server().WantsInput(*session_, loop_.now()));
}

void UvConnection::ReportProgress() {
  if (session_ == nullptr || session_->socket.in_flight == 0) return;
  const size_t left =
      std::min(stream().unsent_bytes(), session_->socket.in_flight);  // TLS adds bytes
  const size_t sent = std::exchange(session_->socket.in_flight, left) - left;
  if (sent > 0) loop_.server().Sent(*session_, sent, loop_.now());
}

void UvConnection::Finish() {
  if (session_ == nullptr) return;
  session_->ending = std::max(session_->ending, Ending::kAfterOutput);
  // The thread may just have begun to send replies of its own. Its next report tells.
  if (std::string nothing; relayed_ != nullptr) relayed_->SendFrom(nothing);
  Flush();
}

void UvConnection::Close() {
  if (session_ != nullptr) loop_.server().Disconnect(*std::exchange(session_, nullptr));
  stream().Close();
}

}  // namespace cartwheel::server
