// maxmemory-clients: the limit on the memory that all clients take together.
#pragma once

#include "server/client/clients.h"
#include "server/config/config.h"
#include "server/stats/statistics.h"

namespace cartwheel::server {

// Closes the largest clients until the others fit into the limit, if there is one.
void EvictLargestClients(const Config& config, Clients& clients, Statistics& statistics);

}  // namespace cartwheel::server
