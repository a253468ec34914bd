// This node's imports and exports, which run in slices between the commands of clients.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "server/features/transfer/export_cutover.h"
#include "server/features/transfer/exporter.h"
#include "server/features/transfer/importer.h"
#include "server/features/transfer/inspector.h"
#include "server/features/transfer/own_links.h"
#include "server/features/transfer/redis_replicas.h"
#include "server/invoke/turn_part.h"
#include "server/table/parts.h"

namespace cartwheel::server {

struct Transfers final : TurnPart {
  // All that the arguments refer to must outlive this object.
  Transfers(Server& server, const CoreParts& core, PostOffice& post, Jobs& jobs,
            const KeyNews& news);

  Dialer dialer;
  OwnLinks own_links;
  Importer importer;
  Inspector inspector;
  Exporter exporter;
  RedisReplicas replicas;
  RegionDrain drain;
  std::optional<ExportCutover> export_cutover{};

  // Call when an internal client of theirs has replies, or a source has sent something.
  void Wake();
  void Tick(Now now) override;
  int64_t NextDeadline() const override;
  void EndTurn(bool has_own_replies, Now now) override;

 private:
  const PostOffice& post_;
  uint64_t letters_seen_ = 0;
};

}  // namespace cartwheel::server
