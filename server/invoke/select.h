// The argument of SELECT. A transaction that runs at another node has to understand it too.
#pragma once

#include <expected>
#include <string_view>

#include "cluster/record/value.h"
#include "server/config/config.h"
#include "server/text/args.h"

namespace cartwheel::server {

// Returns the database that the command selects, or its error.
std::expected<cluster::Database, std::string_view> ParseSelect(Args args, const Config& config);

}  // namespace cartwheel::server
