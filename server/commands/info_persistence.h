// INFO's section Persistence: how the engine keeps what it is given.
//
// Redis's fields stand where they mean the same: a flush of the log's changes to the data file is
// its background save and its rewriting of the append-only file in one.
#pragma once

#include "server/text/info_text.h"
#include "server/text/now.h"

namespace cartwheel::server {

struct Parts;

void AddPersistenceInfo(const Parts& parts, Now now, InfoText& text);

// The section Import; nothing before the first import.
void AddImportInfo(const Parts& parts, InfoText& text);

// The section Backup; nothing without the option `backup`, unless a restore runs.
void AddBackupInfo(const Parts& parts, Now now, InfoText& text);

}  // namespace cartwheel::server
