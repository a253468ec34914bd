// A long row of bytes as items of a collection. The row is a *series* of *chunks* of one size, and
// a chunk that is missing is zeros. A string is one series, and so is each layer of a Bloom filter.
//
//   name    u32 number of the series, u24 index of the chunk; big-endian
//   value   0, the bytes; or, if most are zeros: 1, u16 number of bytes, and for each one that is
//           not zero its u16 offset and the byte
//
// Only zeros follow the bytes of a chunk. All functions accept any items.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "cluster/record/collection.h"
#include "cluster/record/elements_change.h"
#include "cluster/record/sparse_string.h"
#include "cluster/record/value.h"

namespace cartwheel::cluster {

// The series 0 has no chunks. Its names are for the items that describe the other series.
using SeriesNumber = uint32_t;

// Where the bytes of a series lie in its string or filter.
struct Series {
  SeriesNumber number = 0;
  uint64_t first = 0;
  uint64_t end = 0;
};

// The offsets that these functions take and tell are those in the string or filter.
class Chunks {
 public:
  // `items` must outlive this object.
  Chunks(Collection& items, Series series);

  // Returns the offset behind the last chunk. The collection has no later series.
  uint64_t End() const;
  // Fills `part` with the bytes from `offset` on, which must lie in the series.
  void Read(uint64_t offset, std::span<char> part) const;
  // Calls `each`, in ascending order, for the parts of the series from `first` to before `end`. All
  // other bytes there are 0.
  void ForEachPart(uint64_t first, uint64_t end, const EachPart& each) const;
  // Writes what lies in the series of the splices, which ascend. Returns whether anything does.
  bool Write(std::span<const storage::Splice> splices) const;

  // Appends the chunks of a series of `value` to a collection that is written anew. The last chunk
  // is there even if it is zeros.
  static void Append(const Value& value, Series series, ElementsChange& to);

 private:
  void ForEachChunk(uint64_t first, uint64_t end, const auto& each) const;

  Collection& items_;
  Series series_;
  uint64_t chunk_bytes_;
};

// Returns the value of a chunk of a filter that has the bits of both.
std::string UniteChunks(std::string_view one, std::string_view other);

}  // namespace cartwheel::cluster
