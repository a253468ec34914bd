// The hash function that gives a key its slot on the ring: Redis's CRC16, or MD5 as in "Dynamo",
// section 4.1.
//
// The choice is global to the process, which is one node. It is made before the first key is hashed
// and never changes, since each key is stored under a name that contains its slot.
#pragma once

#include <cstdint>
#include <string_view>

namespace cartwheel::cluster {

enum class RingHash : uint8_t { kCrc16, kMd5 };

constexpr std::string_view NameOf(RingHash hash) {
  return hash == RingHash::kMd5 ? "md5" : "crc16";
}

RingHash RingHashInUse();
void UseRingHash(RingHash hash);

}  // namespace cartwheel::cluster
