// Reads the bytes of a string in any of its forms: plain, in chunks (chunked_value.h),
// sparse (sparse_string.h), and with splices of an atomic block that are not stored yet.
#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "cluster/record/container.h"
#include "cluster/record/sparse_string.h"
#include "cluster/record/value.h"

namespace cartwheel::cluster {

uint64_t LengthOf(const Value& string);
uint64_t LengthOf(const Version& version);
// Fills `part` with the string's bytes from `offset` on, and with zeros behind its end.
void ReadPart(const Value& string, uint64_t offset, std::span<char> part);
// As ForEachSparsePart.
void ForEachPart(const Value& string, uint64_t first, uint64_t end, const EachPart& each);
std::string WholeBytesOf(const Value& string);

// The bytes of a string as a record has them.
struct StoredString {
  bool is_sparse = false;
  std::string bytes{};

  // Afterwards the string is sparse if that saves enough room.
  void Splice(const Splices& splices);
};

// Returns a kPut of the string and its expiry. It has its own bytes, with the unstored splices.
Change AsPut(const Value& string);

}  // namespace cartwheel::cluster
