// Operations on many keys, taken apart by key and put together again.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "resp/reply_writer.h"
#include "server/client/reply.h"
#include "server/table/command.h"

namespace cartwheel::server {

// The commands, one a key, in order; arguments are views into `args`.
std::vector<std::vector<std::string_view>> SplitByKey(const Command& command, Args args);

// Returns the reply to the whole command. If a part has failed, that is the first error, since a
// partial answer must never look complete. If keys may have been written, the error is UNCERTAIN.
Reply GatherReplies(const Command& command, std::span<const Reply> replies,
                    resp::Protocol protocol);

}  // namespace cartwheel::server
