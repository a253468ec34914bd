#include "server/execute/sliced_copy.h"

#include <utility>

#include "cluster/replica/paged_collection.h"
#include "server/execute/stored_items.h"

namespace cartwheel::server {

SlicedCopy::SlicedCopy(cluster::Replica& store, std::span<const cluster::KeyRef> keys,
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
  using Draft = cluster::ElementsChange::Draft;
  cluster::Loaded root;
  if ((copied_ > 0 && !IsDraftWhole()) || !LoadSource(now_ms, root)) return GiveUp(now_ms);
  if (copied_ == items_) return End();
  cluster::LargeCollection& large = *store_.LargeOf(root);
  cluster::PagedCollection source(store_.pages(), store_.page_work(), large);
  cluster::ElementsChange part;
  part.type = type_;
  part.draft = copied_ == 0 ? Draft::kBegins : Draft::kGoesOn;
  for (size_t bytes = 0; bytes < store_.pages().slice() * store_.pages().page_bytes() &&
                         copied_ + part.puts.size() < items_;) {
    uint64_t rank = large.directory.FirstRankOf(type_) + copied_ + part.puts.size();
    const cluster::PageDirectory::Entry page = large.directory.OfRank(rank);
    source.WalkPages(copied_ + part.puts.size(), page.items,
                     [&](const cluster::Item& item) { part.Append(item, copied_); });
    if (source.is_damaged()) return GiveUp(now_ms);
    bytes += page.bytes;
  }
  copied_ += part.puts.size();
  const cluster::Partition partition = cluster::PartitionOfKey(names_[1]);
  reached_ = {store_.vnodes().ActorOf(partition),
              store_.vnodes().Of(partition).counter + part.puts.size()};
  Slice slice;
  slice.push_back({1, cluster::Change::Elements(std::move(part))});
  return slice;
}

// A commit may have failed, or the key may have been flushed. A new actor cannot end the draft.
bool SlicedCopy::IsDraftWhole() {
  const cluster::LargeCollection* const large = store_.pages().Find(ref(1));
  return large != nullptr && large->drafts.Covers(reached_) && store_.Owns(ref(1)) &&
         store_.vnodes().ActorOf(large->partition()) == reached_.actor;
}

// Returns false if the source has lost items.
bool SlicedCopy::LoadSource(int64_t now_ms, cluster::Loaded& root) {
  const auto value = store_.Load(ref(0), now_ms, root, cluster::Items::kMayStayPacked);
  return value && *value && !store_.page_work().IsSwept(ref(0)) &&
         CountItems(store_, root, (*value)->type) == items_;
}

SlicedCopy::Slice SlicedCopy::End() {
  is_over_ = true;
  auto end = cluster::ElementsChange::Replacing(type_, expire_at_);
  end.draft = cluster::ElementsChange::Draft::kEnds;
  Slice slice;
  slice.push_back({1, cluster::Change::Elements(std::move(end))});
  if (moves_) slice.push_back({0, cluster::Change::Delete()});
  return slice;
}

// A copy that has expired with its source is as good as made. The store drops the draft.
SlicedCopy::Slice SlicedCopy::GiveUp(int64_t now_ms) {
  is_over_ = true;
  has_failed_ = !cluster::IsExpired(expire_at_, now_ms);
  Slice slice;
  if (!has_failed_) slice.push_back({1, cluster::Change::Delete()});
  return slice;
}

}  // namespace cartwheel::server
