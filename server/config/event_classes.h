// The letters of notify-keyspace-events: which events are published, and on which channels.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace cartwheel::server {

enum EventClass : uint32_t {
  kGenericEvents = 1U << 0,
  kStringEvents = 1U << 1,
  kListEvents = 1U << 2,
  kSetEvents = 1U << 3,
  kHashEvents = 1U << 4,
  kSortedSetEvents = 1U << 5,
  kExpiredEvents = 1U << 6,
  kEvictedEvents = 1U << 7,
  kStreamEvents = 1U << 8,
  kModuleEvents = 1U << 9,  // of JSON and Bloom filters
  kNewKeyEvents = 1U << 10,
  kOverwrittenEvents = 1U << 11,
  kTypeChangedEvents = 1U << 12,
  kKeyspaceChannels = 1U << 13,
  kKeyeventChannels = 1U << 14,
  kKeyMissEvents = 1U << 15,
};

inline constexpr std::string_view kEventLetters = "g$lshzxetdnocKEm";  // one for each bit

// Returns nullopt if a letter is unknown. `A` stands for the classes up to kModuleEvents.
std::optional<uint32_t> ParseEventClasses(std::string_view letters);
std::string FormatEventClasses(uint32_t classes);

}  // namespace cartwheel::server
