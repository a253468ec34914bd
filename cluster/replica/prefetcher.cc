#include "cluster/replica/prefetcher.h"

#include <algorithm>
#include <utility>

#include "cluster/record/block_record.h"
#include "cluster/record/store_key.h"

namespace cartwheel::cluster {

void Prefetcher::Prefetch(std::span<const KeyRef> keys) {
  if (store_keys_.size() < keys.size()) store_keys_.resize(keys.size());
  views_.clear();
  for (size_t i = 0; i < keys.size(); ++i) {
    std::string& store_key = store_keys_[i];
    EncodeStoreKey(keys[i], store_key);
    views_.emplace_back(store_key);
    const Partition partition = PartitionOf(SlotIn(store_key));
    records_.vnodes().Prefetch(partition);
    records_.trees().Prefetch(partition);
  }
  records_.engine().Prefetch(storage::Keyspace::kData, views_);
  boost::container::small_vector<std::string_view, 16> listed;  // by BlockRecords
  for (const KeyRef& ref : keys) {
    if (IsBlockRecord(ref.key)) listed.push_back(ref.key);
  }
  if (!listed.empty())
    records_.engine().Prefetch(storage::Keyspace::kMeta, {listed.data(), listed.size()});
  for (const std::string_view store_key : views_)
    records_.trees().PrefetchLeaf(PartitionOf(SlotIn(store_key)), store_key);
}

void Prefetcher::PrefetchPages(const std::function<std::string_view(size_t, Type)>& item_of) {
  boost::container::small_vector<std::pair<const LargeCollection*, ItemPlace>, 16> items;
  for (size_t i = 0; i < views_.size(); ++i) {
    const LargeCollection* const large = pages_.open().Find(views_[i]);
    if (large == nullptr || large->type <= Type::kList || large->type >= Type::kJson) continue;
    ItemPlace place(kOrderOfStreamHead);  // most commands on a stream look at its end
    if (large->type != Type::kStream) {
      const std::string_view item = item_of(i, large->type);
      if (item.empty()) continue;
      place = ItemPlaceOf(large->type, item);
    }
    if (!items.empty() && items.back() == std::pair(large, place)) continue;
    large->directory.Prefetch(items.emplace_back(large, place).second);
  }
  views_.clear();
  for (const auto& [large, place] : items) {
    std::string& store_key = store_keys_[views_.size()];
    EncodePageKey(large->store_key, large->directory.At(place).range, store_key);
    views_.emplace_back(store_key);
  }
  if (!items.empty()) records_.engine().Prefetch(storage::Keyspace::kData, views_);
}

}  // namespace cartwheel::cluster
