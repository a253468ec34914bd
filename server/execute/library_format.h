// A library of functions as it is stored with the data, and as it is told to other nodes.
//
//   "library:" name    u8 format, u64 time, u64 node, u8 deleted, bytes code
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "cluster/wire/client_news.h"
#include "server/text/replicated_register.h"

namespace cartwheel::server {

inline constexpr std::string_view kLibraryPrefix = "library:";

std::string EncodeLibrary(const LatestValue& library);
// Returns nullopt, and logs a warning, if the bytes are damaged or of a later release.
std::optional<LatestValue> DecodeLibrary(const std::string& name, std::string_view bytes);

// The message borrows from the library.
cluster::TellLibrary MessageOfLibrary(const LatestValue& library);
LatestValue LibraryIn(const cluster::TellLibrary& message);

}  // namespace cartwheel::server
