// The side states (transfer/side_states.h) as a backup has them, and the commands that bring them
// back. A *line* is a user, a tag rule or an option, or all functions.
#pragma once

#include <string>
#include <vector>

#include "cluster/ring/tag_rules.h"
#include "server/features/backup/backup_files.h"
#include "server/features/backup/backup_parts.h"

namespace cartwheel::server {

using CommandWords = std::vector<std::string>;

SideStateLines SideStatesOfNow(const BackupParts& parts);
// Returns the commands that give this cluster what `lines` have, and it lacks. Those for tag rules
// only plan them. The error says why the lines do not hold here.
OrError<std::vector<CommandWords>> CommandsToRestore(SideState state,
                                                     const std::vector<std::string>& lines,
                                                     const BackupParts& parts);
// Returns what such a command brings, for the operator. It shows no password.
std::string NameOfRestored(SideState state, const CommandWords& command);

}  // namespace cartwheel::server
