#include "server/data/stored_items.h"

#include <algorithm>
#include <array>

#include "cluster/record/container_digest.h"
#include "cluster/record/pages.h"
#include "cluster/record/small_collection.h"
#include "cluster/replica/paged_collection.h"
#include "server/data/step.h"
#include "server/ops/parsers.h"

namespace cartwheel::server {

void ConfigurePages(const Config& config, cluster::LocalStore& store) {
  store.pages().SetPageBytes(config.collection_page_bytes);
  store.pages().SetOrderedHash(config.hash_max_listpack_entries, config.hash_max_listpack_value);
}

uint64_t CountItems(cluster::LocalStore& store, cluster::Type type) {
  if (type == cluster::Type::kString) return 0;
  const cluster::LargeCollection* const large = store.large();
  return large != nullptr ? large->directory.ItemsOf(type) : OpenItems(store, type)->size();
}

std::unique_ptr<cluster::ChangingCollection> OpenItems(cluster::LocalStore& store,
                                                       cluster::Type type) {
  if (type != cluster::Type::kString && store.container().paging) {
    return std::make_unique<cluster::PagedCollection>(store.pages(), store.page_work(),
                                                      *store.large());
  }
  const cluster::SmallCollection::Options options;
  if (store.packed() != nullptr)
    return std::make_unique<cluster::SmallCollection>(*store.packed(), options);
  return std::make_unique<cluster::SmallCollection>(&store.container(), type, options);
}

std::optional<std::string> StateOfKey(cluster::LocalStore& store, const cluster::KeyRef& ref,
                                      int64_t now_ms) {
  store.page_work().FinishSweep(ref);
  const auto container = store.ReadContainer(ref);
  if (!container) return std::nullopt;
  if (!cluster::ShowsPages(**container, now_ms)) return cluster::StateOf(**container, now_ms);
  if (!store.page_work().Finish(*store.large(), cluster::Needs::kDigest)) return std::nullopt;
  return cluster::StateOf(**container, now_ms, store.large()->digest);
}

}  // namespace cartwheel::server
