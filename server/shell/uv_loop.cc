#include "server/shell/uv_loop.h"

#include <algorithm>
#include <csignal>
#include <ctime>
#include <utility>

#include "server/features/options/option_changes.h"
#include "server/shell/uv_clock.h"
#include "server/shell/uv_connection.h"
#include "server/shell/uv_peers.h"
#include "server/text/log.h"
#include "server/text/process.h"

namespace cartwheel::server {
namespace {

// After SHUTDOWN, clients that do not read their last replies are waited for this long.
constexpr uint64_t kShutdownGraceMs = 2000;

// An address that this machine does not have.
bool IsMissing(int code) {
  return code == UV_EADDRNOTAVAIL || code == UV_EAFNOSUPPORT || code == UV_EPROTONOSUPPORT;
}

}  // namespace

UvLoop::UvLoop(Server& server) : server_(server) {
  uv_loop_init(&loop_);
  uv_prepare_init(&loop_, &prepare_);
  uv_check_init(&loop_, &check_);
  uv_timer_init(&loop_, &timer_);
  uv_timer_init(&loop_, &shutdown_timer_);
  prepare_.data = check_.data = timer_.data = shutdown_timer_.data = this;
  for (uv_signal_t& signal : signals_) {
    uv_signal_init(&loop_, &signal);
    signal.data = this;
  }
}

UvLoop::~UvLoop() {
  CloseHandles();
  while (uv_run(&loop_, UV_RUN_DEFAULT) != 0) {
  }
  uv_loop_close(&loop_);
}

void UvLoop::TakeTurnLock() {
  turn_lock_.BeginTurn();
  has_entered_ = true;
  io_threads_.TakeTallies();
}

Now UvLoop::now() {
  Enter();
  if (!turn_running_) {
    turn_running_ = true;
    now_ = ReadClocks();
    if (peers_) peers_->BeginTurn(now_.monotonic_us);
  }
  return now_;
}

void UvLoop::HearPeersFirst(const UvStream* but) {
  Enter();
  if (peers_ != nullptr && ReadClocksAgain().monotonic_us >= must_hear_peers_us()) HearPeers(but);
}

void UvLoop::HearPeers(const UvStream* but) {
  if (peers_ == nullptr) return;
  heard_peers_us_ = now().monotonic_us;
  peers_->ReadNow(but);
}

// On all addresses of `bind`; nothing for port 0.
std::expected<void, std::string> UvLoop::ListenAt(int port, std::string_view option) {
  const Config& config = server().parts().config;
  for (const std::string& address : config.bind) {
    if (port == 0) break;
    const bool optional = address.starts_with('-');
    auto listener = UvListener::ListenTcp(*this, address.substr(optional ? 1 : 0), port, option,
                                          config.tcp_backlog);
    if (listener) {
      listeners_.push_back(std::move(*listener));
    } else if (!optional || !IsMissing(listener.error().code)) {
      return std::unexpected(listener.error().message);
    }
  }
  return {};
}

std::expected<void, std::string> UvLoop::Listen() {
  const Config& config = server().parts().config;
  if (auto done = ListenAt(config.port, "port"); !done) return done;
  if (config.tls_port != 0 && config.tls_port == config.port)
    return std::unexpected("tls-port is `port` too; set port 0 to speak TLS only");
  if (auto done = ListenAt(config.tls_port, "tls-port"); !done) return done;
  auto adding_up = ListenAt(config.cluster_client_port, "cluster-client-port");
  if (!adding_up) return adding_up;
  auto outside = ListenAt(config.cluster_outside_port, "cluster-outside-port");
  if (!outside) return outside;
  if (!config.unixsocket.empty()) {
    auto listener = UvListener::ListenUnix(*this, config);
    if (!listener) return std::unexpected(listener.error().message);
    listeners_.push_back(std::move(*listener));
  }
  if (listeners_.empty()) {
    return std::unexpected("nothing to listen on: set 'port' with 'bind', or 'unixsocket'");
  }
  if (auto done = ListenAt(config.sentinel_port, "sentinel-port"); !done) return done;
  if (config.metrics_port != 0) {
    auto listener =
        UvListener::ListenTcp(*this, config.metrics_bind, config.metrics_port, "metrics-port",
                              config.tcp_backlog, [this](int file) { site_.Serve(file); });
    if (!listener) return std::unexpected(listener.error().message);
    listeners_.push_back(std::move(*listener));
  }
  if (auto started = io_threads_.Start(); !started) return started;
  // Before anybody is told that it is ready.
  const std::array<int, 3> numbers = {SIGINT, SIGTERM, SIGHUP};
  for (size_t i = 0; i < signals_.size(); ++i) {
    uv_signal_start(
        &signals_[i],
        [](uv_signal_t* handle, int number) {
          static_cast<UvLoop*>(handle->data)->OnSignal(number);
        },
        numbers[i]);
  }
  return {};
}

std::expected<void, std::string> UvLoop::JoinCluster(const ClusterConfig& config,
                                                     uint64_t boot_nonce, uint64_t seed) {
  peers_ = std::make_unique<UvPeers>(*this, config, boot_nonce, seed);
  return peers_->Start();
}

bool UvLoop::Run() {
  // Before the loop waits for sockets, for what a timer or a finished write brought about.
  uv_prepare_start(&prepare_, [](uv_prepare_t* prepare) {
    auto* loop = static_cast<UvLoop*>(prepare->data);
    if (loop->turn_running_) loop->EndTurn();
    if (std::exchange(loop->has_entered_, false)) loop->turn_lock_.EndTurn();
  });
  uv_check_start(&check_, [](uv_check_t* check) { static_cast<UvLoop*>(check->data)->EndTurn(); });
  ScheduleTimer();
  uv_run(&loop_, UV_RUN_DEFAULT);  // until CloseHandles stops it
  while (uv_run(&loop_, UV_RUN_NOWAIT) != 0) {
    size_t handles = 0;
    uv_walk(&loop_, [](uv_handle_t*, void* count) { ++*static_cast<size_t*>(count); }, &handles);
    if (handles == 0) return false;
  }
  return true;
}

void UvLoop::OnSignal(int number) {
  if (number != SIGHUP)
    return server().parts().lifecycle.RequestShutdown(number == SIGINT ? "SIGINT" : "SIGTERM");
  server().parts().option_changes.ReadFilesAgain(now());
}

void UvLoop::WarnOfClient(const std::string& address, const std::string& reason) {
  if (told_.IsNews(reason, now().monotonic_us))
    LogWarning("a client at " + address + " is refused: " + reason);
}

void UvLoop::OnTimer() {
  Enter();
  for (UvConnection* connection : connections_) connection->ReportProgress();
  server().Tick(now());
  long_work_.Look(now().monotonic_us);
  site_.CloseOverdue(now().monotonic_us);
  if (io_threads_.are_running()) PlaceSockets();
}

// Moves the sockets of active clients to the I/O threads under load, and all sockets back after it.
void UvLoop::PlaceSockets() {
  constexpr int64_t kEveryUs = 90'000;  // the timer runs at least every 100 ms
  constexpr size_t kMostMoves = 256;    // a few milliseconds
  const int64_t now_us = now().monotonic_us;
  if (now_us - placed_sockets_us_ < kEveryUs) return;
  const int64_t since_us = std::exchange(placed_sockets_us_, now_us);
  const auto is_active = [&](const UvConnection* connection) {
    return connection->WasActiveSince(since_us);
  };
  io_threads_.NoteLoad(now_us - since_us,
                       static_cast<size_t>(std::ranges::count_if(connections_, is_active)));
  const bool are_wanted = io_threads_.are_wanted();
  size_t moves = 0;
  for (UvConnection* connection : connections_) {
    const bool moves_now = are_wanted ? is_active(connection) && connection->MoveToIoThread()
                                      : connection->MoveToMainThread();
    if (moves_now && ++moves == kMostMoves) break;
  }
}

// Commit, then send.
void UvLoop::EndTurn() {
  const Now turn_time = now();
  server().EndTurn(turn_time);
  held_until_us_ = INT64_MAX;
  // First, as clients wait for what the peers answer.
  if (peers_) peers_->Flush();
  shutting_down_ ? sources_.Close() : sources_.Flush();
  FlushClients();
  if (server().parts().lifecycle.may_stop()) BeginShutdown();
  io_threads_.PostOrders();
  ScheduleTimer();
  if (peers_) peers_->EndTurn(ReadClock(CLOCK_BOOTTIME));
  turn_running_ = false;
}

void UvLoop::FlushClients() {
  flushed_.clear();
  for (Session* session : server().touched())
    flushed_.push_back(static_cast<UvConnection*>(session->socket.handle));
  for (UvConnection* connection : held_) {
    if (!connection->is_touched()) flushed_.push_back(connection);
  }
  held_.clear();
  server().ClearTouched();
  for (UvConnection* connection : flushed_)
    connection->HoldsOutput() ? held_.push_back(connection) : connection->Flush();
}

bool UvLoop::MayHold(int64_t& since_us) {
  constexpr int64_t kMostHeldUs = 1000;
  if (since_us == 0) since_us = now_.monotonic_us;
  if (now_.monotonic_us >= since_us + kMostHeldUs || shutting_down_) return false;
  held_until_us_ = std::min(held_until_us_, since_us + kMostHeldUs);
  return true;
}

void UvLoop::ScheduleTimer() {
  const int64_t deadline = std::min(server().NextDeadline(), held_until_us_);
  if (deadline == scheduled_us_ && uv_is_active(reinterpret_cast<uv_handle_t*>(&timer_)) != 0)
    return;
  if (uv_is_closing(reinterpret_cast<uv_handle_t*>(&timer_)) != 0) return;
  scheduled_us_ = deadline;
  const int64_t wait_us = deadline - now().monotonic_us;
  const uint64_t wait_ms = wait_us <= 0 ? 0 : static_cast<uint64_t>(wait_us + 999) / 1000;
  uv_timer_start(
      &timer_, [](uv_timer_t* timer) { static_cast<UvLoop*>(timer->data)->OnTimer(); }, wait_ms, 0);
}

// Nothing more is accepted or run; what was answered has been committed and is sent.
void UvLoop::BeginShutdown() {
  if (shutting_down_) return;
  shutting_down_ = true;
  listeners_.clear();
  if (peers_) {
    peers_->Flush();
    peers_->Stop();
  }
  for (UvConnection* connection : std::set<UvConnection*>(connections_)) connection->Finish();
  uv_timer_start(
      &shutdown_timer_,
      [](uv_timer_t* timer) { static_cast<UvLoop*>(timer->data)->ForceShutdown(); },
      kShutdownGraceMs, 0);
  if (connections_.empty()) CloseHandles();
}

void UvLoop::Remove(UvConnection& connection) {
  connections_.erase(&connection);
  std::erase(held_, &connection);
  if (shutting_down_ && connections_.empty()) CloseHandles();
}

void UvLoop::ForceShutdown() {
  Enter();
  for (UvConnection* connection : std::set<UvConnection*>(connections_)) connection->Close();
  io_threads_.PostOrders();
}

void UvLoop::CloseHandles() {
  auto close = [](uv_handle_t* handle) {
    if (uv_is_closing(handle) == 0) uv_close(handle, nullptr);
  };
  ForceShutdown();
  io_threads_.Stop();
  listeners_.clear();
  site_.CloseOverdue(INT64_MAX);
  sources_.Close();
  if (peers_) peers_->Stop();
  close(reinterpret_cast<uv_handle_t*>(&prepare_));
  close(reinterpret_cast<uv_handle_t*>(&check_));
  close(reinterpret_cast<uv_handle_t*>(&timer_));
  close(reinterpret_cast<uv_handle_t*>(&shutdown_timer_));
  for (uv_signal_t& signal : signals_) close(reinterpret_cast<uv_handle_t*>(&signal));
  IgnoreHarmlessSignals();  // libuv has given SIGHUP back to the system
  uv_stop(&loop_);
}

}  // namespace cartwheel::server
