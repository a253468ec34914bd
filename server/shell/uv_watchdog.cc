#include "server/shell/uv_watchdog.h"

#include <chrono>
#include <ctime>
#include <netinet/in.h>
#include <pthread.h>
#include <string>
#include <utility>

#include "server/shell/turn_watch.h"
#include "server/shell/uv_clock.h"
#include "storage/check.h"

namespace cartwheel::server {

UvWatchdog::UvWatchdog(int file) : file_(file) {
  storage::Check(pthread_getcpuclockid(pthread_self(), &cpu_clock_) == 0,
                 "a thread has a CPU clock");
  thread_ = std::thread([this] { Run(); });
}

UvWatchdog::~UvWatchdog() {
  {
    const std::scoped_lock lock(mutex_);
    stops_ = true;
  }
  wake_.notify_one();
  thread_.join();
}

void UvWatchdog::SetAudience(Audience audience) {
  const std::scoped_lock lock(mutex_);
  audience_ = std::move(audience);
}

void UvWatchdog::Run() {
  constexpr std::chrono::microseconds kInTurn(cluster::kNoticeEveryUs);
  constexpr std::chrono::microseconds kIdle(cluster::kLongWorkUs);  // no turn is long any sooner
  TurnWatch watch;
  int64_t began_us = 0;
  std::unique_lock lock(mutex_);
  while (!wake_.wait_for(lock, began_us == 0 ? kIdle : kInTurn, [this] { return stops_; })) {
    began_us = turn_began_us_.load(std::memory_order_relaxed);
    if (began_us == 0) continue;
    const int64_t now_us = ReadClock(CLOCK_BOOTTIME);
    if (watch.IsAtLongWork(began_us, now_us, ReadClock(cpu_clock_)))
      Tell(now_us, now_us - began_us);
  }
}

// A datagram that the system does not take at once is dropped: the next one follows soon.
void UvWatchdog::Tell(int64_t now_us, int64_t worked_us) {
  audience_.notice.at_us = now_us;
  audience_.notice.worked_us = worked_us;
  const std::string bytes = cluster::EncodeWorkNotice(audience_.notice, audience_.key);
  for (const sockaddr_storage& to : audience_.addresses) {
    const socklen_t length = to.ss_family == AF_INET6 ? sizeof(sockaddr_in6) : sizeof(sockaddr_in);
    sendto(file_, bytes.data(), bytes.size(), MSG_DONTWAIT, reinterpret_cast<const sockaddr*>(&to),
           length);
  }
}

}  // namespace cartwheel::server
