// All that a replica holds of a key as one container, for checks that do not care about pages.
#pragma once

#include <optional>
#include <string_view>

#include "cluster/replica/replica.h"

namespace cartwheel::sim {

// Returns nullopt if a record is damaged. What is cleared is left out, swept or not. The context is
// that of all pages together, so the container must not be merged into a store.
std::optional<cluster::Container> FlatRecord(cluster::Replica& store, std::string_view key);

}  // namespace cartwheel::sim
