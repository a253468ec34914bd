// Which writes of a key other nodes may make without knowing of a command.
#pragma once

#include <cstdint>

namespace cartwheel::server {

enum class Concurrency : uint8_t {
  kNone,     // the command is in the home's log, and no other owner is known to take writes
  kMerging,  // it is in that log, but another region or side of a cut makes writes that merge
  kAny,      // it is not in that log, or each region decides by itself
};

}  // namespace cartwheel::server
