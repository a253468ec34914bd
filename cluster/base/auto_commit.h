// Whether a node that joins a cluster gets its share of the partitions without CLUSTER COMMIT.
#pragma once

#include <cstdint>

namespace cartwheel::cluster {

enum class AutoCommit : uint8_t {
  // The node gets its share at once if no member holds keys. Otherwise the share is only planned.
  kWhenEmpty,
  kYes,  // the node gets its share at once, even if keys have to be moved
  // The node's share is only planned, unless the cluster has too few owners or the node replaces a
  // member.
  kNo,
};

}  // namespace cartwheel::cluster
