// The items of a key in this node's replica, whether its record holds them or pages do.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "cluster/record/changing_collection.h"
#include "cluster/replica/replica.h"
#include "server/config/config.h"
#include "server/table/command.h"

namespace cartwheel::server {

void ConfigurePages(const Config& config, cluster::Replica& store);

// Both are about a key that was loaded and showed this type.
uint64_t CountItems(cluster::Replica& store, const cluster::Loaded& loaded, cluster::Type type);
// The key is not being swept. The result is valid as long as `loaded`.
std::unique_ptr<cluster::ChangingCollection> OpenItems(cluster::Replica& store,
                                                       const cluster::Loaded& loaded,
                                                       cluster::Type type);

// Returns the items of a key for Supply, or nullptr if it is absent, damaged or a string.
std::unique_ptr<cluster::ChangingCollection> LoadItems(cluster::Replica& store,
                                                       const cluster::KeyRef& ref, int64_t now_ms,
                                                       cluster::Loaded& loaded);

// A root does not name its items. Returns a context that does: all that this replica has received.
cluster::Context ContextOfItems(cluster::Replica& store, const cluster::LargeCollection& large);

// Returns what WATCH compares, or nullopt if a record is damaged.
std::optional<std::string> StateOfKey(cluster::Replica& store, const cluster::KeyRef& ref,
                                      int64_t now_ms);

}  // namespace cartwheel::server
