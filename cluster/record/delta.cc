#include "cluster/record/delta.h"

#include <algorithm>

#include "cluster/record/container_codec.h"
#include "storage/checksum.h"
#include "storage/mutation.h"
#include "storage/patch.h"

namespace cartwheel::cluster {
namespace {

void AddUnchanged(const Container& own, DotList dropped, Container& items) {
  std::ranges::sort(dropped);
  Elements all;
  all.reserve(own.elements.size() + items.elements.size());
  auto fresh = items.elements.begin();
  for (const Element& element : own.elements) {
    if (std::ranges::binary_search(dropped, element.dot) || !items.context.Covers(element.dot))
      continue;
    while (fresh != items.elements.end() && StandsBefore(*fresh, element)) all.push_back(*fresh++);
    if (fresh == items.elements.end() || fresh->dot != element.dot) all.push_back(element);
  }
  while (fresh != items.elements.end()) all.push_back(*fresh++);
  items.elements = std::move(all);
  for (const ElementCounter& each : own.element_counters) {
    Counter& counter = MakeCounter(items.element_counters, each.type, each.name).counter;
    if (counter.empty()) counter = each.counter;
  }
  if (own.has_siblings) NoteSiblings(items);
}

}  // namespace

uint64_t DigestOfCopy(std::string_view encoded) {
  return storage::ChecksumOf(encoded, 0);
}

void KeepChanged(Container& items, const ElementsChange& change, Dot first) {
  EraseElements(items.elements, [first](const Element& each) {
    return each.dot.actor != first.actor || each.dot.number < first.number;
  });
  std::erase_if(items.element_counters, [&change](const ElementCounter& each) {
    return std::ranges::count(change.reset, each.name) +
               std::ranges::count(change.added, each.name, &ElementsChange::Added::name) ==
           0;
  });
  items.has_siblings = false;
}

std::optional<Container> WholeCopy(const Container& own, Container changed, const Delta& delta,
                                   std::string& bytes) {
  if (own.paging || (changed.paging && changed.paging->pages.size() != 1)) return std::nullopt;
  Container& part = changed.paging ? changed.paging->pages[0].container : changed;
  if (delta.patch.empty()) {
    AddUnchanged(own, delta.dropped, part);
  } else {
    const Version* const base = delta.dropped.empty() ? nullptr : own.Find(delta.dropped[0]);
    if (base == nullptr || part.versions.size() != 1 ||
        !storage::ApplyPatch(base->bytes, delta.patch, bytes))
      return std::nullopt;
    part.versions[0].bytes = bytes;
  }
  if (!part.IsConsistent()) return std::nullopt;
  std::string encoded;
  EncodeToMessage(changed, encoded);
  if (DigestOfCopy(encoded) != delta.digest && !IsPlanted(Mutation::kTakesAnyDelta))
    return std::nullopt;
  return changed;
}

}  // namespace cartwheel::cluster
