#include "tests/sim/check_items.h"

#include <algorithm>
#include <map>
#include <optional>

namespace cartwheel::sim {
namespace {

constexpr const char* kStays = "P34 an item stays until it is removed";
constexpr const char* kGone = "P34 what was removed does not come back";
constexpr const char* kOnce = "P34 an item that was put once is there once";
constexpr const char* kInOrder = "P36 a client's pushes stay in order";

struct Item {
  const Operation* put = nullptr;
  bool may_be_removed = false;
  bool is_removed = false;
};

// A removal without an item is a DEL.
void NoteDeletion(const Evidence& evidence, const Operation& deletion, Item& item) {
  if (item.put == nullptr || deletion.outcome == Outcome::kFailed) return;
  const bool is_done = deletion.outcome == Outcome::kOk;
  item.may_be_removed |= !is_done || item.put->invoked_us <= deletion.returned_us;
  item.is_removed |= is_done && item.put->outcome == Outcome::kOk &&
                     item.put->returned_us < deletion.invoked_us && evidence.strict &&
                     evidence.Calm(item.put->invoked_us, deletion.returned_us);
}

// By key and item.
std::map<std::string, std::map<std::string, Item>> ItemsOf(const Evidence& evidence) {
  const History& history = evidence.history;
  std::map<std::string, std::map<std::string, Item>> items;
  for (const Operation& operation : history) {
    if (operation.kind == Kind::kPutItem) items[operation.key][operation.value].put = &operation;
    if (operation.kind != Kind::kRemoveItem || operation.outcome == Outcome::kFailed) continue;
    if (operation.value.empty()) continue;
    Item& item = items[operation.key][operation.value];
    const bool found_none = operation.outcome == Outcome::kOk && operation.number == 0;
    item.may_be_removed = item.may_be_removed || !found_none;
    item.is_removed = item.is_removed || (operation.outcome == Outcome::kOk && !found_none);
  }
  for (const Operation& operation : history) {
    if (operation.kind != Kind::kRemoveItem || !operation.value.empty()) continue;
    for (auto& [name, item] : items[operation.key]) NoteDeletion(evidence, operation, item);
  }
  return items;
}

void CheckItem(const std::string& key, const std::string& name, const Item& item, int64_t times,
               Violations& violations) {
  const bool was_put = item.put != nullptr && item.put->outcome != Outcome::kFailed;
  const bool is_put = was_put && item.put->outcome == Outcome::kOk;
  if (times == 0 && is_put && !item.may_be_removed) {
    violations.push_back({kStays, key, name + " was acknowledged, and is not there at the end"});
  }
  if (times > 0 && item.is_removed) {
    violations.push_back({kGone, key, name + " was removed, and is there at the end"});
  }
  if (times > 1 || (times > 0 && !was_put)) {
    violations.push_back({kOnce, key, name + " is there " + std::to_string(times) + " times"});
  }
}

// Of pushes on one connection, while nothing was broken.
void CheckOrder(const Evidence& evidence, const std::string& key,
                const std::map<std::string, Item>& items, const std::vector<std::string>& end,
                Violations& violations) {
  for (size_t later = 0; later < end.size(); ++later) {
    const auto later_item = items.find(end[later]);
    if (later_item == items.end() || later_item->second.put == nullptr) continue;
    const Operation& first = *later_item->second.put;
    for (size_t i = 0; i < later; ++i) {
      const auto item = items.find(end[i]);
      if (item == items.end() || item->second.put == nullptr) continue;
      const Operation& second = *item->second.put;  // it stands before `first`
      const bool swapped = first.connection == second.connection && first.outcome == Outcome::kOk &&
                           first.returned_us <= second.invoked_us;
      if (!swapped || !evidence.Calm(first.invoked_us, second.returned_us)) continue;
      violations.push_back({kInOrder, key, end[i] + " stands before " + end[later]});
    }
  }
}

}  // namespace

Violations CheckItems(const Evidence& evidence) {
  Violations violations;
  for (const auto& [key, items] : ItemsOf(evidence)) {
    const auto found = evidence.end.find(key);
    const std::vector<std::string> end =
        found == evidence.end.end() ? std::vector<std::string>() : found->second.items;
    for (const auto& [name, item] : items) {
      CheckItem(key, name, item, std::ranges::count(end, name), violations);
    }
    if (key.front() == 'l') CheckOrder(evidence, key, items, end, violations);
  }
  return violations;
}

}  // namespace cartwheel::sim
