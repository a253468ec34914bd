#include "server/shell/uv_machine.h"

#include <algorithm>

#include <uv.h>

namespace cartwheel::server {

uint64_t MachineMemory() {
  const uint64_t limit = uv_get_constrained_memory();
  return limit == 0 ? uv_get_total_memory() : std::min(limit, uv_get_total_memory());
}

}  // namespace cartwheel::server
