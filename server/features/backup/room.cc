#include "server/features/backup/room.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/text/info_text.h"

namespace cartwheel::server {

// A record in memory has about 100 bytes beside its key and value. One on a disk has 40, in pages
// that are two thirds full. A disk also needs room for the log of all that is written.
std::string LackOfRoom(const AskRoom& ask, const Config& config, cluster::Replica& replica) {
  uint64_t needed = 0;
  for (size_t i = 0;
       i < std::min({ask.bytes.size(), ask.keys.size(), size_t{cluster::kPartitions}}); ++i) {
    if (!replica.Owns(static_cast<cluster::Partition>(i))) continue;
    needed += config.memory_only() ? ask.bytes[i] + ask.bytes[i] / 10 + 100 * ask.keys[i]
                                   : (ask.bytes[i] + 40 * ask.keys[i]) * 3 / 2;
  }
  const uint64_t used = replica.engine().usage().bytes_in_use;
  const uint64_t freed = used * std::min<uint64_t>(ask.deleted_thousandths, 1000) / 1000;
  const auto lack = [](uint64_t bytes, uint64_t left, std::string_view of) {
    return fmt::format("needs about {} more, and has {} left {}", FormatBytes(bytes),
                       FormatBytes(left), of);
  };
  const uint64_t on_disk = replica.engine().BytesLeftOnDisk();
  if (2 * needed > on_disk && 2 * needed - on_disk > freed)
    return lack(2 * needed, on_disk + freed, "on its disk");
  const uint64_t limit = config.memory_only() ? config.max_memory() : config.max_storage();
  const uint64_t left = limit - std::min(limit, used - freed);
  const bool may_evict =
      ask.deleted_thousandths > 0 && config.eviction_policy != EvictionPolicy::kNoEviction;
  if (limit == 0 || needed <= left || may_evict) return "";
  return lack(needed, left, config.memory_only() ? "of 'maxmemory'" : "of 'maxstorage'");
}

}  // namespace cartwheel::server
