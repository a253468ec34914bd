// The checksum at the end of a stored record: the low half of XXH3-64 over all bytes before it. The
// seed is the XXH3-64 of the store key, so a record under a wrong key fails the check too.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "cluster/base/encoding.h"

namespace cartwheel::cluster {

inline constexpr size_t kChecksumBytes = 4;

uint32_t RecordChecksum(std::string_view store_key, std::string_view covered);

// Returns the bytes of a record before its checksum.
inline std::string_view CoveredBy(std::string_view record) {
  return {record.data(), std::max(record.size(), kChecksumBytes) - kChecksumBytes};
}
// Returns the checksum with which a sound record ends.
inline uint32_t ChecksumIn(std::string_view record) {
  return static_cast<uint32_t>(
      LoadLittle<kChecksumBytes>(record.data() + record.size() - kChecksumBytes));
}
// Writes the checksum of the bytes from `begin` to `end` at `end`. Returns the record's whole size.
size_t AppendChecksum(std::string_view store_key, char* begin, char* end);

}  // namespace cartwheel::cluster
