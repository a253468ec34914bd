#include "tests/sim/flat_record.h"

#include "cluster/record/pages.h"

namespace cartwheel::sim {

std::optional<cluster::Container> FlatRecord(cluster::Replica& store, std::string_view key) {
  cluster::Loaded loaded;
  const auto root = store.LoadContainer({0, key}, loaded);
  if (!root) return std::nullopt;
  cluster::Container flat = **root;
  const cluster::LargeCollection* const large = store.LargeOf(loaded);
  if (large == nullptr) return flat;
  flat.paging.reset();
  cluster::StoredRecord page;
  for (const auto* at = large->directory.From(cluster::kFirstPlace); at != nullptr;
       at = large->directory.Behind(at->range)) {
    store.pages().LoadToChange(*large, at->range, page);
    if (page.state != cluster::StoredRecord::State::kSound) return std::nullopt;
    cluster::DropCleared(page.container, large->cleared);
    cluster::DropIf(page.container,
                    [large](cluster::Dot dot) { return large->drafts.Covers(dot); });
    flat.context.Join(page.container.context);
    for (const cluster::Element& each : page.container.elements) flat.elements.push_back(each);
    for (const cluster::ElementCounter& each : page.container.element_counters) {
      cluster::MakeCounter(flat.element_counters, each.type, each.name) = each;
    }
  }
  cluster::PutInOrder(flat.elements);
  cluster::NoteSiblings(flat);
  return flat;
}

}  // namespace cartwheel::sim
