// What a command needs of a large collection besides its pages.
#pragma once

#include <cstdint>

namespace cartwheel::cluster {

enum class Needs : uint8_t {
  kNothing,
  kOrder,   // the order index of a sorted set, for ranks and ranges
  kDigest,  // of all items
};

}  // namespace cartwheel::cluster
