// One I/O thread: a loop of its own that reads, decrypts, encrypts and writes for clients' sockets.
// It talks to the main thread through two mailboxes. Only its UvThreadReader looks at the server.
#pragma once

#include <array>
#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <thread>
#include <utility>

#include <uv.h>

#include "server/shell/io_letters.h"
#include "server/shell/uv_mailbox.h"
#include "server/shell/uv_stream.h"
#include "server/shell/uv_thread_reader.h"

namespace cartwheel::server {

class UvIoThread final : public UvStream::Host {
 public:
  // ---- for the main thread

  // `main_loop` calls `receive` for each report. The error is libuv's text.
  static std::expected<std::unique_ptr<UvIoThread>, std::string> Start(
      UvLoop& main_loop, std::function<void(IoReport&)> receive);
  // An order waits here until PostOrders.
  template <typename What>
  void Order(UvRelay* to, What what) {
    orders_.Put(to, std::move(what));
  }
  void PostOrders() { orders_.Post(); }
  // Waits for the thread, which must have no socket left. This object must outlive the main loop's
  // turn.
  void Stop();
  int64_t cpu_us();
  UvThreadReader& reader() { return reader_; }

  // ---- for its relays

  template <typename What>
  void Report(UvRelayedStream* to, What what) {
    reports_.Put(to, std::move(what));
  }
  // A slow reader is not idle, so the main thread hears regularly how far a long write has come.
  void WatchProgress(UvRelay& relay);
  void StopWatching(UvRelay& relay) { watched_.erase(&relay); }

  uv_loop_t* loop() override { return &loop_; }
  std::span<char> read_buffer() override { return read_buffer_; }
  void WarnOfClient(const std::string& address, const std::string& reason) override;

 private:
  explicit UvIoThread(UvLoop& main_loop) : reader_(main_loop) {}

  void Run();
  void EndTurn();
  void Obey(IoOrder& order);
  void ReportProgress();

  uv_loop_t loop_{};
  uv_prepare_t prepare_{};
  uv_timer_t timer_{};
  UvMailbox<IoOrder> orders_;
  UvMailbox<IoReport> reports_;
  UvThreadReader reader_;
  std::set<UvRelay*> watched_;
  std::array<char, 128UL << 10> read_buffer_;
  std::thread thread_;
};

}  // namespace cartwheel::server
