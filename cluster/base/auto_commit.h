// Whether a node that joins a cluster gets its share of the partitions without CLUSTER COMMIT.
#pragma once

#include <cstdint>

namespace cartwheel::cluster {

enum class AutoCommit : uint8_t {
  kWhenEmpty,  // yes while no member holds keys; afterwards the share is only planned
  kYes,        // also when keys have to be moved
  kNo,         // only planned, unless owners are missing or the node replaces a member
};

}  // namespace cartwheel::cluster
