// Holds entries that are added in the order of their ids, and that end in about that order. An
// entry is *open* until it has ended. These entries have nothing to do with those of a team's log.
//
// All entries are in one vector, so adding one rarely allocates and finding one needs no hash. An
// entry that has ended stays in the vector until Compact removes it.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "cluster/base/buffer_shrink_policy.h"

namespace cartwheel::cluster {

// `Entry` has the fields `id` and `has_ended`.
template <typename Entry>
class InFlightTable {
 public:
  using Id = decltype(Entry::id);

  // Appends a new entry. The caller must give it an id above all earlier ones. The call invalidates
  // all pointers and references to other entries.
  Entry& Add() {
    ++open_;
    return entries_.emplace_back();
  }
  // Returns the first entry whose id is not below `id`, or nullptr if that entry has ended or there
  // is none.
  Entry* From(Id id) {
    if (entries_.empty() || id > entries_.back().id) return nullptr;
    // The ids of the newest entries mostly have no gaps. So first guess the position from the
    // distance to the last id, and search only if the guess is wrong.
    const uint64_t behind = static_cast<uint64_t>(entries_.back().id) - static_cast<uint64_t>(id);
    Entry* entry = behind < entries_.size() ? &entries_.back() - behind : entries_.data();
    if (entry->id != id) entry = &*std::ranges::lower_bound(entries_, id, {}, &Entry::id);
    return entry->has_ended ? nullptr : entry;
  }
  Entry* Find(Id id) {
    Entry* const entry = From(id);
    return entry != nullptr && entry->id == id ? entry : nullptr;
  }
  void End(Entry& entry) {
    entry.has_ended = true;
    --open_;
  }
  // Removes the ended entries if no entry is open, or if the ended ones are many and far outnumber
  // the open ones. Returns whether it has removed any. Call it once in each turn.
  bool Compact() {
    constexpr size_t kFew = 64;
    const size_t used = entries_.size();
    const bool is_too_large = slack_.IsTooMuch(used, entries_.capacity());
    if (open_ > 0 && used < kFew + 4 * open_) return false;
    std::erase_if(entries_, [](const Entry& entry) { return entry.has_ended; });
    if (entries_.empty() && is_too_large) entries_.shrink_to_fit();
    return used > 0;
  }

  size_t size() const { return open_; }
  bool empty() const { return open_ == 0; }
  // Returns all entries in the vector, including those that have ended but are not removed yet.
  std::vector<Entry>& all() { return entries_; }
  const std::vector<Entry>& all() const { return entries_; }

 private:
  std::vector<Entry> entries_;
  size_t open_ = 0;
  BufferShrinkPolicy slack_;
};

}  // namespace cartwheel::cluster
