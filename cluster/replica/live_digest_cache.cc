#include "cluster/replica/live_digest_cache.h"

#include <bit>
#include <string_view>
#include <type_traits>

#include "cluster/record/merkle_tree.h"
#include "storage/keyed_hash.h"

namespace cartwheel::cluster {
namespace {

constexpr size_t kDigestSlots = 16'384;
// With fewer items, the digest costs less than the hash of their bytes and a miss of the CPU's
// cache.
constexpr uint64_t kLeastItemsNoted = 24;

// The bytes name actors by their numbers in a table, which may change. The context has their ids.
uint64_t HashOfItemBytes(const PackedElements& items, const Context& context) {
  const auto intervals = context.intervals();
  const std::string_view of_context(reinterpret_cast<const char*>(intervals.data()),
                                    intervals.size_bytes());
  static_assert(std::has_unique_object_representations_v<Context::Interval>);
  uint64_t hash = 0;
  for (const std::string_view part :
       {items.bytes, items.base_bytes, items.expiry_bytes, of_context})
    hash = std::rotl(hash, 1) ^ storage::KeyedHash(part);
  return hash;
}

}  // namespace

std::optional<uint64_t> LiveDigestCache::Of(const PackedElements& items,
                                            const Context& context) const {
  if (items.count < kLeastItemsNoted || slots_.empty()) return DigestOfLive(items);
  const uint64_t of_bytes = HashOfItemBytes(items, context);
  const Slot& slot = slots_[of_bytes % kDigestSlots];
  return slot.of_bytes == of_bytes ? slot.live : DigestOfLive(items);
}

void LiveDigestCache::Note(const PackedElements& items, const Context& context, uint64_t live) {
  if (items.count < kLeastItemsNoted) return;
  slots_.resize(kDigestSlots);
  const uint64_t of_bytes = HashOfItemBytes(items, context);
  slots_[of_bytes % kDigestSlots] = {of_bytes, live};
}

}  // namespace cartwheel::cluster
