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

// The reply to the whole: the first error if there is one, as a part of an answer must never look
// like the whole; UNCERTAIN, with that error, where other keys were written.
Reply GatherReplies(const Command& command, std::span<const Reply> replies,
                    resp::Protocol protocol);

}  // namespace cartwheel::server
