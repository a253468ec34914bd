#include "cluster/replica/prefetcher.h"

#include <algorithm>
#include <utility>

#include "cluster/record/block_record.h"
#include "cluster/record/store_key.h"

namespace cartwheel::cluster {

void Prefetcher::Prefetch(std::span<const KeyRef> keys) {
  roots_ = records_.store_keys().Expect(keys);
  for (const std::string_view store_key : roots_) {
    const Partition partition = PartitionOf(SlotIn(store_key));
    records_.vnodes().Prefetch(partition);
    records_.trees().Prefetch(partition);
  }
  records_.engine().Prefetch(storage::Keyspace::kData, roots_);
  boost::container::small_vector<std::string_view, 16> listed;  // by BlockRecords
  for (const KeyRef& ref : keys) {
    if (IsBlockRecord(ref.key)) listed.push_back(ref.key);
  }
  if (!listed.empty())
    records_.engine().Prefetch(storage::Keyspace::kMeta, {listed.data(), listed.size()});
  for (const std::string_view store_key : roots_)
    records_.trees().PrefetchLeaf(PartitionOf(SlotIn(store_key)), store_key);
}

void Prefetcher::PrefetchPagesOfCommands(const std::function<Arguments(size_t)>& arguments_of) {
  PrefetchPagesAt([&arguments_of](size_t key, Type type) -> std::optional<ItemPlace> {
    if (type <= Type::kList || type >= Type::kJson) return std::nullopt;
    // Most commands on a stream look at its end.
    if (type == Type::kStream) return ItemPlace(kOrderOfStreamHead);
    // The item's name follows the key, but in ZADD a score comes first.
    const auto [first, second] = arguments_of(key);
    const std::string_view item = type == Type::kSortedSet && !second.empty() ? second : first;
    return item.empty() ? std::nullopt : std::optional(ItemPlaceOf(type, item));
  });
}

void Prefetcher::PrefetchPagesAt(
    const std::function<std::optional<ItemPlace>(size_t, Type)>& place_of) {
  if (!pages_.has_any()) return;
  struct Item {
    const LargeCollection* large;
    ItemPlace place;
    size_t chunk;
  };
  boost::container::small_vector<Item, 16> items;
  for (size_t i = 0; i < roots_.size(); ++i) {
    const LargeCollection* const large = pages_.open().Find(roots_[i]);
    const auto place = large == nullptr ? std::nullopt : place_of(i, large->type);
    if (!place) continue;
    if (!items.empty() && items.back().large == large && items.back().place == *place) continue;
    items.push_back({large, *place, large->directory.PrefetchChunk(*place)});
  }
  for (const auto& [large, place, chunk] : items) large->directory.PrefetchEntry(chunk, place);
  if (page_keys_.size() < items.size()) page_keys_.resize(items.size());
  views_.clear();
  for (const auto& [large, place, chunk] : items) {
    std::string& store_key = page_keys_[views_.size()];
    EncodePageKey(large->store_key, large->directory.At(place).range, store_key);
    views_.emplace_back(store_key);
  }
  if (!items.empty()) records_.engine().Prefetch(storage::Keyspace::kData, views_);
}

}  // namespace cartwheel::cluster
