#include "cluster/replica/live_digest_cache.h"

#include <bit>
#include <string_view>
#include <type_traits>

#include "cluster/record/merkle_tree.h"
#include "storage/keyed_hash.h"

namespace cartwheel::cluster {
namespace {

constexpr size_t kDigestSlots = 16'384;
// With fewer items, the digest costs less than two hashes and a miss of the CPU's cache.
constexpr uint64_t kLeastItemsNoted = 24;

// The bytes name actors by their numbers in a table, which may change. The context has their ids.
uint64_t HashOfStored(const LiveDigestCache::Record& record) {
  const auto intervals = record.context.intervals();
  const std::string_view of_context(reinterpret_cast<const char*>(intervals.data()),
                                    intervals.size_bytes());
  static_assert(std::has_unique_object_representations_v<Context::Interval>);
  return storage::KeyedHash(record.store_key) ^ std::rotl(storage::KeyedHash(of_context), 1) ^
         (uint64_t{record.items.bytes.size()} << 32 | record.checksum);
}

}  // namespace

std::optional<uint64_t> LiveDigestCache::Of(const Record& record) const {
  if (record.items.count < kLeastItemsNoted || slots_.empty()) return DigestOfLive(record.items);
  const uint64_t of_record = HashOfStored(record);
  const Slot& slot = slots_[of_record % kDigestSlots];
  return slot.of_record == of_record ? slot.live : DigestOfLive(record.items);
}

void LiveDigestCache::Note(const Record& record, uint64_t live) {
  if (record.items.count < kLeastItemsNoted) return;
  slots_.resize(kDigestSlots);
  const uint64_t of_record = HashOfStored(record);
  slots_[of_record % kDigestSlots] = {of_record, live};
}

}  // namespace cartwheel::cluster
