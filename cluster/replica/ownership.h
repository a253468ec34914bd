// The partitions that this node owns. This is all that the replica needs to know of the ring.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/base/slot.h"

namespace cartwheel::cluster {

struct Ownership {
  // True if there is no other node. Then this node owns all partitions, and keeps no tombstones.
  bool alone = true;
  // The partitions that this node owns; ignored if `alone` is true. In any other partition, this
  // node keeps records only in order to pass them on to the owners.
  PartitionSet owned{};
  // The owned partitions that are moving to this node, each with the epoch in which its move began.
  // This node may still have old records of such a partition, and these may lack later writes.
  std::map<Partition, uint64_t> arriving{};

  bool Owns(Partition partition) const { return alone || owned.test(partition); }
  bool operator==(const Ownership&) const = default;
};

// The store keeps under this key the ownership for which its vnodes were last stored. So a node
// notices when it starts with a different ownership. The format:
//   u8 format, u8 alone, 128 bytes with a bit per partition, varint number of arriving ones,
//   for each of these: u16 partition, varint epoch; then u32 checksum seeded with the key
inline constexpr std::string_view kOwnershipKey = "owned";
std::string EncodeOwnership(const Ownership& ownership);
// Returns nullopt if the bytes are damaged, or have a later format.
std::optional<Ownership> DecodeOwnership(std::string_view bytes);

}  // namespace cartwheel::cluster
