// The items of a key in this node's replica, whether its record holds them or pages do.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "cluster/record/changing_collection.h"
#include "cluster/replica/local_store.h"
#include "server/config/config.h"
#include "server/table/command.h"

namespace cartwheel::server {

void ConfigurePages(const Config& config, cluster::LocalStore& store);

// Both are of the key that the store has just read, which showed this type.
uint64_t CountItems(cluster::LocalStore& store, cluster::Type type);
// The key is not being swept. Valid until the next call of the store.
std::unique_ptr<cluster::ChangingCollection> OpenItems(cluster::LocalStore& store,
                                                       cluster::Type type);

// Returns what WATCH compares, or nullopt if a record is damaged.
std::optional<std::string> StateOfKey(cluster::LocalStore& store, const cluster::KeyRef& ref,
                                      int64_t now_ms);

}  // namespace cartwheel::server
