// The checksum of records and of the log.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

namespace cartwheel::storage {

// XXH3-64, with the widest vector instructions that the processor has.
uint64_t ChecksumOf(std::string_view bytes, uint64_t seed);
// Returns ChecksumOf the pieces, one behind the other.
uint64_t ChecksumOfPieces(std::span<const std::string_view> pieces, uint64_t seed);
// `secret` has at least 136 random bytes.
uint64_t ChecksumWithSecret(std::string_view bytes, std::span<const uint8_t> secret);

}  // namespace cartwheel::storage
