#include "server/json/sorted_items.h"

#include <algorithm>
#include <functional>
#include <utility>

namespace cartwheel::server {

void SortedItems::Add(std::string_view text, std::span<const ItemInText> items) {
  constexpr size_t kBlockBytes = 8UL << 10;
  if (items.empty()) return;
  Run& run = runs_.emplace_back();
  auto last = run.blocks.before_begin();
  std::string block;
  for (const ItemInText& item : items) {
    cluster::ByteWriter(block).Bytes(item.NameIn(text)).Bytes(item.ValueIn(text));
    if (block.size() < kBlockBytes && &item != &items.back()) continue;
    last = run.blocks.insert_after(last, block);
    block.clear();
  }
  run.rest = run.blocks.front();
  std::ranges::push_heap(runs_, std::greater(), &Run::first_name);
}

void SortedItems::MoveTo(cluster::ElementsChange& change, size_t bytes) {
  for (size_t moved = 0; moved < bytes && !runs_.empty();) {
    std::ranges::pop_heap(runs_, std::greater(), &Run::first_name);
    Run& run = runs_.back();
    cluster::ByteReader in(run.rest);
    const std::string_view name = change.OwnCopy(in.Bytes());
    const std::string_view value = change.OwnCopy(in.Bytes());
    change.puts.push_back({.name = name, .value = value});
    moved += name.size() + value.size();
    run.rest = in.Rest();
    if (run.rest.empty()) run.blocks.pop_front();
    if (run.blocks.empty()) {
      runs_.pop_back();
      continue;
    }
    if (run.rest.empty()) run.rest = run.blocks.front();
    std::ranges::push_heap(runs_, std::greater(), &Run::first_name);
  }
}

}  // namespace cartwheel::server
