// Reads the bytes of a string in any of its forms: plain, sparse (sparse_string.h), and with
// splices of an atomic block that are not stored yet.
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

// Returns the kPut that has the effect of the kSplice `change` on `string`. The result is sparse if
// that saves enough room, and `string` is sparse or `may_become_sparse` is set.
Change AsPut(const Value& string, const Change& change, bool may_become_sparse);

}  // namespace cartwheel::cluster
