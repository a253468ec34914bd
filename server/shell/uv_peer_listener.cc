#include "server/shell/uv_peer_listener.h"

#include <algorithm>
#include <utility>

#include "cluster/members/work_notice.h"
#include "server/peers/node_driver.h"
#include "server/shell/uv_loop.h"
#include "server/shell/uv_numeric_address.h"
#include "server/shell/uv_peers.h"

namespace cartwheel::server {
namespace {

constexpr int64_t kHandshakeUs = 3'000'000;
// Connections whose other end has not proven who it is. One more is closed at once; a member dials
// again.
constexpr ptrdiff_t kMaxStrangers = 64;
// Then it is not read from until its peer is up.
constexpr size_t kMaxHeldBytes = 1UL << 20;

}  // namespace

UvPeerIncoming::UvPeerIncoming(UvPeerListener& listener, UvStream& socket)
    : listener_(listener),
      socket_(&socket),
      from_(socket.RemoteAddress()),
      link_(listener.peers().NewHello(), listener.peers().keys().link, listener.peers().MemberIds(),
            listener.loop().now().monotonic_us + kHandshakeUs, listener.peers().Known()) {
  socket.set_owner(*this);
  uv_timer_init(listener.loop().loop(), &timer_);
  timer_.data = this;
  OnTimer();
  socket.SetReading(true);
}

void UvPeerIncoming::OnBytes(std::string_view bytes) {
  if (established()) listener_.peers().OnHeard(peer_);
  if (!established() || peer_up_) {
    Read(bytes);
  } else {
    Hold(bytes);
  }
}

void UvPeerIncoming::Hold(std::string_view bytes) {
  held_ += bytes;
  if (held_.size() > kMaxHeldBytes) socket_->SetReading(false);
}

void UvPeerIncoming::Read(std::string_view bytes) {
  link_.Feed(bytes);
  const Now now = listener_.loop().ReadClocksAgain();
  size_t prefetched = 0;  // messages
  while (true) {
    if (established()) {
      if (prefetched == 0) prefetched = listener_.loop().server().PrefetchForPeers(link_.unread());
      --prefetched;
    }
    const auto event = link_.Next();
    if (!event) break;
    if (!std::visit([&](const auto& each) { return On(each, now); }, *event)) return;
  }
  if (std::string answer = link_.TakeOutput(); !answer.empty()) socket_->Send(std::move(answer));
  if (peer_up_) WatchLongFrame(now);
}

// The peer's other messages wait behind a large frame, so its bytes are the only sign of life.
void UvPeerIncoming::WatchLongFrame(Now now) {
  constexpr size_t kLargeBytes = 256UL << 10;
  if (link_.begun_frame_bytes() < kLargeBytes) {
    long_frames_since_us_ = 0;
    return;
  }
  if (long_frames_since_us_ == 0) long_frames_since_us_ = now.monotonic_us;
  const int64_t length_us = now.monotonic_us - long_frames_since_us_;
  if (length_us < cluster::kLongWorkUs || length_us >= cluster::kLongestWorkUs ||
      now.monotonic_us < next_notice_us_)
    return;
  next_notice_us_ = now.monotonic_us + cluster::kNoticeEveryUs;
  listener_.loop().server().parts().cluster_calls->OnLongFrame(peer_, length_us, now);
}

bool UvPeerIncoming::On(const cluster::Established& event, Now /*now*/) {
  uv_timer_stop(&timer_);
  UvPeers& peers = listener_.peers();
  if (auto refused = peers.OnIncoming(*this, event.peer)) {
    peers.LogRefused(from_, *refused);
    Close();
    return false;
  }
  peer_ = event.peer.node;
  peers.OnIncomingReady(peer_);
  if (socket_ == nullptr) return false;
  // It may have spoken behind its proof already, when our own link to it is just lost.
  if (!peer_up_) Hold(link_.TakeUnread());
  return peer_up_;
}

bool UvPeerIncoming::On(const cluster::Received& event, Now now) {
  listener_.loop().server().ReceiveFromPeer(peer_, event.message, now);
  return true;
}

// It is closed once it is answered, or at the deadline of the handshake.
bool UvPeerIncoming::On(const cluster::Asked& event, Now /*now*/) {
  auto answer = listener_.peers().Answer(event.bytes, from_);
  if (answer) {
    socket_->Send(*std::move(answer));
    std::exchange(socket_, nullptr)->CloseOnceSent();
  } else {
    listener_.peers().LogRefused(from_, answer.error());
  }
  Close();
  return false;
}

bool UvPeerIncoming::On(const cluster::Failed& event, Now /*now*/) {
  if (std::string answer = link_.TakeOutput(); !answer.empty()) {
    socket_->Send(std::move(answer));
    std::exchange(socket_, nullptr)->CloseOnceSent();
  }
  Lose(event.reason);
  return false;
}

void UvPeerIncoming::SetPeerUp(bool up) {
  peer_up_ = up;
  if (!up) return;
  const std::string held = std::exchange(held_, {});
  // With nothing held it may be that Read itself brought the peer up.
  if (!held.empty()) Read(held);
  if (socket_ != nullptr) socket_->SetReading(true);
}

void UvPeerIncoming::OnEnd(const std::string& reason) {
  socket_ = nullptr;
  // Whoever dialled is the first to find out that the secrets differ, and hangs up.
  Lose(link_.awaits_proof()
           ? reason +
                 " before it proved that its cluster-secret is ours, which may differ; if it is "
                 "the same, the log of the other end says why"
           : reason);
}

void UvPeerIncoming::OnTimer() {
  const int64_t now_us = listener_.loop().now().monotonic_us;
  if (const auto late = link_.OnTime(now_us)) {
    Lose(std::get<cluster::Failed>(*late).reason);
    return;
  }
  constexpr int64_t kMicrosPerMilli = 1000;
  const int64_t left_us = link_.NextDeadline() - now_us;
  uv_timer_start(
      &timer_, [](uv_timer_t* timer) { static_cast<UvPeerIncoming*>(timer->data)->OnTimer(); },
      static_cast<uint64_t>((left_us + kMicrosPerMilli - 1) / kMicrosPerMilli), 0);
}

void UvPeerIncoming::Lose(const std::string& reason) {
  if (peer_ != cluster::kNoNode) {
    listener_.peers().OnIncomingLost(*this, peer_, reason);
  } else {
    listener_.peers().LogRefused(from_, reason);
  }
  Close();
}

void UvPeerIncoming::Close() {
  if (socket_ != nullptr) std::exchange(socket_, nullptr)->Close();
  auto* const timer = reinterpret_cast<uv_handle_t*>(&timer_);
  if (uv_is_closing(timer) != 0) return;
  listener_.Remove(*this);
  uv_close(timer, [](uv_handle_t* closed) { delete static_cast<UvPeerIncoming*>(closed->data); });
}

std::expected<void, std::string> UvPeerListener::Listen(const std::string& host, int port,
                                                        int backlog) {
  const std::string name = host + ":" + std::to_string(port);
  sockaddr_storage storage{};
  int code = LookUp(loop_.loop(), host == "*" ? "0.0.0.0" : host, port, storage);
  if (code == 0) {
    auto acceptor = UvAcceptor::Bind(loop_.loop(), storage, {.name = name},
                                     [this](int file) { Welcome(file); });
    if (acceptor) {
      acceptor_ = *std::move(acceptor);
      code = acceptor_->Listen(backlog);
    } else {
      code = acceptor.error();
    }
  }
  if (code == 0) return {};
  return std::unexpected("cannot listen for the cluster on " + name + ": " + uv_strerror(code) +
                         "; set this node's entry in cluster-nodes, or cluster-port, or "
                         "cluster-bind");
}

void UvPeerListener::Welcome(int file) {
  UvStream* const socket = UvStream::Open(loop_, file, UvStream::Port::kCluster);
  if (socket == nullptr) return;
  const ptrdiff_t strangers = std::ranges::count_if(
      connections_, [](const UvPeerIncoming* each) { return !each->established(); });
  if (strangers < kMaxStrangers) {
    connections_.insert(new UvPeerIncoming(*this, *socket));
  } else {
    peers_.LogRefused(socket->RemoteAddress(), "too many connections whose other end says nothing");
    socket->Close();
  }
}

void UvPeerListener::Stop() {
  acceptor_.reset();
  for (UvPeerIncoming* each : std::set<UvPeerIncoming*>(connections_)) each->Close();
}

}  // namespace cartwheel::server
