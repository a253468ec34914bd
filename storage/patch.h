// A value as ranges of an earlier value and new bytes: the short form of a small change.
//
//   varint length of the earlier value, its last four bytes
//   pieces: varint number of new bytes, these; varint number of earlier bytes, varint their offset
//
// Length and last bytes tell the earlier value from others only if values end with a checksum.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>

namespace cartwheel::storage {

// Bytes that an earlier value and a later one have in common.
struct Unchanged {
  size_t from = 0;  // where they begin in the earlier value
  size_t to = 0;    // and in the later one
  size_t bytes = 0;
};

// Overwrites `patch`. Returns false if it would take more than half as much as `after`.
bool MakePatch(std::string_view before, std::string_view after, std::string& patch);
// The same without a search, for a caller that knows what is unchanged. Also returns false if the
// ranges do not ascend, or are not equal in both values.
bool MakePatch(std::string_view before, std::string_view after,
               std::span<const Unchanged> unchanged, std::string& patch);

// Overwrites `after`. Returns false if the patch is ill-formed, or was made of another value. The
// result is never longer than `before` and `patch` together.
bool ApplyPatch(std::string_view before, std::string_view patch, std::string& after);

}  // namespace cartwheel::storage
