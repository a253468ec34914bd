#include "cluster/replica/large_collection_cache.h"

#include <utility>

namespace cartwheel::cluster {

LargeCollection* LargeCollectionCache::Find(std::string_view store_key) {
  if (open_.empty() || open_.front().store_key != store_key) {
    const auto found = by_key_.find(store_key);
    if (found == by_key_.end()) return nullptr;
    open_.splice(open_.begin(), open_, found->second);
  }
  open_.front().used_ms = now_ms_;
  return &open_.front();
}

LargeCollection& LargeCollectionCache::Add(std::string_view store_key) {
  Open& open = open_.emplace_front();
  open.store_key = store_key;
  open.used_ms = now_ms_;
  by_key_.emplace(open.store_key, open_.begin());
  NoteChange(open);
  return open;
}

void LargeCollectionCache::NoteChange(LargeCollection& large) {
  auto& open = static_cast<Open&>(large);
  if (!std::exchange(open.has_changed, true)) changed_.push_back(&open);
}

void LargeCollectionCache::Close(LargeCollection& large) {
  const auto at = by_key_.at(large.store_key);
  DropIndexes(large);
  if (std::exchange(at->has_changed, true)) std::erase(changed_, &*at);
  memory_ -= at->counted;
  by_key_.erase(large.store_key);
  closed_.splice(closed_.begin(), open_, at);
}

void LargeCollectionCache::DropIndexes(LargeCollection& large) {
  const auto drop = [this](OrderIndex index) {
    if (index.FreeSome()) garbage_.push_back(std::move(index));
  };
  drop(std::exchange(large.order, {}));
  for (OrderIndex& part : std::exchange(large.pending, {}).Release()) drop(std::move(part));
  large.order_survey = large.pending_survey = {};
}

void LargeCollectionCache::Stage(storage::Engine& engine) {
  for (Open* const open : changed_) {
    open->directory.Save(engine, open->store_key);
    open->has_changed = false;
    memory_ -= std::exchange(open->counted, open->memory_bytes());
    memory_ += open->counted;
  }
  changed_.clear();
  closed_.clear();
}

// A collection stays open after its last use for about ten times as long as its index takes to
// build. Otherwise a command on several keys could lose one index while it waits for the next.
void LargeCollectionCache::Trim(size_t bytes, int64_t now_ms) {
  // A tenth of the number of members that can be added to an order index in one millisecond.
  constexpr uint64_t kMembersInMs = 100;
  now_ms_ = now_ms;
  for (auto at = open_.end(); memory_ > bytes && at != open_.begin();) {
    Open& open = *--at;
    const uint64_t unused_ms = static_cast<uint64_t>(now_ms - open.used_ms);
    if (open.has_changed ||
        unused_ms <= (open.order.size() + open.directory.pages()) / kMembersInMs)
      continue;
    ++at;
    Close(open);
  }
}

void LargeCollectionCache::FreeSome() {
  if (!garbage_.empty() && !garbage_.back().FreeSome()) garbage_.pop_back();
}

}  // namespace cartwheel::cluster
