// How many cores the process may use, and how many threads should serve sockets on them.
#pragma once

#include <algorithm>
#include <optional>
#include <string_view>

namespace cartwheel::server {

// The cores that the scheduler allows, or fewer if a control group limits the CPU time, as in a
// container. At least 1.
int UsableCores();

// Returns the whole cores in a control group's "QUOTA PERIOD", or nullopt if that is no limit.
std::optional<int> CoresOfQuota(std::string_view quota_and_period);

// The default of `io-threads`. One core is left to flushes and to the system. A single I/O thread
// would be nearly as busy as the main thread was, and the main thread cannot feed more than seven.
constexpr int IoThreadsFor(int cores) {
  return cores < 4 ? 1 : std::min(cores - 1, 8);
}

// Returns the number of threads that this value of `io-threads` means for each of `nodes` here.
inline int IoThreadsOf(int option, int nodes) {
  return option != 0 ? option : IoThreadsFor(UsableCores() / nodes);
}

}  // namespace cartwheel::server
