#include "server/execute/copied_items.h"

#include "cluster/replica/paged_collection.h"
#include "server/execute/stored_items.h"

namespace cartwheel::server {

std::expected<bool, std::string> CopiedItems::Next(size_t bytes, int64_t now_ms,
                                                   cluster::ElementsChange& slice) {
  cluster::Loaded root;
  if (!LoadWhole(now_ms, root)) return std::unexpected("");
  if (copied_ == items_) return false;
  cluster::LargeCollection& large = *store_.LargeOf(root);
  cluster::PagedCollection source(store_.pages(), store_.page_work(), large);
  for (size_t read = 0; read < bytes && copied_ + slice.puts.size() < items_;) {
    uint64_t rank = large.directory.FirstRankOf(type) + copied_ + slice.puts.size();
    const cluster::PageDirectory::Entry page = large.directory.OfRank(rank);
    source.WalkPages(copied_ + slice.puts.size(), page.items,
                     [&](const cluster::Item& item) { slice.Append(item, copied_); });
    if (source.is_damaged()) return std::unexpected("");
    read += page.bytes;
  }
  copied_ += slice.puts.size();
  return true;
}

// Returns false if the key has lost items.
bool CopiedItems::LoadWhole(int64_t now_ms, cluster::Loaded& root) {
  const cluster::KeyRef ref{database_, name_};
  const auto value = store_.Load(ref, now_ms, root, cluster::Items::kMayStayPacked);
  return value && *value && !store_.page_work().IsSwept(ref) &&
         CountItems(store_, root, (*value)->type) == items_;
}

}  // namespace cartwheel::server
