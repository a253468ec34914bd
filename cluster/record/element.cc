#include "cluster/record/element.h"

#include <algorithm>
#include <utility>

namespace cartwheel::cluster {
namespace {

bool CountsBefore(const ElementCounter& counter, std::pair<Type, std::string_view> element) {
  return counter.type != element.first ? counter.type < element.first
                                       : counter.name < element.second;
}

template <typename Counters>
auto PlaceOfCounter(Counters& counters, Type type, std::string_view name) {
  return std::lower_bound(counters.begin(), counters.end(), std::pair(type, name), CountsBefore);
}

}  // namespace

[[gnu::flatten]] const ElementCounter* FindCounter(const ElementCounters& counters, Type type,
                                                   std::string_view name) {
  const auto at = PlaceOfCounter(counters, type, name);
  return at == counters.end() || at->type != type || at->name != name ? nullptr : &*at;
}

ElementCounter& MakeCounter(ElementCounters& counters, Type type, std::string_view name) {
  const auto at = PlaceOfCounter(counters, type, name);
  if (at != counters.end() && at->type == type && at->name == name) return *at;
  return *counters.insert(at, {.type = type, .name = std::string(name), .counter = {}});
}

ElementCounters SyncCounters(const ElementCounters& a, const Context& of_a,
                             const ElementCounters& b, const Context& of_b) {
  ElementCounters both;
  both.reserve(std::max(a.size(), b.size()));
  const Counter none;
  auto ours = a.begin();
  auto theirs = b.begin();
  while (ours != a.end() || theirs != b.end()) {
    if (ours != a.end() && theirs != b.end() && *ours == *theirs && !ours->counter.empty()) {
      both.push_back(*ours++);
      ++theirs;
      continue;
    }
    const bool in_a =
        ours != a.end() && (theirs == b.end() || !CountsBefore(*theirs, {ours->type, ours->name}));
    const bool in_b = theirs != b.end() &&
                      (ours == a.end() || !CountsBefore(*ours, {theirs->type, theirs->name}));
    ElementCounter joined = in_a ? *ours : *theirs;
    const Counter& at_a = in_a ? (ours++)->counter : none;
    const Counter& at_b = in_b ? (theirs++)->counter : none;
    joined.counter.Join(at_b);
    joined.counter.ForgetIf([&](const Counter::Entry& entry) {
      return (at_a.Find(entry.first) == nullptr && of_a.Covers(entry.last())) ||
             (at_b.Find(entry.first) == nullptr && of_b.Covers(entry.last()));
    });
    if (!joined.counter.empty()) both.push_back(std::move(joined));
  }
  return both;
}

void ResetCounters(ElementCounters& counters, const ElementCounters& seen) {
  for (const ElementCounter& each : seen) {
    MakeCounter(counters, each.type, each.name).counter.Reset(each.counter);
  }
}

ElementCounters WithoutResets(const ElementCounters& counters) {
  ElementCounters totals = counters;
  for (ElementCounter& each : totals) each.counter.DropResets();
  return totals;
}

bool IsAnyLive(const ElementCounters& counters) {
  return std::ranges::any_of(counters,
                             [](const ElementCounter& each) { return each.counter.IsLive(); });
}

[[gnu::flatten]] bool HasResetEntry(const ElementCounters& counters) {
  return std::ranges::any_of(counters, [](const ElementCounter& each) {
    return !std::ranges::all_of(each.counter.entries(), &Counter::Entry::IsLive);
  });
}

}  // namespace cartwheel::cluster
