// What must be computed from all pages of a large collection before a command can run on it.
#pragma once

#include <cstdint>

namespace cartwheel::cluster {

enum class Needs : uint8_t {
  kNothing,
  kOrder,    // the order index of a sorted set, for ranks and ranges
  kDigest,   // a hash over all items, for WATCH and DYN.VERSION
  kPending,  // the index of a stream's pending entries, if these are many
};

}  // namespace cartwheel::cluster
