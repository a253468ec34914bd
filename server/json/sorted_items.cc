#include "server/json/sorted_items.h"

#include <algorithm>
#include <functional>
#include <utility>

namespace cartwheel::server {

void SortedItems::Add(std::string text, std::vector<ItemInText> items) {
  if (items.empty()) return;
  std::ranges::reverse(items);
  runs_.push_back({std::move(text), std::move(items)});
  std::ranges::push_heap(runs_, std::greater(), &Run::first_name);
}

void SortedItems::MoveTo(cluster::ElementsChange& change, size_t bytes) {
  for (size_t moved = 0; moved < bytes && !runs_.empty();) {
    std::ranges::pop_heap(runs_, std::greater(), &Run::first_name);
    Run& run = runs_.back();
    const ItemInText item = run.items.back();
    run.items.pop_back();
    moved += size_t{item.name_bytes} + item.value_bytes;
    if (run.items.empty()) {  // so a long string is not copied
      const std::string_view text = change.Own(std::move(run.text));
      change.puts.push_back({.name = item.NameIn(text), .value = item.ValueIn(text)});
      runs_.pop_back();
      continue;
    }
    change.puts.push_back({.name = change.OwnCopy(item.NameIn(run.text)),
                           .value = change.OwnCopy(item.ValueIn(run.text))});
    std::ranges::push_heap(runs_, std::greater(), &Run::first_name);
  }
}

}  // namespace cartwheel::server
