// The error replies of Redis that more than one command gives, word for word: clients match on
// them.
#pragma once

#include <string_view>

namespace cartwheel::server {

inline constexpr std::string_view kSyntaxError = "ERR syntax error";
inline constexpr std::string_view kWrongType =
    "WRONGTYPE Operation against a key holding the wrong kind of value";
inline constexpr std::string_view kNotInteger = "ERR value is not an integer or out of range";
inline constexpr std::string_view kNotFloat = "ERR value is not a valid float";
inline constexpr std::string_view kNoSuchKey = "ERR no such key";
inline constexpr std::string_view kDbIndexOutOfRange = "ERR DB index is out of range";
inline constexpr std::string_view kStringTooLong =
    "ERR string exceeds maximum allowed size (proto-max-bulk-len)";
inline constexpr std::string_view kTooFewReplicas = "NOREPLICAS Not enough good replicas to write.";
// Clients know Redis's words, and then look for their server again.
inline constexpr std::string_view kOnlyReads =
    "READONLY You can't write against a read only replica. CONFIG SET dyn-read-only no ends that.";
inline constexpr std::string_view kNoAuth = "NOAUTH Authentication required.";
inline constexpr std::string_view kDamagedRecord =
    "ERR the stored record of this key is damaged: ";  // then Describe(ContainerFault), the key

}  // namespace cartwheel::server
