// A client as CLIENT INFO and CLIENT LIST show it, and what a client may call itself.
#pragma once

#include <string>
#include <string_view>

#include "server/client/session.h"
#include "server/text/now.h"

namespace cartwheel::server {

inline constexpr std::string_view kInvalidClientName =
    "ERR Client names cannot contain spaces, newlines or special characters.";

// Printable ASCII without blanks, so that a line of CLIENT LIST can be split at them. Empty is
// valid: no name.
bool IsClientName(std::string_view name);

// Returns the bytes that the client takes: `tot-mem` of CLIENT LIST.
size_t MemoryOf(const Session& session);
// Redis 7.4's fields in its order. No line end.
// `asks`: the description is for the session's own request, which counts as input.
std::string DescribeClient(const Session& session, Now now, bool asks = false);

}  // namespace cartwheel::server
