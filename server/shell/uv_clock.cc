#include "server/shell/uv_clock.h"

namespace cartwheel::server {

int64_t ReadClock(clockid_t clock) {
  timespec time{};
  clock_gettime(clock, &time);
  return time.tv_sec * 1'000'000 + time.tv_nsec / 1000;
}

Now ReadClocks() {
  return {.unix_us = ReadClock(CLOCK_REALTIME), .monotonic_us = ReadClock(CLOCK_BOOTTIME)};
}

}  // namespace cartwheel::server
