#include "server/execute/stored_items.h"

#include "cluster/record/container_digest.h"
#include "cluster/record/pages.h"
#include "cluster/record/small_collection.h"
#include "cluster/replica/paged_collection.h"

namespace cartwheel::server {

void ConfigurePages(const Config& config, cluster::Replica& store) {
  store.pages().SetPageBytes(config.collection_page_bytes);
  store.pages().SetOrderedHash(config.hash_max_listpack_entries, config.hash_max_listpack_value);
}

uint64_t CountItems(cluster::Replica& store, const cluster::Loaded& loaded, cluster::Type type) {
  if (!cluster::IsCollection(type)) return 0;
  const cluster::LargeCollection* const large = store.LargeOf(loaded);
  return large != nullptr ? large->directory.ItemsOf(type) : OpenItems(store, loaded, type)->size();
}

std::unique_ptr<cluster::ChangingCollection> OpenItems(cluster::Replica& store,
                                                       const cluster::Loaded& loaded,
                                                       cluster::Type type) {
  if (cluster::IsCollection(type) && loaded.is_root()) {
    return std::make_unique<cluster::PagedCollection>(store.pages(), store.page_work(),
                                                      *store.LargeOf(loaded));
  }
  const cluster::SmallCollection::Options options;
  if (loaded.packed() != nullptr)
    return std::make_unique<cluster::SmallCollection>(*loaded.packed(), &loaded.container(),
                                                      options);
  return std::make_unique<cluster::SmallCollection>(&loaded.container(), type, options);
}

std::unique_ptr<cluster::ChangingCollection> LoadItems(cluster::Replica& store,
                                                       const cluster::KeyRef& ref, int64_t now_ms,
                                                       cluster::Loaded& loaded) {
  auto value = store.Load(ref, now_ms, loaded, cluster::Items::kMayStayPacked);
  if (value && *value && store.page_work().IsSwept(ref)) {
    store.page_work().FinishSweep(ref);
    value = store.Load(ref, now_ms, loaded, cluster::Items::kMayStayPacked);
  }
  if (!value || !*value || !cluster::IsCollection((*value)->type)) return nullptr;
  return OpenItems(store, loaded, (*value)->type);
}

cluster::Context ContextOfItems(cluster::Replica& store, const cluster::LargeCollection& large) {
  const cluster::ReceivedDots received = store.vnodes().ReceivedWithTurn(large.partition());
  cluster::Context context;
  for (const cluster::ActorId actor : received.actors()) {
    const uint64_t base = received.BaseOf(actor);
    const uint64_t highest = received.HighestOf(actor);
    uint64_t first = 1;
    for (uint64_t number = base + 1; number <= highest + 1; ++number) {
      if (number <= highest && received.Has({actor, number})) continue;
      if (first < number) context.AppendInterval({actor, first, number - 1});
      first = number + 1;
    }
  }
  context.Join(large.strays);
  return context;
}

std::optional<std::string> StateOfKey(cluster::Replica& store, const cluster::KeyRef& ref,
                                      int64_t now_ms) {
  store.page_work().FinishSweep(ref);
  cluster::Loaded loaded;
  const auto container = store.LoadContainer(ref, loaded);
  if (!container) return std::nullopt;
  if (!cluster::ShowsPages(**container, now_ms))
    return cluster::StateOf(**container, now_ms, store.are_members_exact());
  if (!store.page_work().Finish(*store.LargeOf(loaded), cluster::Needs::kDigest))
    return std::nullopt;
  return cluster::StateOf(**container, now_ms, store.are_members_exact(),
                          store.LargeOf(loaded)->digest);
}

}  // namespace cartwheel::server
