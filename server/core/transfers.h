// This node's imports and exports, which run in slices between the commands of clients.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "server/core/export_cutover.h"
#include "server/core/exporter.h"
#include "server/core/importer.h"
#include "server/core/inspector.h"
#include "server/core/own_links.h"
#include "server/core/redis_replicas.h"

namespace cartwheel::server {

struct Transfers {
  Dialer dialer;
  OwnLinks own_links;
  Importer importer;
  Inspector inspector;
  Exporter exporter;
  RedisReplicas replicas;
  std::optional<ExportCutover> export_cutover{};

  // Call when an internal client of theirs has replies, or a source has sent something.
  void Wake();
  void Tick(Now now);
  int64_t NextDeadline() const;
};

}  // namespace cartwheel::server
