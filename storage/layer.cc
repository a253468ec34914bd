#include "storage/layer.h"

#include <utility>

#include "storage/discard_pages.h"

namespace cartwheel::storage {

void Layer::Add(std::string_view key, Entry* entry) {
  constexpr size_t kManyEntries = 1 << 16;
  if (entries_.size() == entries_.capacity() && entries_.size() >= kManyEntries) [[unlikely]] {
    std::vector<Entry*> grown;
    grown.reserve(2 * entries_.size());
    grown.append_range(entries_);
    DiscardPages(entries_);
    entries_ = std::move(grown);
  }
  entry->ordinal = static_cast<uint32_t>(entries_.size());
  entries_.push_back(entry);
  runs_.Add(key, entry->ordinal, entries_);
  if (!entry->is_tombstone()) gaps_.Fill(key);
}

void Layer::Replace(std::string_view key, const Entry& old, Entry* fresh) {
  fresh->ordinal = old.ordinal;
  entries_[old.ordinal] = fresh;
  if (!fresh->is_tombstone()) gaps_.Fill(key);
}

void Layer::Truncate(size_t size) {
  if (size == entries_.size()) return;
  gaps_.Clear();
  runs_.RemoveFrom(static_cast<uint32_t>(size), entries_.size() - size);
  entries_.resize(size);
}

void Layer::RemoveNeedless(std::span<Entry* const> tombstones,
                           const std::function<bool(Entry*)>& take) {
  // The key may have been written again since it was noted, or have been noted twice.
  const auto leave = [&](uint32_t ordinal) {
    Entry*& entry = entries_[ordinal];
    if (entry != nullptr && entry->is_tombstone() && take(entry)) entry = nullptr;
  };
  bool is_any_in_run = false;
  for (const Entry* const tombstone : tombstones) {
    const uint32_t ordinal = tombstone->ordinal;
    const bool is_in_tail = runs_.IsInTail(ordinal);
    is_in_tail ? leave(ordinal) : runs_.NoteNeedless(ordinal);
    is_any_in_run |= !is_in_tail;
  }
  for (; runs_.has_tail() && entries_.back() == nullptr; entries_.pop_back()) runs_.RemoveLast();
  if (is_any_in_run) runs_.RemoveNeedless(leave, entries_);
}

const Entry* Layer::Find(std::string_view key) const {
  runs_.SortTail(entries_);
  for (const SortedRuns::Run& run : runs_.runs()) {
    const SortedRuns::Rest rest = SortedRuns::From(run, key, entries_);
    if (rest.empty()) continue;
    const Entry* entry = entries_[rest.front().ordinal];
    if (!entry->HasKey(key)) continue;
    return ranges_.Hides(key, entry->sequence()) ? nullptr : entry;
  }
  return nullptr;
}

std::vector<const Entry*> Layer::Sorted() const {
  std::vector<const Entry*> sorted = runs_.Merged(entries_);
  if (ranges_.empty()) return sorted;
  std::erase_if(sorted,
                [&](const Entry* entry) { return ranges_.Hides(entry->key(), entry->sequence()); });
  return sorted;
}

Layer::Iterator::Iterator(const Layer& layer) : layer_(layer) {
  layer_.runs_.SortTail(layer_.entries_);
}

void Layer::Iterator::Seek(std::string_view key) {
  rests_.clear();
  for (const SortedRuns::Run& run : layer_.runs_.runs()) {
    const SortedRuns::Rest rest = SortedRuns::From(run, key, layer_.entries_);
    if (!rest.empty()) rests_.push_back(rest);
  }
  Settle();
}

void Layer::Iterator::Next() {
  rests_[smallest_].pop_front();
  Settle();
}

// Finds the smallest of the runs' next entries that no range hides.
void Layer::Iterator::Settle() {
  for (;; rests_[smallest_].pop_front()) {
    std::optional<SortedRuns::Item> best;
    for (size_t i = 0; i < rests_.size(); ++i) {
      const SortedRuns::Rest& rest = rests_[i];
      if (rest.empty() || (best && !SortedRuns::Less(rest.front(), *best, layer_.entries_)))
        continue;
      best = rest.front();
      smallest_ = i;
    }
    entry_ = best ? layer_.entries_[best->ordinal] : nullptr;
    if (entry_ == nullptr) return;
    key_.emplace(*entry_);
    if (layer_.ranges_.empty() || !layer_.ranges_.Hides(*key_, entry_->sequence())) return;
  }
}

}  // namespace cartwheel::storage
