// Finds the command that a client or a script means: under the names of rename-command, and among
// the few commands of sentinel-port.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "server/config/renamed_commands.h"
#include "server/table/command.h"

namespace cartwheel::server {

// Returns what is wrong with the first line that cannot be followed, or "".
std::string WhyNotRename(const RenamedCommands& renamed);

// Returns the request with the table's name of its command, which it keeps in `words`. Returns no
// words if the name means nothing: it was taken away, or that of the command's counterpart was.
Args InWordsOfTable(const RenamedCommands& renamed, Args args,
                    std::vector<std::string_view>& words);

}  // namespace cartwheel::server
