// What a node can do for its clients, in partitions (members/partition_health.h).
#pragma once

#include <cstddef>

namespace cartwheel::cluster {

struct ServiceHealth {
  size_t least_copies = 0;   // the fewest complete copies that a partition has
  size_t without_owner = 0;  // no owner that answers has a complete copy
  size_t unreadable = 0;
  size_t unwritable = 0;
  size_t undecidable = 0;    // locks, pops and scripts are refused
  size_t without_spare = 0;  // an owner is lost, and the loss of one more makes it undecidable

  // Undecidable keys do not count. Clients and probes would give up all other keys for them.
  bool can_serve() const { return unreadable == 0 && unwritable == 0; }
  bool operator==(const ServiceHealth&) const = default;
};

}  // namespace cartwheel::cluster
