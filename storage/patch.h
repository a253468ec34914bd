// A value as ranges of an earlier value and new bytes: the short form of a small change.
//
//   varint length of the earlier value, its last four bytes
//   pieces: varint number of new bytes, these; varint number of earlier bytes, varint their offset
//
// Length and last bytes tell the earlier value from others only if values end with a checksum.
#pragma once

#include <string>
#include <string_view>

namespace cartwheel::storage {

// Overwrites `patch`. Returns false if it would take more than half as much as `after`.
bool MakePatch(std::string_view before, std::string_view after, std::string& patch);

// Overwrites `after`. Returns false if the patch is ill-formed, or was made of another value. The
// result is never longer than `before` and `patch` together.
bool ApplyPatch(std::string_view before, std::string_view patch, std::string& after);

}  // namespace cartwheel::storage
