#include "server/features/tags/tag_room.h"

#include <algorithm>
#include <cstdint>

#include "cluster/replica/key_walk.h"
#include "server/text/info_text.h"
#include "storage/check.h"

namespace cartwheel::server {
namespace {

// A cache makes room within its limit by itself.
uint64_t BytesLeft(const Config& config, storage::Engine& engine) {
  const uint64_t limit = config.memory_only() ? config.max_memory() : config.max_storage();
  if (limit == 0 || config.eviction_policy != EvictionPolicy::kNoEviction)
    return engine.BytesLeftOnDisk();
  const storage::Usage usage = engine.usage();
  const uint64_t used = config.memory_only() ? usage.bytes_in_memory : usage.bytes_in_use;
  return std::min(limit - std::min(used, limit), engine.BytesLeftOnDisk());
}

// The first slots that this node owns are a sample of all keys. A key that has a tag already says
// nothing of other slots, so it counts only where it goes away.
uint64_t BytesToCome(const cluster::Tagging& tagging, cluster::Replica& replica) {
  constexpr size_t kMostRecords = 4096;
  uint64_t of_all_keys = 0;  // in the sample, of keys that will be here
  uint64_t leaving = 0;
  cluster::KeyWalk walk(replica.records());
  walk.SeekFirst();
  for (size_t i = 0; walk.AtKey() && i < kMostRecords; ++i, walk.Next()) {
    const cluster::KeyRef ref{walk.parts().database, walk.parts().key};
    if (!cluster::RuleTagOf(ref.key).empty()) continue;
    const std::string name = tagging.change->next.StoredNameOf(ref);
    if (name == ref.key) continue;
    leaving += walk.bytes();
    of_all_keys += replica.Owns(cluster::PartitionOfKey(name)) ? walk.bytes() : 0;
  }
  uint64_t sampled_slots = 1;
  uint64_t own_slots = 1;
  for (cluster::Slot slot = 0; slot < cluster::kSlotCount; ++slot) {
    if (!replica.Owns(cluster::PartitionOf(slot))) continue;
    ++own_slots;
    sampled_slots += !walk.AtKey() || slot <= walk.parts().slot ? 1 : 0;
  }
  const uint64_t coming = of_all_keys * cluster::kSlotCount / sampled_slots;
  return coming - std::min(coming, leaving * own_slots / sampled_slots);
}

}  // namespace

std::string WhyNoRoom(const cluster::Tagging& tagging, const Config& config,
                      cluster::Replica& replica) {
  // For one batch with its intents, and for the way back.
  constexpr uint64_t kSpareBytes = 8 << 20;
  storage::Check(tagging.change.has_value(), "the rules change");
  if (tagging.change->turned_at) return {};
  const uint64_t needed =
      kSpareBytes + (tagging.change->from == 0 ? BytesToCome(tagging, replica) : 0);
  if (needed <= BytesLeft(config, replica.engine())) return {};
  return "lacks room for about " + FormatBytes(needed) + "; add room, or say CLUSTER CANCEL";
}

}  // namespace cartwheel::server
