#include "server/data/sliced_copy.h"

#include <utility>

#include "cluster/replica/paged_collection.h"
#include "server/data/stored_items.h"

namespace cartwheel::server {

SlicedCopy::SlicedCopy(cluster::LocalStore& store, std::span<const cluster::KeyRef> keys,
                       const cluster::Value& value, uint64_t items, bool moves)
    : store_(store),
      databases_{keys[0].database, keys[1].database},
      names_{std::string(keys[0].key), std::string(keys[1].key)},
      holds_{{{store.page_work(), keys[0]}, {store.page_work(), keys[1]}}},
      type_(value.type),
      expire_at_(value.expire_at),
      items_(items),
      moves_(moves) {}

bool SlicedCopy::MustWait() {
  return store_.page_work().IsSwept(ref(1)) &&
         !store_.page_work().Prepare(ref(1), cluster::Needs::kNothing);
}

SlicedCopy::Slice SlicedCopy::Next(int64_t now_ms) {
  if (!std::exchange(has_begun_, true)) return {1, cluster::Change::Delete()};
  if (SizeOf(1, now_ms) != copied_ || SizeOf(0, now_ms) != items_) return GiveUp(now_ms);
  if (copied_ == items_) {
    is_over_ = true;
    return {0, cluster::Change::Delete()};
  }
  cluster::LargeCollection& large = *store_.large();
  cluster::PagedCollection source(store_.pages(), store_.page_work(), large);
  auto part =
      cluster::ElementsChange::Replacing(type_, copied_ == 0 ? expire_at_ : cluster::kNoExpiry);
  part.replaces = copied_ == 0;
  for (size_t bytes = 0; bytes < store_.pages().slice() * store_.pages().page_bytes() &&
                         copied_ + part.puts.size() < items_;) {
    uint64_t rank = copied_ + part.puts.size();
    const cluster::PageDirectory::Entry page = large.directory.OfRank(rank);
    source.WalkPages(copied_ + part.puts.size(), page.items,
                     [&](const cluster::Item& item) { part.Append(item, copied_); });
    if (source.is_damaged()) return GiveUp(now_ms);
    bytes += page.bytes;
  }
  copied_ += part.puts.size();
  is_over_ = copied_ == items_ && !moves_;
  return {1, cluster::Change::Elements(std::move(part))};
}

uint64_t SlicedCopy::SizeOf(size_t key, int64_t now_ms) {
  const auto value = store_.Read(ref(key), now_ms, /*leaves_packed=*/true);
  if (!value || !*value || store_.page_work().IsSwept(ref(key))) return 0;
  return CountItems(store_, (*value)->type);
}

// A copy that has expired with its source is as good as made.
SlicedCopy::Slice SlicedCopy::GiveUp(int64_t now_ms) {
  is_over_ = true;
  has_failed_ = !cluster::IsExpired(expire_at_, now_ms);
  return {1, cluster::Change::Delete()};
}

}  // namespace cartwheel::server
