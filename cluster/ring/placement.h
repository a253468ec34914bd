// Chooses the owners of all partitions. The resulting table gives each member a share in proportion
// to its weight, keeps the replicas of a partition on different machines and in different zones,
// and differs as little as possible from the previous table.
//
// Only the node that proposes a change of the members computes the table, and the members agree on
// the table itself. So later releases are free to compute it differently. The result still depends
// only on the arguments: the computation uses only integers and hashes, so every machine gets the
// same table.
//
// The owners of each region are chosen separately, and each region gets n copies of its own.
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "cluster/ring/ring.h"

namespace cartwheel::cluster {

// Returns how many partitions each member should hold, in the order of `members`. A share is in
// proportion to the member's weight, with limits: a member holds each partition at most once,
// and so does a machine if there are n machines. A zone holds no more replicas of a partition than
// MostPerZone allows in its region.
std::vector<double> FairShares(std::span<const Member> members, size_t n);

// Returns how many replicas of one partition may be in one zone: the smallest limit that leaves
// room for min(n, members) replicas. With several regions, it returns the largest of their limits.
size_t MostPerZone(std::span<const Member> members, size_t n);

// Returns the new table of owners. The previous table `before` may be empty, may name nodes that
// are not among `members`, and may have rows with more or fewer than n owners. There must be at
// least one member, the members must be distinct, with weights of 1..kMaxWeight, and n is not 0.
//
// The algorithm: water-filling gives each member's share. Then rows with too few owners are filled,
// and partitions go from members above their share to members below it, directly or along a
// shortest augmenting path (as in Ford and Fulkerson's maximum flow). In the end each member holds
// its share, rounded down or up. Last, the owners within each row are reordered, which moves no
// data, so that each member is the first owner in a fair part of its rows.
OwnerTable Place(const OwnerTable& before, std::span<const Member> members, size_t n);

}  // namespace cartwheel::cluster
