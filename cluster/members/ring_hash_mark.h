// The entry by which a store remembers that its keys are placed on the ring by MD5. A store without
// that entry uses CRC16.
#pragma once

#include <string_view>

#include "cluster/base/ring_hash.h"
#include "storage/engine.h"

namespace cartwheel::cluster {

inline constexpr std::string_view kMd5MarkKey = "ring-hash md5";  // in the keyspace kMeta

// Marks the store as one that uses `hash`, and commits the mark if it has changed. Fails if the
// store has used the other hash so far, and already holds keys or a topology.
storage::Result<void> ClaimRingHash(storage::Engine& engine, RingHash hash);

}  // namespace cartwheel::cluster
