// Handles an MGET that names a key several times. In a cluster each mention of the key would fetch
// its own copy of the value, before the size of the reply can be checked. So the node asks for each
// key once, and repeats the values itself, within the limit of ops/repeats.h.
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

// Fills `once` with an MGET that names each key of `mget` only once. Returns, for each key of
// `mget`, the index of that key among the keys of `once`. If no key is repeated, both `once` and
// the result are empty.
std::vector<size_t> WithoutRepeatedKeys(Args mget, Args behind_keys,
                                        std::vector<std::string_view>& once);

// Turns the reply to the MGET that WithoutRepeatedKeys has made into the reply to the client's
// MGET. `places` is the result of WithoutRepeatedKeys. `reply` must not be an error.
Reply WithRepeatedValues(std::string_view reply, std::span<const size_t> places,
                         resp::Protocol protocol);

}  // namespace cartwheel::server
