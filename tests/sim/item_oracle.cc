#include "tests/sim/item_oracle.h"

#include <algorithm>

namespace cartwheel::sim {

void ItemOracle::Remove(cluster::Type type, const std::string& name) {
  for (const auto& [id, effect] : live_) {
    if (effect.type == type && effect.name == name) removed_.insert(id);
  }
  std::erase_if(live_, [this](const auto& each) { return removed_.contains(each.first); });
}

void ItemOracle::RemoveAll() {
  for (const auto& [id, effect] : live_) removed_.insert(id);
  live_.clear();
}

void ItemOracle::Join(const ItemOracle& other) {
  live_.insert(other.live_.begin(), other.live_.end());
  removed_.insert(other.removed_.begin(), other.removed_.end());
  std::erase_if(live_, [this](const auto& each) { return removed_.contains(each.first); });
  const bool has_items = std::ranges::any_of(live_, [](const auto& each) {
    return each.second.type != cluster::Type::kString && each.second.type != cluster::Type::kExpiry;
  });
  if (!has_items) Remove(cluster::Type::kExpiry, "");
}

ItemOracle::Shown ItemOracle::Show(int64_t now_ms) const {
  cluster::Type type = cluster::Type::kExpiry;
  int64_t longest = 0;
  for (const auto& [id, effect] : live_) {
    type = std::min(type, effect.type);
    if (effect.type == cluster::Type::kExpiry) longest = std::max(longest, effect.number);
  }
  Shown shown;
  if (type != cluster::Type::kString && longest != 0) shown.expire_at = longest;
  if (type == cluster::Type::kExpiry || now_ms > shown.expire_at) return {};
  shown.type = type;
  for (const auto& [id, effect] : live_) {  // the latest value is the last one
    if (effect.type == type && !effect.is_increment) shown.items[effect.name] = effect.number;
  }
  for (const auto& [id, effect] : live_) {
    if (effect.type == type && effect.is_increment) shown.items[effect.name] += effect.number;
  }
  return shown;
}

}  // namespace cartwheel::sim
