#include "server/shell/uv_io_thread.h"

#include <csignal>
#include <pthread.h>

#include "server/shell/uv_clock.h"
#include "server/shell/uv_loop.h"
#include "server/shell/uv_relay.h"

namespace cartwheel::server {
namespace {

// With its first stream, a libuv loop opens a file that it keeps for ever. If that happened while
// no file is free, the thread could take the descriptor of an acceptor's reserve (uv_acceptor.h).
void OpenFileOfLoop(uv_loop_t* loop) {
  auto* const stream = new uv_tcp_t;
  uv_tcp_init(loop, stream);
  uv_close(reinterpret_cast<uv_handle_t*>(stream),
           [](uv_handle_t* closed) { delete reinterpret_cast<uv_tcp_t*>(closed); });
}

}  // namespace

std::expected<std::unique_ptr<UvIoThread>, std::string> UvIoThread::Start(
    UvLoop& main_loop, std::function<void(IoReport&)> receive) {
  std::unique_ptr<UvIoThread> io(new UvIoThread(main_loop));
  if (const int code = uv_loop_init(&io->loop_); code != 0)
    return std::unexpected(uv_strerror(code));
  OpenFileOfLoop(&io->loop_);
  io->reports_.Open(main_loop.loop(), std::move(receive));
  io->orders_.Open(&io->loop_, [io = io.get()](IoOrder& order) { io->Obey(order); });
  // Signals are for the main thread; a thread inherits the mask of its maker.
  sigset_t all;
  sigset_t before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  io->thread_ = std::thread(&UvIoThread::Run, io.get());
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  pthread_setname_np(io->thread_.native_handle(), "io");
  return io;
}

void UvIoThread::Stop() {
  Order(nullptr, IoOrder::Close{});
  PostOrders();
  thread_.join();
  uv_loop_close(&loop_);
  reports_.Close();
}

int64_t UvIoThread::cpu_us() {
  clockid_t clock{};
  return pthread_getcpuclockid(thread_.native_handle(), &clock) == 0 ? ReadClock(clock) : 0;
}

void UvIoThread::Run() {
  uv_timer_init(&loop_, &timer_);
  uv_prepare_init(&loop_, &prepare_);
  timer_.data = prepare_.data = this;
  uv_prepare_start(
      &prepare_, [](uv_prepare_t* prepare) { static_cast<UvIoThread*>(prepare->data)->EndTurn(); });
  uv_run(&loop_, UV_RUN_DEFAULT);
}

// The main thread works on its share while this one writes.
void UvIoThread::EndTurn() {
  if (reader_.Answer()) Report(nullptr, IoReport::WantsTurn{});
  reports_.Post();
  reader_.SendReplies();
  reports_.Post();
}

void UvIoThread::Obey(IoOrder& order) {
  if (order.to != nullptr) return std::visit([&](auto& what) { order.to->Obey(what); }, order.what);
  uv_close(reinterpret_cast<uv_handle_t*>(&timer_), nullptr);
  uv_close(reinterpret_cast<uv_handle_t*>(&prepare_), nullptr);
  orders_.Close();
}

void UvIoThread::WatchProgress(UvRelay& relay) {
  constexpr uint64_t kEveryMs = 100;
  watched_.insert(&relay);
  if (uv_is_active(reinterpret_cast<uv_handle_t*>(&timer_)) != 0) return;
  uv_timer_start(
      &timer_, [](uv_timer_t* timer) { static_cast<UvIoThread*>(timer->data)->ReportProgress(); },
      kEveryMs, kEveryMs);
}

void UvIoThread::ReportProgress() {
  // A relay whose write is complete takes itself out.
  for (auto next = watched_.begin(); next != watched_.end();) (*next++)->ReportProgress();
  if (watched_.empty()) uv_timer_stop(&timer_);
}

void UvIoThread::WarnOfClient(const std::string& address, const std::string& reason) {
  Report(nullptr, IoReport::Refused{address, reason});
}

}  // namespace cartwheel::server
