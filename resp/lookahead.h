// What the next requests of a pipeline will ask for, without parsing them: the argument that is
// nearly always the first key, behind the command's name or what a script has before its keys.
//
// A hint, for whoever wants to have the keys' memory in the processor's cache by the time the
// requests run. It decides nothing: what is not a plain, complete array of bulk strings ends it.
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

namespace cartwheel::resp {

// Replaces `keys` with views into `input`, which starts at a request's first byte, and returns how
// many bytes were looked at: those of `requests` requests, or less.
size_t LookAhead(std::string_view input, size_t requests, std::vector<std::string_view>& keys);

// Returns the argument behind one that LookAhead has looked at, or nothing if that is the last one
// of its request.
std::string_view ArgumentBehind(std::string_view input, std::string_view argument);

}  // namespace cartwheel::resp
