// A change of some bytes of a long value, which leaves all other bytes where they are.
//
//   varint kept; for each splice: varint offset, varint length, bytes
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace cartwheel::storage {

// Bytes that overwrite a value from `offset` on. Zeros fill a gap between its end and `offset`.
struct Splice {
  size_t offset = 0;
  std::string_view bytes;

  size_t end() const { return offset + bytes.size(); }
  // Returns the end of the copy. Most splices have one byte, which is not worth a call of memcpy.
  char* CopyBytesTo(char* to) const {
    bytes.size() == 1 ? void(*to = bytes[0]) : void(bytes.copy(to, bytes.size()));
    return to + bytes.size();
  }
  bool operator==(const Splice&) const = default;
};

struct Splicing {
  size_t kept = 0;              // the value is first cut to this size, which it must have
  std::vector<Splice> splices;  // they ascend, do not overlap, and are not empty

  size_t SizeAfter() const;
  // `value` must have room for SizeAfter() bytes.
  void WriteTo(char* value) const;
  void ApplyTo(std::string& value) const;

  void EncodeTo(std::string& out) const;
  // Encodes the splicing that turns the result into `value` again.
  void EncodeInverseTo(std::string_view value, std::string& out) const;
  // Returns nullopt if the bytes are ill-formed. The result has views of `bytes`.
  static std::optional<Splicing> Decode(std::string_view bytes);

  bool operator==(const Splicing&) const = default;
};

// In the log, a splicing follows the size and the last bytes of the value that it belongs to. These
// tell that value from others only if values end with a checksum.
void AppendLoggedSplicing(std::string_view before, const Splicing& splicing, std::string& out);
// Returns nullopt if the bytes are ill-formed, or were made of another value than `before`.
std::optional<Splicing> DecodeLoggedSplicing(std::string_view before, std::string_view bytes);

}  // namespace cartwheel::storage
