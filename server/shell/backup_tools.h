// --check-backup and --export-backup. Both print their result, and return the exit status.
#pragma once

#include <cstdint>

#include "server/config/config.h"
#include "server/text/now.h"

namespace cartwheel::server {

// Returns 0 if all files are sound, 1 after damage, and 2 if nothing was checked.
int CheckBackup(const CommandLine& line, Now (*read_clocks)());
int ExportBackup(const CommandLine& line, Now (*read_clocks)());

}  // namespace cartwheel::server
