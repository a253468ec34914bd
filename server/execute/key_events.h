// Makes the notices of an operation from the events that it has told, and those that follow from
// its changes alone: "new", "overwritten", "type_changed", and "del" of a key that goes.
#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "cluster/record/value.h"
#include "server/ops/key_event.h"

namespace cartwheel::server {

struct ToldOperation {
  std::span<const cluster::KeyRef> keys;
  std::span<const std::optional<cluster::Type>> before;  // nullopt for a key that was absent
  std::span<const cluster::Change> changes;
  std::span<const OpEvent> events;
};
// Appends those of the `wanted` classes.
void AppendNotices(const ToldOperation& told, uint32_t wanted, Notices& notices);

}  // namespace cartwheel::server
