// This node's import and exports, which run in slices between the commands of clients.
#pragma once

#include <algorithm>
#include <cstdint>

#include "server/core/exporter.h"
#include "server/core/importer.h"

namespace cartwheel::server {

struct Transfers {
  Importer importer;
  Exporter exporter;

  // Call when an internal client of theirs has replies, or the import's source has sent something.
  void Wake() {
    importer.Wake();
    exporter.Wake();
  }
  void Tick(Now now) {
    if (now.monotonic_us >= importer.due_us()) importer.Work(now);
    if (now.monotonic_us >= exporter.due_us()) exporter.Work(now);
  }
  int64_t NextDeadline() const { return std::min(importer.due_us(), exporter.due_us()); }
};

}  // namespace cartwheel::server
