// Whether the data of a node are a cache of the size of maxmemory, on disk as well
// (Config::max_storage). A file in their directory says so. Data without it that are larger were no
// cache so far, and are not cut down to one.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "server/config/config.h"

namespace cartwheel::server {

// Decides it when the server starts or its options change, and keeps what was decided. Returns what
// to tell the operator of data that are spared, or nullopt.
std::optional<std::string> DecideWhetherCache(Config& config, uint64_t bytes_in_use);

}  // namespace cartwheel::server
