#include "server/shell/uv_peer_link.h"

#include <cstring>
#include <utility>

#include "server/shell/uv_loop.h"
#include "server/shell/uv_numeric_address.h"
#include "server/shell/uv_peers.h"

namespace cartwheel::server {
namespace {

// To connect and to shake hands. Longer than a SYN that was lost once takes to be sent again.
constexpr int64_t kAttemptUs = 3'000'000;
// Of one name; a cluster's node has one or two.
constexpr size_t kMaxAddresses = 16;
// Then the member is dialled where it was reached last. A resolver that is gone takes far longer.
constexpr uint64_t kLookUpMs = 500;
// A process that is killed closes its sockets one by one, so the first dial may still be accepted.
constexpr int kQuickDials = 4;
constexpr uint64_t kQuickDialMs = 3;
// A link that breaks again and again is left to the backoff.
constexpr int64_t kQuickDialsEveryUs = 1'000'000;

}  // namespace

UvPeerLink::UvPeerLink(UvLoop& loop, UvPeers& peers, cluster::NodeId id, uint64_t seed)
    : loop_(loop), peers_(peers), id_(id), backoff_(seed) {
  uv_timer_init(loop.loop(), &timer_);
  timer_.data = resolve_request_.data = this;
}

void UvPeerLink::SetPlaces(std::vector<cluster::NodeAddress> places) {
  if (places == places_) return;
  places_ = std::move(places);
  attempts_ = 0;
  const bool waits = state_ == State::kConnecting && !link_;
  if (!waits) return;
  if (socket_ != nullptr) std::exchange(socket_, nullptr)->Close();
  state_ = State::kIdle;
  Wait(0);
}

void UvPeerLink::DialNow() {
  if (state_ != State::kIdle) return;
  uv_timer_stop(&timer_);
  Resolve();
}

void UvPeerLink::OnPeerUp() {
  backoff_.Reset();
  was_up_ = true;
}

void UvPeerLink::Resolve() {
  if (quick_dials_ > 0 && reached_) return Connect(*reached_);
  state_ = State::kResolving;
  const cluster::NodeAddress& place = places_[attempts_ % places_.size()];
  if (const auto address = NumericAddress(place)) {
    dialled_ = place;
    return Connect(*address);
  }
  if (reached_ || places_.size() > 1) Wait(kLookUpMs);
  if (looks_up_) return;
  dialled_ = looked_up_ = place;
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_NUMERICSERV;
  const int code = uv_getaddrinfo(
      loop_.loop(), &resolve_request_,
      [](uv_getaddrinfo_t* request, int status, addrinfo* found) {
        static_cast<UvPeerLink*>(request->data)->OnResolved(status, found);
        uv_freeaddrinfo(found);
      },
      dialled_.host.c_str(), std::to_string(dialled_.port).c_str(), &hints);
  looks_up_ = code == 0;
  if (code != 0) ConnectAsBefore(std::string("cannot look up its name: ") + uv_strerror(code));
}

void UvPeerLink::OnResolved(int status, addrinfo* found) {
  looks_up_ = false;
  // It took so long that something else was tried. If that was in vain, the name is as good.
  const bool waits = state_ == State::kIdle;
  if (state_ != State::kResolving && !waits) return;
  std::vector<sockaddr_storage> addresses;
  for (; found != nullptr && addresses.size() < kMaxAddresses; found = found->ai_next) {
    std::memcpy(&addresses.emplace_back(), found->ai_addr, found->ai_addrlen);
  }
  if (status != 0 || addresses.empty()) {
    if (waits) return;
    return ConnectAsBefore(std::string("cannot look up its name: ") + uv_strerror(status));
  }
  uv_timer_stop(&timer_);
  dialled_ = looked_up_;
  Connect(addresses[attempts_ / places_.size() % addresses.size()]);
}

// Its name leads nowhere at the moment, for the reason.
void UvPeerLink::ConnectAsBefore(const std::string& reason) {
  if (reached_) {
    Connect(*reached_);
  } else {
    ++attempts_;
    Fail(reason);
  }
}

void UvPeerLink::Connect(const sockaddr_storage& address) {
  ++attempts_;
  state_ = State::kConnecting;
  dials_ = address;
  attempt_until_us_ = loop_.now().monotonic_us + kAttemptUs;
  WaitUntil(attempt_until_us_);
  socket_ = UvStream::Dial(loop_, *this, reinterpret_cast<const sockaddr&>(address), dialled_.host);
  if (socket_ == nullptr) Fail("cannot open a socket to its address");
}

void UvPeerLink::OnConnected() {
  was_up_ = false;
  cluster::Hello hello = peers_.NewHello();
  hello.known = peers_.Known()[id_];
  link_.emplace(hello, peers_.keys().link, id_, attempt_until_us_);
  socket_->Send(link_->TakeOutput());
  socket_->SetReading(true);
}

void UvPeerLink::OnRefused() {
  quick_dials_ = 0;
}

void UvPeerLink::OnBytes(std::string_view bytes) {
  link_->Feed(bytes);
  while (auto event = link_->Next()) {
    if (const auto* failed = std::get_if<cluster::Failed>(&*event)) {
      Fail(failed->reason);
      return;
    }
    const auto* established = std::get_if<cluster::Established>(&*event);
    if (established == nullptr) continue;
    state_ = State::kEstablished;
    quick_dials_ = 0;
    uv_timer_stop(&timer_);
    if (auto refused = peers_.OnOutgoing(*this, established->peer)) {
      Fail(*refused);
      return;
    }
    reached_ = dials_;
    // Only now: for whom we refuse, this is no link either.
    socket_->Send(link_->TakeOutput());
  }
}

void UvPeerLink::Send(std::string bytes) {
  if (broken_.empty()) socket_->Send(std::move(bytes));
}

size_t UvPeerLink::unsent_bytes() {
  return socket_ == nullptr ? 0 : socket_->unsent_bytes();
}

void UvPeerLink::SetPeerAtWork(bool is_at_work) {
  if (state_ == State::kEstablished) socket_->SetPeerAtWork(is_at_work);
}

void UvPeerLink::OnSent() {
  peers_.OnOutgoingSent(*this);
}

void UvPeerLink::OnEnd(const std::string& reason) {
  socket_ = nullptr;
  const int64_t now_us = loop_.now().monotonic_us;
  if (state_ == State::kEstablished && was_up_ && now_us >= next_quick_dials_us_) {
    next_quick_dials_us_ = now_us + kQuickDialsEveryUs;
    quick_dials_ = kQuickDials + 1;  // Fail counts this end too
  }
  const bool refused = link_ && !was_up_;
  Fail(refused ? reason + " before it was linked; its log may say why" : reason);
}

void UvPeerLink::BreakSoon(std::string reason) {
  if (state_ != State::kEstablished || !broken_.empty()) return;
  broken_ = std::move(reason);
  Wait(0);
}

void UvPeerLink::OnTimer() {
  switch (state_) {
    case State::kIdle: Resolve(); break;
    case State::kConnecting: OnAttemptTime(loop_.now().monotonic_us); break;
    case State::kEstablished: Fail(std::exchange(broken_, {})); break;
    case State::kResolving: ConnectAsBefore("its name is not looked up in time"); break;
    case State::kStopped: break;
  }
}

void UvPeerLink::OnAttemptTime(int64_t now_us) {
  if (now_us < attempt_until_us_) {  // libuv's clock is not ours to the microsecond
    WaitUntil(attempt_until_us_);
    return;
  }
  quick_dials_ = 0;  // the member may be at another place
  const auto late = link_ ? link_->OnTime(now_us) : std::nullopt;
  Fail(late ? std::get<cluster::Failed>(*late).reason : "it did not accept in time");
}

void UvPeerLink::WaitUntil(int64_t monotonic_us) {
  constexpr int64_t kMicrosPerMilli = 1000;
  const int64_t left_us = monotonic_us - loop_.now().monotonic_us;
  Wait(static_cast<uint64_t>((left_us + kMicrosPerMilli - 1) / kMicrosPerMilli));
}

void UvPeerLink::Wait(uint64_t milliseconds) {
  // libuv counts from when this turn began.
  uv_update_time(loop_.loop());
  uv_timer_start(
      &timer_, [](uv_timer_t* timer) { static_cast<UvPeerLink*>(timer->data)->OnTimer(); },
      milliseconds, 0);
}

void UvPeerLink::Fail(const std::string& reason) {
  const bool was_established = state_ == State::kEstablished;
  if (socket_ != nullptr) std::exchange(socket_, nullptr)->Close();
  link_.reset();
  broken_.clear();
  state_ = State::kIdle;
  if (quick_dials_ > 0) --quick_dials_;
  Wait(quick_dials_ > 0 ? kQuickDialMs : static_cast<uint64_t>(backoff_.NextDelayMs()));
  peers_.OnOutgoingLost(*this, was_established, reason);
}

void UvPeerLink::Stop() {
  if (state_ == State::kStopped) return;
  if (looks_up_) uv_cancel(reinterpret_cast<uv_req_t*>(&resolve_request_));
  state_ = State::kStopped;
  if (socket_ != nullptr) std::exchange(socket_, nullptr)->Close();
  uv_close(reinterpret_cast<uv_handle_t*>(&timer_), nullptr);
}

}  // namespace cartwheel::server
