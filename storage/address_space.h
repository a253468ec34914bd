// The address space of a process may be limited (`ulimit -v`). What is only reserved counts too.
#pragma once

#include <cstdint>
#include <sys/resource.h>

namespace cartwheel::storage {

// Returns the most that one reservation should take before anything needs it.
inline uint64_t MostReservedBytes() {
  constexpr uint64_t kShare = 32;
  rlimit limit{};
  const bool is_limited = getrlimit(RLIMIT_AS, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY;
  return is_limited ? limit.rlim_cur / kShare : UINT64_MAX;
}

}  // namespace cartwheel::storage
