// The log's line for a command that changes the members, or deletes whole databases.
#pragma once

#include "server/table/handlers.h"

namespace cartwheel::server {

// Names the command, its client and its user. The command has no secret among its arguments.
void LogOperatorsCommand(const CommandContext& context);

}  // namespace cartwheel::server
