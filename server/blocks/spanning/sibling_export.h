// Lets the siblings of a key come with it when it gets another tag (docs/internals/retagging.md),
// or is restored.
//
// Dots belong to a partition, so each sibling is written anew. A hidden one keeps the time of its
// write, and so stays hidden and in its order.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cluster/replica/replica.h"

namespace cartwheel::server {

// `changes` build the string that the record shows.
void AddHiddenVersions(const cluster::Container& record, int64_t now_ms,
                       std::vector<cluster::Change>& changes);
// `copy` has the shown items of `items`, which is a small collection or a page.
void AddHiddenItems(const cluster::Container& items, int64_t now_ms, cluster::ElementsChange& copy);

// `changes` are encoded, and build the value that the key shows. Adds the hidden versions of its
// string, or of its items.
void AddSiblings(cluster::Replica& replica, const cluster::KeyRef& ref, int64_t now_ms,
                 std::string& changes);

}  // namespace cartwheel::server
