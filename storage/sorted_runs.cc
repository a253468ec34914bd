#include "storage/sorted_runs.h"

#include <algorithm>
#include <iterator>
#include <ranges>
#include <span>
#include <utility>

#include "storage/check.h"
#include "storage/key_order.h"

namespace cartwheel::storage {
namespace {

SortedRuns::Run MergeTwo(const SortedRuns::Run& a, const SortedRuns::Run& b,
                         const SortedRuns::Entries& entries) {
  SortedRuns::Run merged;
  merged.reserve(a.size() + b.size());
  const auto less = [&](const auto& x, const auto& y) { return SortedRuns::Less(x, y, entries); };
  const auto overlap = std::ranges::upper_bound(a, b.front(), less);
  merged.assign(a.begin(), overlap);
  std::merge(overlap, a.end(), b.begin(), b.end(), std::back_inserter(merged), less);
  return merged;
}

}  // namespace

uint64_t SortedRuns::PrefixOf(std::string_view key) {
  uint64_t prefix = 0;
  const size_t size = std::min(key.size(), sizeof(prefix));
  for (size_t i = 0; i < size; ++i) prefix = prefix << 8 | static_cast<uint8_t>(key[i]);
  return size == 0 ? 0 : prefix << 8 * (sizeof(prefix) - size);
}

bool SortedRuns::Less(const Item& a, const Item& b, const Entries& entries) {
  if (a.prefix != b.prefix) [[likely]]
    return a.prefix < b.prefix;
  return KeyOrder()(entries[a.ordinal]->key(), entries[b.ordinal]->key());
}

void SortedRuns::Add(std::string_view key, uint32_t ordinal, const Entries& entries) {
  tail_.push_back({PrefixOf(key), ordinal});
  if (tail_.size() >= kTailItems) SortTail(entries);
}

// The newest items are in the tail, else in the last runs.
void SortedRuns::RemoveFrom(uint32_t first, size_t count) {
  const auto is_after = [first](const Item& item) { return item.ordinal >= first; };
  count -= std::erase_if(tail_, is_after);
  for (size_t i = runs_.size(); i-- > 0 && count > 0;) count -= std::erase_if(runs_[i], is_after);
  DropEmptyRuns();
  Check(count == 0, "every ordinal has an item");
}

void SortedRuns::DropEmptyRuns() {
  for (auto i = std::ssize(runs_); i-- > 0;) {
    if (!runs_.begin()[i].empty()) continue;
    runs_.erase(runs_.begin() + i);
    ordinals_.erase(ordinals_.begin() + i);
  }
}

void SortedRuns::RemoveFromTail(uint32_t ordinal) {
  Check(IsInTail(ordinal) && ordinal <= tail_.back().ordinal, "the item is in the tail");
  tail_[ordinal - tail_[0].ordinal].prefix = tail_.back().prefix;
  tail_.pop_back();
}

void SortedRuns::NoteNeedless(uint32_t ordinal) {
  const auto behind = std::ranges::upper_bound(ordinals_, ordinal, {}, &Ordinals::first);
  Check(behind != ordinals_.begin() && !IsInTail(ordinal), "the item is in a run");
  std::prev(behind)->needless.push_back(ordinal);
}

// A larger share would mean fewer passes over a run, but more entries to free in one turn.
void SortedRuns::RemoveNeedless(const std::function<void(uint32_t)>& leave,
                                const Entries& entries) {
  constexpr size_t kShare = 8;
  for (auto&& [run, ordinals] : std::views::zip(runs_, ordinals_)) {
    if (ordinals.needless.size() * kShare < run.size()) continue;
    for (const uint32_t ordinal : std::exchange(ordinals.needless, {})) leave(ordinal);
    std::erase_if(run, [&](const Item& item) { return entries[item.ordinal] == nullptr; });
    if (2 * run.size() < run.capacity()) run.shrink_to_fit();
  }
  DropEmptyRuns();
}

void SortedRuns::SortTail(const Entries& entries) {
  if (tail_.empty()) return;
  ordinals_.push_back({.first = tail_[0].ordinal});
  // The keys of a journal come in order, and are dear to compare: they share their prefix.
  const auto less = [&](const Item& a, const Item& b) { return Less(a, b, entries); };
  if (!std::ranges::is_sorted(tail_, less)) std::ranges::sort(tail_, less);
  runs_.push_back(tail_);
  tail_.clear();
  MergeEquals(entries);
}

void SortedRuns::MergeEquals(const Entries& entries) {
  while (runs_.size() >= 2) {
    Run& last = runs_.back();
    Run& before = runs_[runs_.size() - 2];
    if (before.size() >= 2 * last.size() || before.size() + last.size() > kMaxRunItems) return;
    before = MergeTwo(before, last, entries);
    runs_.pop_back();
    ordinals_.end()[-2].needless.append_range(ordinals_.back().needless);
    ordinals_.pop_back();
  }
}

SortedRuns::Run::const_iterator SortedRuns::LowerBound(const Run& run, std::string_view key,
                                                       const Entries& entries) {
  const uint64_t prefix = PrefixOf(key);
  return std::ranges::partition_point(run, [&](const Item& item) {
    if (item.prefix != prefix) return item.prefix < prefix;
    return KeyOrder()(entries[item.ordinal]->key(), key);
  });
}

// In one pass and without a copy of the runs: what a flush needs is a part of the node's memory.
std::vector<const Entry*> SortedRuns::Merged(const Entries& entries) const {
  Check(tail_.empty(), "the tail is sorted");
  using Rest = std::span<const Item>;
  const auto is_later = [&](Rest a, Rest b) { return Less(b.front(), a.front(), entries); };
  std::vector<Rest> rests(runs_.begin(), runs_.end());
  std::ranges::make_heap(rests, is_later);
  std::vector<const Entry*> merged;
  merged.reserve(entries.size());
  while (!rests.empty()) {
    std::ranges::pop_heap(rests, is_later);
    Rest& rest = rests.back();
    do {  // keys that have come in order need no heap
      merged.push_back(entries[rest.front().ordinal]);
      rest = rest.subspan(1);
    } while (!rest.empty() && (rests.size() == 1 || is_later(rests.front(), rest)));
    rest.empty() ? rests.pop_back() : void(std::ranges::push_heap(rests, is_later));
  }
  return merged;
}

}  // namespace cartwheel::storage
