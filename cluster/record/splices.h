// The bytes that a command or an atomic block writes into a string, such as the one byte of a
// SETBIT. The string's other bytes stay. It grows if a splice ends behind it, and zeros fill the
// gap.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "storage/splicing.h"

namespace cartwheel::cluster {

class Splices {
 public:
  // Copies the bytes. They replace what was written to the same offsets before.
  void Write(uint64_t offset, std::string_view bytes);
  void Join(const Splices& later);

  // `part` holds the string's bytes from `offset` on. This writes the splices over it.
  void WriteOver(uint64_t offset, std::span<char> part) const;
  void ApplyTo(std::string& string) const;

  bool empty() const { return by_offset_.empty(); }
  // The offset behind the last byte that is written, or 0.
  uint64_t end() const;
  uint64_t bytes() const;
  // Returns views of the splices, as storage::Splicing wants them.
  std::vector<storage::Splice> List() const;

 private:
  std::map<uint64_t, std::string> by_offset_;  // none is empty, and none overlaps another
};

}  // namespace cartwheel::cluster
