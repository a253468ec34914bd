// What the machine has.
#pragma once

#include <cstdint>

namespace cartwheel::server {

// Returns the bytes of its memory, or the limit of this process's control group if that is lower.
uint64_t MachineMemory();

}  // namespace cartwheel::server
