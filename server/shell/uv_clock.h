// The system's clocks, for the loop and its watchdog.
#pragma once

#include <cstdint>
#include <ctime>

namespace cartwheel::server {

// Returns microseconds.
int64_t ReadClock(clockid_t clock);

}  // namespace cartwheel::server
