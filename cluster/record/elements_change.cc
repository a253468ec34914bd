#include "cluster/record/elements_change.h"

#include <algorithm>

namespace cartwheel::cluster {

// A string that grows within its capacity leaves its bytes where they are.
[[gnu::flatten]] std::string_view ElementsChange::OwnCopy(std::string_view bytes) {
  constexpr size_t kLeastRoom = 127;
  constexpr size_t kMostRoom = 16 << 10;
  if (bytes.empty()) return {};
  const size_t capacity = owned_.empty() ? 0 : owned_.front().capacity();
  if (capacity == 0 || capacity - owned_.front().size() < bytes.size())
    owned_.emplace_front().reserve(
        std::max(bytes.size(), std::clamp(2 * capacity, kLeastRoom, kMostRoom)));
  const std::string_view all = owned_.front().append(bytes);
  return all.substr(all.size() - bytes.size());
}

void ElementsChange::OwnAll() {
  for (Put& put : puts) {
    put.name = OwnCopy(put.name);
    put.value = OwnCopy(put.value);
  }
  for (Added& increment : added) increment.name = OwnCopy(increment.name);
  for (std::string_view& name : reset) name = OwnCopy(name);
}

void ElementsChange::Follow(ElementsChange next) {
  found_at.reset();
  for (size_t i = 0; i < next.dropped.size(); ++i) {
    const Dot dot = next.dropped[i];
    if (dot.actor != ActorId{}) {
      Drop(dot, next.dropped_at[i]);
      continue;
    }
    const auto put = std::ranges::lower_bound(puts, dot.number, {}, &Put::number);
    if (put != puts.end() && put->number == dot.number) puts.erase(put);
  }
  for (const std::string_view name : next.reset) {
    const auto gone = std::ranges::remove(added, name, &Added::name);
    added.erase(gone.begin(), gone.end());
    reset.push_back(name);
  }
  puts.insert(puts.end(), next.puts.begin(), next.puts.end());
  added.insert(added.end(), next.added.begin(), next.added.end());
  owned_.splice_after(owned_.before_begin(), next.owned_);
}

void ElementsChange::Join(const ElementsChange& other) {
  for (size_t i = 0; i < other.dropped.size(); ++i) Drop(other.dropped[i], other.dropped_at[i]);
  for (const Put& put : other.puts) puts.push_back(put);
  for (const Added& each : other.added) added.push_back(each);
  for (const std::string_view name : other.reset) reset.push_back(name);
}

}  // namespace cartwheel::cluster
