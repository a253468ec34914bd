// Splits a command on many keys into one command for each key, and combines the replies of these
// parts into one reply.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "resp/reply_writer.h"
#include "server/client/reply.h"
#include "server/table/command.h"

namespace cartwheel::server {

// Returns one command for each key, in the order of the keys. Their arguments are views into
// `args`.
std::vector<std::vector<std::string_view>> SplitByKey(const Command& command, Args args);

// Returns a pop from several keys, or an XREAD, as if it named only its key with the index `key`.
std::vector<std::string_view> WithOnlyKey(const Command& command, Args args, size_t key);

// Returns the reply to the whole command. If a part has failed, the reply is the error of the first
// failed part, since a partial answer must never look complete. But if some keys may have been
// written, the error is UNCERTAIN. Without `part_of_key`, each key has a reply of its own.
Reply GatherReplies(const Command& command, std::span<const Reply> replies, resp::Protocol protocol,
                    std::span<const size_t> part_of_key = {});

}  // namespace cartwheel::server
