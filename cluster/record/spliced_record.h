// The stored form of a long string that was spliced, or has got another expiry. The value comes
// first, so its bytes stay where they are when the context or the expiry takes more room:
//
//   u8      format 7 << 4 | the flags of the head
//   the value
//   u64     the digest of the value
//   the *head*: a record of format 2 (container_codec.h), whose one version has no bytes
//   u32     the size of the head XOR its checksum, since a patch knows its base by these bytes
//
// The digest is the XOR of a hash of each block of 32 bytes, so a splice hashes only its own.
// The head's checksum covers the store key.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "storage/splicing.h"

namespace cartwheel::cluster {

inline constexpr uint8_t kSplicedFormat = 7;

// Reads only the first byte, unverified.
inline bool PeekIsSpliced(std::string_view record) {
  return !record.empty() && static_cast<uint8_t>(record[0]) >> 4 == kSplicedFormat;
}

struct SplicedRecord {
  std::string_view value;
  uint64_t digest = 0;
  std::string_view head;

  // Returns views of `record`, which may be any bytes, or nullopt if these are ill-formed. It
  // verifies neither the digest nor the head.
  static std::optional<SplicedRecord> Split(std::string_view record);
  bool HasRightDigest() const;
};

// Overwrites `out` with the record of `value` after the splices.
void EncodeSpliced(std::string_view value, std::span<const storage::Splice> splices,
                   std::string_view head, std::string& out);
// Returns the splicing of the record `before` that gives its value the splices, and replaces its
// head. The result has views of the splices and of `scratch`, which is overwritten.
storage::Splicing SplicingOf(const SplicedRecord& before, std::span<const storage::Splice> splices,
                             std::string_view head, std::string& scratch);

}  // namespace cartwheel::cluster
