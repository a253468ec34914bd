// Which partitions this node is an owner of, as far as its replica has to know.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/base/slot.h"

namespace cartwheel::cluster {

struct Ownership {
  // There is no other node, so this node owns all partitions and a deletion needs no tombstone.
  bool alone = true;
  // Ignored if `alone`. In other partitions this node keeps records only for their owners.
  PartitionSet owned{};
  // The owned partitions that are moving here, each with the epoch in which its move began. Records
  // that this node has of them from an earlier time may lack later writes.
  std::map<Partition, uint64_t> arriving{};

  bool Owns(Partition partition) const { return alone || owned.test(partition); }
  bool operator==(const Ownership&) const = default;
};

// The store keeps under this key the ownership that its vnodes belong to, so that a start with
// another ownership notices the change. The format:
//   u8 format, u8 alone, 128 bytes, bits by partition, varint number of those on their way, of each
//   u16 partition, varint epoch; u32 checksum seeded with the key
inline constexpr std::string_view kOwnershipKey = "owned";
std::string EncodeOwnership(const Ownership& ownership);
// Returns nullopt if the bytes are damaged, or have a later format.
std::optional<Ownership> DecodeOwnership(std::string_view bytes);

}  // namespace cartwheel::cluster
