// How the replies of COMMAND are built from the command table.
#pragma once

#include <string_view>

#include "resp/reply_writer.h"
#include "server/table/command.h"

namespace cartwheel::server {

bool IsSubcommand(const Command& command);

size_t CountTopLevelCommands();

// One element of COMMAND INFO: ten fields, the last of them its subcommands in the same form.
// `for_all`: this node answers for its whole cluster.
void WriteCommandInfo(resp::ReplyWriter& reply, const Command& command, bool for_all);

// The value of one command in COMMAND DOCS.
void WriteCommandDocs(resp::ReplyWriter& reply, const Command& command);

}  // namespace cartwheel::server
