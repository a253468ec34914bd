// Which commands need the decider of their first key (docs/consistency.md).
#pragma once

#include <cstdint>

#include "server/ops/operation.h"
#include "server/table/command.h"

namespace cartwheel::server {

enum class Exactness : uint8_t {
  kNone,           // reads, increments, and writes with a context: any owner runs them
  kOneOwner,       // changes of collections: the decider's node runs them, but under no term
  kOfDecidedKeys,  // plain writes: decisions if the key's string is one, and there is a decider
  kAlways,         // conditional writes, pops, transactions and scripts
};

Exactness ExactnessOf(const Command& command, Args args);

// Whether the update's changes merge with writes that it has not read: it adds, counts, or removes
// what it sees. Any other update writes again what it has read, and can make an old value new.
bool MergesWithUnread(const Operation& operation);

}  // namespace cartwheel::server
