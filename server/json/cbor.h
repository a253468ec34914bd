// Reads the CBOR (RFC 8949) in which Redis 8.8 stores a JSON document, with the typed arrays of RFC
// 8746.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace cartwheel::server {

// Accepts any bytes. Returns nullopt if they are ill-formed, too deep, or give more than
// `most_bytes`. The text still has to be parsed.
std::optional<std::string> JsonOfCbor(std::string_view cbor, size_t most_bytes);

}  // namespace cartwheel::server
