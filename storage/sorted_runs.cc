#include "storage/sorted_runs.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <iterator>
#include <ranges>
#include <span>
#include <utility>

#include "storage/check.h"
#include "storage/key_order.h"

namespace cartwheel::storage {

uint64_t SortedRuns::PrefixOf(std::string_view key) {
  uint64_t prefix = 0;
  char* const bytes = reinterpret_cast<char*>(&prefix);
  key.size() >= sizeof prefix ? void(std::memcpy(bytes, key.data(), sizeof prefix))
                              : void(key.copy(bytes, key.size()));
  return std::endian::native == std::endian::big ? prefix : std::byteswap(prefix);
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
  for (Run& run : runs_ | std::views::reverse) {
    if (count == 0) break;
    count -=
        std::erase_if(run.words, [&](uint64_t word) { return is_after(ItemOf(word, run.first)); });
  }
  DropEmptyRuns();
  Check(count == 0, "every ordinal has an item");
}

void SortedRuns::DropEmptyRuns() {
  std::erase_if(runs_, [](const Run& run) { return run.words.empty(); });
}

void SortedRuns::NoteNeedless(uint32_t ordinal) {
  const auto behind = std::ranges::upper_bound(runs_, ordinal, {}, &Run::first);
  Check(behind != runs_.begin() && !IsInTail(ordinal), "the item is in a run");
  std::prev(behind)->needless.push_back(ordinal);
}

// A larger share would mean fewer passes over a run, but more entries to free in one turn.
void SortedRuns::RemoveNeedless(const std::function<void(uint32_t)>& leave,
                                const Entries& entries) {
  constexpr size_t kShare = 8;
  for (auto& [first, words, needless] : runs_) {
    if (needless.size() * kShare < words.size()) continue;
    for (const uint32_t ordinal : std::exchange(needless, {})) leave(ordinal);
    std::erase_if(words,
                  [&](uint64_t word) { return entries[ItemOf(word, first).ordinal] == nullptr; });
    if (2 * words.size() < words.capacity()) words.shrink_to_fit();
  }
  DropEmptyRuns();
}

void SortedRuns::SortTail(const Entries& entries) {
  std::erase_if(tail_, [&](const Item& item) { return entries[item.ordinal] == nullptr; });
  if (tail_.empty()) return;
  Run run{.first = tail_[0].ordinal};
  const size_t end = size_t{tail_.back().ordinal} + 1;
  // The keys of a journal come in order, and are dear to compare: they share their prefix.
  const auto less = [&](const Item& a, const Item& b) { return Less(a, b, entries); };
  if (!std::ranges::is_sorted(tail_, less)) std::ranges::sort(tail_, less);
  run.words.reserve(tail_.size());
  for (const auto [prefix, ordinal] : tail_)
    run.words.push_back(prefix / kMaxRunItems * kMaxRunItems + (ordinal - run.first));
  tail_.clear();
  for (; !runs_.empty(); runs_.pop_back()) {
    Run& before = runs_.back();
    if (before.words.size() >= 2 * run.words.size() || end - before.first > kMaxRunItems) break;
    Merge(before, std::move(run), entries);
    run = std::move(before);
  }
  runs_.push_back(std::move(run));
}

void SortedRuns::Merge(Run& run, Run next, const Entries& entries) {
  for (uint64_t& word : next.words) word += next.first - run.first;
  const auto less = [&](uint64_t a, uint64_t b) {
    return Less(ItemOf(a, run.first), ItemOf(b, run.first), entries);
  };
  std::vector<uint64_t> merged;
  merged.reserve(run.words.size() + next.words.size());
  const auto overlap = std::ranges::upper_bound(run.words, next.words.front(), less);
  merged.assign(run.words.begin(), overlap);
  std::merge(overlap, run.words.end(), next.words.begin(), next.words.end(),
             std::back_inserter(merged), less);
  run.words = std::move(merged);
  run.needless.append_range(next.needless);
}

SortedRuns::Rest SortedRuns::From(const Run& run, std::string_view key, const Entries& entries) {
  const uint64_t prefix = PrefixOf(key) / kMaxRunItems;
  const auto from = std::ranges::partition_point(run.words, [&](uint64_t word) {
    const Item item = ItemOf(word, run.first);
    if (item.prefix != prefix) return item.prefix < prefix;
    return KeyOrder()(entries[item.ordinal]->key(), key);
  });
  return {run.first, {from, run.words.end()}};
}

// In one pass and without a copy of the runs: what a flush needs is a part of the node's memory.
std::vector<const Entry*> SortedRuns::Merged(const Entries& entries) const {
  Check(tail_.empty(), "the tail is sorted");
  const auto is_later = [&](Rest a, Rest b) { return Less(b.front(), a.front(), entries); };
  std::vector<Rest> rests;
  rests.reserve(runs_.size());
  for (const Run& run : runs_) rests.push_back({run.first, run.words});
  std::ranges::make_heap(rests, is_later);
  std::vector<const Entry*> merged;
  merged.reserve(entries.size());
  while (!rests.empty()) {
    std::ranges::pop_heap(rests, is_later);
    Rest& rest = rests.back();
    do {  // keys that have come in order need no heap
      merged.push_back(entries[rest.front().ordinal]);
      rest.pop_front();
    } while (!rest.empty() && (rests.size() == 1 || is_later(rests.front(), rest)));
    rest.empty() ? rests.pop_back() : void(std::ranges::push_heap(rests, is_later));
  }
  return merged;
}

}  // namespace cartwheel::storage
