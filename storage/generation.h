// The changes of all keyspaces between two seals of the memory table, and the log position that
// holds the last of them.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include "storage/engine.h"
#include "storage/expiry_layer.h"
#include "storage/layer.h"
#include "storage/layer_cursor.h"
#include "storage/log_format.h"

namespace cartwheel::storage {

struct Generation {
  std::array<Layer, kKeyspaceCount> layers;
  ExpiryLayer expiries{layer(Keyspace::kData)};  // above the layer of Keyspace::kExpiry
  uint64_t bytes = 0;                            // of its entries
  uint64_t keys = 0;
  uint64_t changes = 0;       // writes, of one key as often as they happened
  uint64_t data_changes = 0;  // of these, in Keyspace::kData

  // Once sealed:
  uint64_t last_sequence = 0;
  LogPosition end = 0;
  uint32_t snapshots = 0;  // that read it
  bool flushed = false;
  // How far its entries have been given up, layer by layer (MemoryTable::Reclaim).
  size_t retired_layers = 0;
  size_t retired_entries = 0;

  Layer& layer(Keyspace keyspace) { return layers[static_cast<size_t>(keyspace)]; }
  const Layer& layer(Keyspace keyspace) const { return layers[static_cast<size_t>(keyspace)]; }
  bool empty() const { return changes == 0; }

  // Returns a cursor over the keyspace as this generation leaves it. `gaps` are as for LayerCursor.
  std::unique_ptr<Cursor> Over(Keyspace keyspace, std::unique_ptr<Cursor> below, Gaps* gaps) const {
    auto cursor = std::make_unique<LayerCursor>(layer(keyspace), std::move(below), gaps);
    if (keyspace == Keyspace::kExpiry) return expiries.Over(std::move(cursor));
    return cursor;
  }
};

}  // namespace cartwheel::storage
