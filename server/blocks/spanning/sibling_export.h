// Lets the siblings of a key move with it when it gets another tag (docs/retagging.md).
//
// Dots belong to a partition, so each sibling is written anew. A hidden one keeps the time of its
// write, and so stays hidden and in its order.
#pragma once

#include <cstdint>
#include <string>

#include "cluster/replica/replica.h"

namespace cartwheel::server {

// `changes` are encoded, and build the value that the key shows. Adds the hidden versions of its
// string, or of its items.
void AddSiblings(cluster::Replica& replica, const cluster::KeyRef& ref, int64_t now_ms,
                 std::string& changes);

}  // namespace cartwheel::server
