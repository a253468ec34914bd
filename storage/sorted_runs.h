// The order of a layer's keys: sorted runs of (first key bytes, ordinal) pairs.
//
// New keys gather in a tail that is sorted when it is full and becomes a run; runs of equal size
// are merged, up to a bound. So adding a key costs a few dozen nanoseconds and never much at once,
// and a million keys are some twenty runs. The first bytes decide nearly all comparisons without
// looking at the entry.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string_view>
#include <vector>

#include "storage/entry.h"

namespace cartwheel::storage {

class SortedRuns {
 public:
  struct Item {
    uint64_t prefix;  // of the key, so that numbers compare as the bytes do
    uint32_t ordinal;
  };
  // Each key that is not flushed has a word in a run: six bytes of the key, and two for the
  // distance of its ordinal from `first`. A run's ordinals lie above those of the runs before it.
  struct Run {
    uint32_t first = 0;
    std::vector<uint64_t> words{};
    std::vector<uint32_t> needless{};
  };
  // The items of a run from some place on.
  struct Rest {
    uint32_t first;
    std::span<const uint64_t> words;

    bool empty() const { return words.empty(); }
    Item front() const { return ItemOf(words.front(), first); }
    void pop_front() { words = words.subspan(1); }
  };
  // By ordinal. Those that the items of runs name are there.
  using Entries = std::vector<Entry*>;

  static constexpr size_t kTailItems = 1024;
  static constexpr size_t kMaxRunItems = size_t{1} << 16;

  static uint64_t PrefixOf(std::string_view key);

  static bool Less(const Item& a, const Item& b, const Entries& entries);

  // A key that no item has, with the next ordinal.
  void Add(std::string_view key, uint32_t ordinal, const Entries& entries);
  // Takes out the items with ordinals from `first` on, `count` of them. Rare: passes over the tail,
  // and over runs if they were sorted into some.
  void RemoveFrom(uint32_t first, size_t count);
  // Makes a run of what is in the tail, so that all items are in runs.
  void SortTail(const Entries& entries);

  // ---- taking out single items

  bool IsInTail(uint32_t ordinal) const { return !tail_.empty() && ordinal >= tail_[0].ordinal; }
  bool has_tail() const { return !tail_.empty(); }
  // Takes the last item out of the tail. Others leave it in SortTail, if their entries are nullptr.
  void RemoveLast() { tail_.pop_back(); }
  // An item leaves its run only together with many others, since each later item has to move.
  void NoteNeedless(uint32_t ordinal);
  // Calls `leave` with each ordinal that was noted in a run with many of them. The items whose
  // entries it has set to nullptr are then taken out.
  void RemoveNeedless(const std::function<void(uint32_t ordinal)>& leave, const Entries& entries);

  const std::vector<Run>& runs() const { return runs_; }

  // Returns the items of the run whose keys are not less.
  static Rest From(const Run& run, std::string_view key, const Entries& entries);
  // The entries of all runs in the order of their keys, for a helper thread; the tail is empty.
  std::vector<const Entry*> Merged(const Entries& entries) const;

 private:
  static Item ItemOf(uint64_t word, uint32_t first) {
    return {word / kMaxRunItems, first + static_cast<uint16_t>(word)};
  }
  static void Merge(Run& run, Run next, const Entries& entries);
  void DropEmptyRuns();

  std::vector<Run> runs_;   // none empty
  std::vector<Item> tail_;  // the last ordinals, in their order; their prefixes have eight bytes
};

}  // namespace cartwheel::storage
