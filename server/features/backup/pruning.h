// Deletes the backups that are no longer needed.
#pragma once

#include <cstdint>

#include "server/features/backup/file_store.h"

namespace cartwheel::server {

// Keeps all that a restore to `keep_from_ms` or later needs. Before it deletes a full backup, it
// reads the whole one that takes its place. Returns the time of the newest full backup, or 0.
OrError<int64_t> PruneBackups(FileStore& store, int64_t keep_from_ms);

}  // namespace cartwheel::server
