// The side states (transfer/side_states.h) as a backup has them, and what brings them back. A
// *line* is a user, a tag rule, an index, an alias or an option, or all functions.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "server/acl/user.h"
#include "server/features/backup/backup_files.h"
#include "server/features/backup/backup_parts.h"

namespace cartwheel::server {

// What brings one line back: a command, or a user that takes the place of one with its name.
struct Restoration {
  std::string name;  // for the operator
  std::vector<std::string> command{};
  std::optional<User> user{};
};

SideStateLines SideStatesOfNow(const BackupParts& parts);
// Returns what gives this cluster the `lines` that it lacks. The commands for tag rules only plan
// them. The error says why the lines do not hold here.
OrError<std::vector<Restoration>> RestorationsOf(SideState state,
                                                 const std::vector<std::string>& lines,
                                                 const BackupParts& parts);

}  // namespace cartwheel::server
