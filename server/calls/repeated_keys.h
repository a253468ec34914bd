// MGET in a cluster, where each mention of a key would fetch a copy of its value before the size of
// the reply is known. So the node asks for each key once, and repeats the values itself, within the
// limit of ops/repeats.h.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "resp/reply_writer.h"
#include "server/client/reply.h"
#include "server/text/args.h"

namespace cartwheel::server {

// Fills `once` with the same command that names each key once, and returns the place there of each
// key of `mget`. Both are empty if no key is repeated.
std::vector<size_t> WithoutRepeatedKeys(Args mget, std::vector<std::string_view>& once);

// Turns the reply to the command `once` into the reply to the client's MGET. `reply` must not be an
// error.
Reply WithRepeatedValues(std::string_view reply, std::span<const size_t> places,
                         resp::Protocol protocol);

}  // namespace cartwheel::server
