// A thread that tells the other members that this node is at work, while one turn of the loop is so
// long that the loop cannot answer them (cluster/members/work_notice.h). It touches nothing of the
// server. A process that is stopped or has ended says nothing, since this thread stops with it.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <sys/socket.h>
#include <sys/types.h>
#include <thread>
#include <vector>

#include "cluster/base/mac.h"
#include "cluster/members/work_notice.h"

namespace cartwheel::server {

class UvWatchdog {
 public:
  struct Audience {
    cluster::WorkNotice notice;  // without its times
    cluster::Mac key{};
    std::vector<sockaddr_storage> addresses{};
  };

  // Watches the calling thread. `file` is a socket for datagrams, and must outlive this object.
  explicit UvWatchdog(int file);
  ~UvWatchdog();
  UvWatchdog(const UvWatchdog&) = delete;
  UvWatchdog& operator=(const UvWatchdog&) = delete;

  void SetAudience(Audience audience);
  // Does nothing within a turn.
  void BeginTurn(int64_t monotonic_us) {
    if (turn_began_us_.load(std::memory_order_relaxed) == 0)
      turn_began_us_.store(monotonic_us, std::memory_order_relaxed);
  }
  // Returns when the turn began, or 0 if none has.
  int64_t EndTurn() { return turn_began_us_.exchange(0, std::memory_order_relaxed); }

 private:
  void Run();
  void Tell(int64_t now_us, int64_t worked_us);

  const int file_;
  clockid_t cpu_clock_{};
  std::atomic<int64_t> turn_began_us_ = 0;
  std::mutex mutex_;  // guards the next two
  Audience audience_;
  bool stops_ = false;
  std::condition_variable wake_;
  std::thread thread_;
};

}  // namespace cartwheel::server
