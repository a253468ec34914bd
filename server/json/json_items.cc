#include "server/json/json_items.h"

namespace cartwheel::server {
namespace {

constexpr auto kListedName = &std::pair<std::string_view, std::string_view>::first;

}  // namespace

JsonItems::JsonItems(const cluster::ElementsChange& whole) : size_(whole.puts.size()) {
  list_.reserve(size_);
  for (const auto& put : whole.puts) list_.emplace_back(put.name, put.value);
  SortList();
}

bool JsonItems::SearchesList() {
  constexpr uint64_t kFewSearches = 6;
  constexpr uint64_t kItemsForSearch = 32;
  if (has_list()) return true;
  if (++searches_ <= kFewSearches + size_ / kItemsForSearch) return false;
  list_.reserve(size_);
  items_->ForEach([this](const cluster::Item& item) { list_.emplace_back(item.name, item.value); });
  SortList();
  return true;
}

// Pages have the members of one fine place in the order of their tiebreaks (page_range.h).
void JsonItems::SortList() {
  if (!std::ranges::is_sorted(list_, {}, kListedName)) std::ranges::sort(list_, {}, kListedName);
}

std::optional<cluster::Item> JsonItems::Find(std::string_view name) {
  if (!SearchesList()) return items_->Find(name);
  const auto found = std::ranges::lower_bound(list_, name, {}, kListedName);
  if (found == list_.end() || found->first != name) return std::nullopt;
  return cluster::Item{found->first, found->second};
}

uint64_t JsonItems::CountBefore(std::string_view name, bool with_equal) {
  if (!SearchesList()) return items_->CountBefore(name, with_equal);
  const auto end = with_equal ? std::ranges::upper_bound(list_, name, {}, kListedName)
                              : std::ranges::lower_bound(list_, name, {}, kListedName);
  return static_cast<uint64_t>(end - list_.begin());
}

std::optional<cluster::Item> JsonItems::At(uint64_t rank) {
  if (rank >= (has_list() ? list_.size() : size_)) return std::nullopt;
  return has_list() ? cluster::Item{list_[rank].first, list_[rank].second} : items_->At(rank);
}

}  // namespace cartwheel::server
