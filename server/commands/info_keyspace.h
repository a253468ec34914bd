// The section "Keyspace" of INFO.
#pragma once

#include <span>

#include "cluster/replica/replica.h"
#include "server/client/reply.h"
#include "server/text/info_text.h"

namespace cartwheel::server {

// `sizes` is empty, or has the cluster's reply to DBSIZE for each database. A database then has its
// line even if all its keys are at other nodes.
void AddKeyspaceInfo(const cluster::Replica& replica, size_t databases,
                     std::span<const Reply> sizes, InfoText& text);

}  // namespace cartwheel::server
