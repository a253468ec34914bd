// One run of a node's process, from its start to its end, as that node and its peers remember it.
#pragma once

#include <cstdint>
#include <string>

namespace cartwheel::cluster {

struct Run {
  uint64_t number = 0;  // counts the runs on the node's data, from 1; 0: no run
  uint64_t nonce = 0;   // random: tells apart runs with one number, on two copies of the data

  bool operator==(const Run&) const = default;
};

// What a node knows about a peer. The node sends this to that peer in each handshake.
struct Acquaintance {
  Run run{};               // the peer's latest run in which both were linked
  bool goes_on = false;    // the process of that run has been heard just now
  uint64_t linked_ms = 0;  // and has been linked for so long
  std::string at{};        // where clients reach that process; empty: it has not told

  bool operator==(const Acquaintance&) const = default;
};

}  // namespace cartwheel::cluster
