// Splits a command on many keys into one command for each key, and combines the replies of these
// parts into one reply.
#pragma once

#include <boost/container/small_vector.hpp>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "cluster/base/node_id.h"
#include "resp/reply_writer.h"
#include "server/client/reply.h"
#include "server/table/command.h"

namespace cartwheel::server {

// Returns one command for each key, in the order of the keys. Their arguments are views into
// `args`.
std::vector<std::vector<std::string_view>> SplitByKey(const Command& command, Args args);

// The keys with an equal place share a part.
struct PartPlace {
  cluster::NodeId node = cluster::kNoNode;
  size_t team = 0;

  bool operator==(const PartPlace&) const = default;
};
struct CommandPart {
  PartPlace place;
  boost::container::small_vector<std::string_view, 4> args;
};
struct SplitCommand {
  boost::container::small_vector<CommandPart, 4> parts;
  std::vector<size_t> part_of_key;
};
// Returns one command for each place, or for each key if the command's replies cannot be joined.
// Their arguments are views into `args`.
SplitCommand SplitByPlace(const Command& command, Args args,
                          const std::function<PartPlace(std::string_view key)>& place_of);

// Returns a pop from several keys, or an XREAD, as if it named only its key with the index `key`.
std::vector<std::string_view> WithOnlyKey(const Command& command, Args args, size_t key);

// Returns the reply to the whole command. If a part has failed, the reply is the error of the first
// failed part, since a partial answer must never look complete. But if some keys may have been
// written, the error is UNCERTAIN. Without `part_of_key`, each key has a reply of its own.
Reply GatherReplies(const Command& command, std::span<const Reply> replies, resp::Protocol protocol,
                    std::span<const size_t> part_of_key = {});

}  // namespace cartwheel::server
