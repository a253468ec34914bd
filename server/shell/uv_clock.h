// The system's clocks, for the loop and its watchdog.
#pragma once

#include <cstdint>
#include <ctime>

#include "server/text/now.h"

namespace cartwheel::server {

// Returns microseconds.
int64_t ReadClock(clockid_t clock);
Now ReadClocks();

}  // namespace cartwheel::server
