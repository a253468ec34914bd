// Which commands need the decider of their first key (docs/consistency.md).
#pragma once

#include <cstdint>

#include "server/table/command.h"

namespace cartwheel::server {

enum class Exactness : uint8_t {
  kNone,           // reads, increments, and writes with a context: any owner runs them
  kOneOwner,       // changes of collections: the decider's node runs them, but under no term
  kOfDecidedKeys,  // plain writes: decisions if the key's string is one, and there is a decider
  kAlways,         // conditional writes, pops, transactions and scripts
};

Exactness ExactnessOf(const Command& command, Args args);

}  // namespace cartwheel::server
