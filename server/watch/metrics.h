// This node's figures in Prometheus's text format 0.0.4. Units are seconds and bytes, and the names
// of counters end in _total.
#pragma once

#include <string>

#include "server/text/now.h"
#include "server/watch/long_work.h"

namespace cartwheel::server {

std::string MetricsText(const Parts& parts, const LongWork& work, Now now);

}  // namespace cartwheel::server
