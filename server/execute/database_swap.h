// SWAPDB. A key's database is part of its stored name, so the values change places one by one. They
// do so in the view of an atomic block, which holds them all until they are written.
#pragma once

#include <cstdint>
#include <expected>
#include <string>

#include "cluster/base/time.h"
#include "cluster/replica/replica.h"
#include "server/execute/executor.h"
#include "server/execute/key_view.h"

namespace cartwheel::server {

struct DatabasePair {
  cluster::Database first = 0;
  cluster::Database second = 0;
};

// Of both databases together.
inline constexpr uint64_t kMostSwappedKeys = 100'000;
inline constexpr uint64_t kMostSwappedBytes = 64 << 20;

// Parses the two numbers, or returns Redis's error text.
std::expected<DatabasePair, std::string> ParseDatabasePair(Args numbers, int databases);

// Returns the error text if it cannot swap all keys. It has then changed none.
std::expected<void, std::string> SwapDatabases(DatabasePair pair, cluster::Replica& replica,
                                               Executor& executor, KeyView& view,
                                               cluster::Time now);

}  // namespace cartwheel::server
