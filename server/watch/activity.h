// What all nodes have done, as JSON for the console.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>

#include "server/text/now.h"

namespace cartwheel::server {

struct Parts;
class User;

bool MayRun(const User& user, std::initializer_list<std::string_view> words);

// Returns the samples that arrived after that Unix time.
std::string HistoryJson(const Parts& parts, int64_t after_ms);

// Returns commands, errors, hot keys, slow commands, events, and the options that differ. A list is
// null if the reader may not run the command that shows the same.
std::string ActivityJson(const Parts& parts, const User& reader, Now now);

}  // namespace cartwheel::server
