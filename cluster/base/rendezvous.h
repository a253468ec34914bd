// Rendezvous hashing (Thaler and Ravishankar, "Using Name-Based Mappings to Increase Hit Rates",
// 1998). A hash gives each node a score for a partition, and the node with the highest score is
// chosen. So adding or removing one node does not change the order of the other nodes.
#pragma once

#include <cstdint>

#include "cluster/base/node_id.h"
#include "cluster/base/slot.h"

namespace cartwheel::cluster {

// Scrambles the bits, so that each bit of the result depends on every bit of the input. This is the
// finaliser of splitmix64 (Steele, Lea, Flood 2014).
inline uint64_t Mix(uint64_t bits) {
  bits = (bits ^ (bits >> 30)) * 0xbf58476d1ce4e5b9;
  bits = (bits ^ (bits >> 27)) * 0x94d049bb133111eb;
  return bits ^ (bits >> 31);
}

// Advances `state`, and returns the next pseudo-random number of the generator splitmix64.
inline uint64_t NextRandom(uint64_t& state) {
  return Mix(state += 0x9e3779b97f4a7c15);
}

// Returns the node's score for the partition. All nodes must compute the same scores, whichever
// release they run, so the formula must never change.
inline uint64_t Rendezvous(Partition partition, NodeId node) {
  return Mix(Mix(partition + 0x9e3779b97f4a7c15) + static_cast<uint64_t>(node));
}

}  // namespace cartwheel::cluster
