// One run of a node's process, from its start to its end, as that node and its peers remember it.
#pragma once

#include <cstdint>
#include <string>

namespace cartwheel::cluster {

struct Run {
  uint64_t number = 0;  // counts the starts of the node on its data, from 1; 0 means no run
  // A random number. It tells two runs apart that have the same `number`, because they were started
  // on two copies of the same data.
  uint64_t nonce = 0;

  bool operator==(const Run&) const = default;
};

// What a node knows about a peer. The node sends this to that peer in each handshake.
struct Acquaintance {
  Run run{};               // the latest run of the peer in which it had a link to this node
  bool goes_on = false;    // this node has heard from the process of that run just now
  uint64_t linked_ms = 0;  // if `goes_on`: for how long that process has had a link to this node
  std::string at{};        // the address for clients of that process; empty if it has not sent one

  bool operator==(const Acquaintance&) const = default;
};

}  // namespace cartwheel::cluster
