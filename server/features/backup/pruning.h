// Deletes the backups that are no longer needed.
#pragma once

#include <cstdint>

#include "server/features/backup/file_store.h"

namespace cartwheel::server {

// A moment is old if both its number and its time are at most these.
struct OldestKept {
  int64_t number = 0;
  int64_t time_ms = 0;
};

// Prunes `history`, and those that it continues, unless another cluster goes on with them. Keeps
// all that a restore to `oldest` or later needs. Before it deletes a full backup, it reads the
// whole one that takes its place. Returns the newest full backup of `history`, or 0.
OrError<int64_t> PruneBackups(FileStore& store, uint64_t history, OldestKept oldest);

}  // namespace cartwheel::server
