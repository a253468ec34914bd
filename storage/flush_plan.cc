#include "storage/flush_plan.h"

#include <algorithm>
#include <span>
#include <utility>

#include "storage/key_order.h"

namespace cartwheel::storage {
namespace {

using Entries = std::vector<const Entry*>;

// Entries of both in order; of equal keys the newer one. Ranges of the newer layer hide older ones.
Entries Overlay(const Entries& older, const Entries& newer, const RangeMap& newer_ranges) {
  Entries merged;
  merged.reserve(older.size() + newer.size());
  auto next = newer.begin();
  for (const Entry* entry : older) {
    const Entry::Key key = entry->key();
    while (next != newer.end() && KeyOrder()((*next)->key(), key)) merged.push_back(*next++);
    if (next != newer.end() && (*next)->HasKey(key)) continue;
    if (newer_ranges.empty() || newer_ranges.Covering(key) == nullptr) merged.push_back(entry);
  }
  merged.insert(merged.end(), next, newer.end());
  return merged;
}

// Leaves out the items whose keys a later generation has written or deleted.
void AddExpiries(const ExpiryLayer& expiries, std::span<Generation* const> later, FlushPlan& plan) {
  plan.expiries.reserve(plan.expiries.size() + expiries.size());
  expiries.ForEach([&](ExpiryLayer::Item item) {
    const auto changes_it = [&](const Generation* generation) {
      const Layer& layer = generation->layer(Keyspace::kExpiry);
      const std::string key = expiries.KeyOf(item);
      return layer.Find(key) != nullptr || layer.ranges().Covering(key) != nullptr;
    };
    if (std::ranges::none_of(later, changes_it))
      plan.expiries.push_back({item.prefix, &expiries.RecordOf(item)});
  });
}

}  // namespace

FlushPlan MakeFlushPlan(const std::vector<Generation*>& generations) {
  FlushPlan plan;
  plan.covered = generations.back()->end;
  for (size_t i = 0; i < kKeyspaceCount; ++i) {
    FlushPlan::Changes& changes = plan.changes[i];
    for (const Generation* generation : generations) {
      const Layer& layer = generation->layers[i];
      changes.entries = changes.entries.empty()
                            ? layer.Sorted()
                            : Overlay(changes.entries, layer.Sorted(), layer.ranges());
      changes.ranges.Merge(layer.ranges());
    }
  }
  for (size_t i = 0; i < generations.size(); ++i)
    AddExpiries(generations[i]->expiries, std::span(generations).subspan(i + 1), plan);
  return plan;
}

}  // namespace cartwheel::storage
