// Where a key lives: its slot. That is Redis Cluster's, unless the ring is of MD5 (ring_hash.h).
//
// Source: Redis Cluster specification, "Key distribution model" and "Hash tags": CRC16-CCITT
// (XMODEM) of the hash tag, or of the whole key when it has none, modulo 16384.
#pragma once

#include <bitset>
#include <cstdint>
#include <string_view>
#include <vector>

namespace cartwheel::cluster {

using Slot = uint16_t;
inline constexpr Slot kSlotCount = 16384;

// CRC16 with polynomial 0x1021, initial value 0, as the specification's appendix A.
uint16_t Crc16(std::string_view bytes);

// The bytes between the first '{' and the first '}' after it if there are any, else the whole key.
std::string_view HashTag(std::string_view key);

// The slot that clients know.
Slot RedisSlotOf(std::string_view key);
// Returns the key's slot on the ring. That is RedisSlotOf, unless the ring's hash is MD5: then it
// is the first 14 bits of the MD5 of the hash tag.
Slot SlotOf(std::string_view key);

// One of the equal arcs of the ring: the slots whose number divided by kSlotsPerPartition it is.
using Partition = uint16_t;
inline constexpr int kPartitions = 1024;
using PartitionSet = std::bitset<kPartitions>;

// Returns the partitions in ascending order.
std::vector<Partition> ListOf(const PartitionSet& partitions);
inline constexpr int kSlotsPerPartition = kSlotCount / kPartitions;

constexpr Partition PartitionOf(Slot slot) {
  return static_cast<Partition>(slot / kSlotsPerPartition);
}
inline Partition PartitionOfKey(std::string_view key) {
  return PartitionOf(SlotOf(key));
}

}  // namespace cartwheel::cluster
