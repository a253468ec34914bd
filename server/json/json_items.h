// The items of a JSON document (json_item.h), by name and by rank. A command that searches often
// gets them from a list of all.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/record/collection.h"
#include "cluster/record/elements_change.h"

namespace cartwheel::server {

class JsonItems {
 public:
  // The items must outlive this object, and not change while it is used.
  explicit JsonItems(cluster::Collection& items) : items_(&items), size_(items.size()) {}
  // The same, for a change that has a whole document in the order of its names.
  explicit JsonItems(const cluster::ElementsChange& whole);

  uint64_t size() const { return size_; }
  uint64_t stored_bytes() const {
    return items_ == nullptr ? 0 : items_->stored_bytes().value_or(0);
  }

  std::optional<cluster::Item> Find(std::string_view name);
  uint64_t CountBefore(std::string_view name, bool with_equal = false);
  std::optional<cluster::Item> At(uint64_t rank);
  // Calls `each` for the items from the rank `first` to before `end`. It must not use this object.
  void Range(uint64_t first, uint64_t end, const auto& each) {
    if (first >= end) return;
    if (!has_list()) return items_->Range(first, end - first, each);
    for (uint64_t rank = first; rank < std::min(end, list_.size()); ++rank)
      each(cluster::Item{list_[rank].first, list_[rank].second});
  }
  void ForEachHidden(std::string_view name, const cluster::Collection::Each& each) {
    if (items_ != nullptr) items_->ForEachHidden(name, each);
  }

 private:
  bool has_list() const { return items_ == nullptr || !list_.empty(); }
  bool SearchesList();
  void SortList();

  cluster::Collection* items_ = nullptr;
  uint64_t size_;
  uint64_t searches_ = 0;
  // All items, once the searches have cost as much as this list does.
  std::vector<std::pair<std::string_view, std::string_view>> list_;
};

}  // namespace cartwheel::server
