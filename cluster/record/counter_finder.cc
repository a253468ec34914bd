#include "cluster/record/counter_finder.h"

#include <bit>

#include "storage/keyed_hash.h"

namespace cartwheel::cluster {

CounterFinder::CounterFinder(const ElementCounters& counters, Type type)
    : counters_(counters), type_(type) {
  for (const ElementCounter& each : counters) size_ += IsWanted(each) ? 1 : 0;
}

std::optional<size_t> CounterFinder::Find(std::string_view name) {
  constexpr size_t kCountersForOneSearch = 6;  // to enter these into the table costs as much
  if (slots_.empty() && ++searches_ * kCountersForOneSearch < size_) {
    const ElementCounter* const found = FindCounter(counters_, type_, name);
    if (found == nullptr || !IsWanted(*found)) return std::nullopt;
    return found - counters_.data();
  }
  if (slots_.empty()) BuildTable();
  for (size_t slot = FirstSlotOf(name); slots_[slot] != 0;
       slot = (slot + 1) & (slots_.size() - 1)) {
    if (counters_[slots_[slot] - 1].name == name) return slots_[slot] - 1;
  }
  return std::nullopt;
}

void CounterFinder::BuildTable() {
  slots_.resize(std::bit_ceil(2 * size_ + 1));
  for (size_t i = 0; i < counters_.size(); ++i) {
    if (!IsWanted(counters_[i])) continue;
    size_t slot = FirstSlotOf(counters_[i].name);
    while (slots_[slot] != 0) slot = (slot + 1) & (slots_.size() - 1);
    slots_[slot] = static_cast<uint32_t>(i + 1);
  }
}

size_t CounterFinder::FirstSlotOf(std::string_view name) const {
  return storage::KeyedHash(name) & (slots_.size() - 1);
}

}  // namespace cartwheel::cluster
