// The bytes that a command or an atomic block writes into a string, such as the one byte of a
// SETBIT. The string's other bytes stay. It grows if a splice ends behind it, and zeros fill the
// gap.
#pragma once

#include <cstddef>
#include <cstdint>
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

  bool empty() const { return bytes_.empty(); }
  // The offset behind the last byte that is written, or 0.
  uint64_t end() const { return empty() ? 0 : chunks_.back().back().end(); }
  uint64_t bytes() const { return bytes_.size(); }
  // Returns the splices as storage::Splicing wants them. Their bytes are views, which are valid
  // until this object is changed or moved.
  std::vector<storage::Splice> List() const;

 private:
  struct Part {
    uint64_t offset;  // in the string
    size_t at;        // in `bytes_`
    size_t size;

    uint64_t end() const { return offset + size; }
  };
  using Chunk = std::vector<Part>;

  size_t WriteOnePart(uint64_t offset, std::string_view bytes);
  storage::Splice SpliceOf(const Part& part) const;

  // The parts ascend through all chunks. None is empty, and none overlaps another. A command has
  // few parts, but a script may have millions. So a new part moves only those of its chunk.
  std::vector<Chunk> chunks_;
  std::string bytes_;
};

}  // namespace cartwheel::cluster
