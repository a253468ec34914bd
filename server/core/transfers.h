// The import and the exports of this node, which work between the commands of its clients.
#pragma once

#include <algorithm>
#include <cstdint>

#include "server/core/exporter.h"
#include "server/core/importer.h"

namespace cartwheel::server {

struct Transfers {
  Importer importer;
  Exporter exporter;

  // Their own client has replies, or the source of the import has sent something.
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
