#include "cluster/record/session_context.h"

#include <utility>

#include "cluster/record/key_hash.h"

namespace cartwheel::cluster {

const Seen* SessionContext::Find(const KeyRef& ref) {
  if (places_.empty()) return nullptr;
  const auto found = places_.find(KeyHash()(ref));
  if (found == places_.end()) return nullptr;
  const Place place = found->second;
  const Entry& entry = entries_[place];
  if (entry.key != ref.key || entry.database != ref.database) return nullptr;
  Unlink(place);
  MakeNewest(place);
  return &entries_[place].seen;
}

// A new entry has the empty key and an empty `seen`. So joining is right for the empty key too.
[[gnu::flatten]] void SessionContext::Learn(const KeyRef& ref, const Seen& seen) {
  Entry& entry = Take(KeyHash()(ref));
  key_bytes_ += ref.key.size();
  if (entry.key == ref.key && entry.database == ref.database) {
    entry.seen.Join(seen);
    if (entry.confirmed != nullptr) entry.confirmed->Join(seen);
  } else {
    entry.database = ref.database;
    entry.key = ref.key;
    entry.seen = seen;
    entry.confirmed.reset();
  }
  while (size() > kMaxKeys || (key_bytes_ > kMaxKeyBytes && size() > 1)) ForgetOldest();
}

void SessionContext::LearnOpen(const KeyRef& ref, const Seen& seen) {
  const Seen* const known = Find(ref);
  auto confirmed = known == nullptr ? std::make_unique<Seen>() : std::move(newest().confirmed);
  if (confirmed == nullptr) confirmed = std::make_unique<Seen>(*known);
  Learn(ref, seen);
  newest().confirmed = std::move(confirmed);
}

void SessionContext::DropOpen(const KeyRef& ref) {
  if (Find(ref) == nullptr || newest().confirmed == nullptr) return;
  newest().seen = std::move(*std::exchange(newest().confirmed, nullptr));
}

// Returns an entry for `hash` and makes it the newest. Another key with that hash is forgotten.
SessionContext::Entry& SessionContext::Take(uint64_t hash) {
  if (entries_.empty()) entries_.emplace_back();
  const auto [at, is_new] = places_.try_emplace(hash);
  if (!is_new) {
    key_bytes_ -= entries_[at->second].key.size();
    Unlink(at->second);
  } else if (!free_.empty()) {
    at->second = free_.back();
    free_.pop_back();
  } else {
    at->second = static_cast<Place>(entries_.size());
    entries_.emplace_back();
  }
  MakeNewest(at->second);
  entries_[at->second].hash = hash;
  return entries_[at->second];
}

void SessionContext::Unlink(Place place) {
  const Entry& entry = entries_[place];
  entries_[entry.newer].older = entry.older;
  entries_[entry.older].newer = entry.newer;
}

void SessionContext::MakeNewest(Place place) {
  Entry& ends = entries_.front();
  entries_[place].older = ends.older;
  entries_[place].newer = 0;
  entries_[ends.older].newer = place;
  ends.older = place;
}

void SessionContext::ForgetOldest() {
  const Place place = entries_.front().newer;
  Unlink(place);
  Entry& oldest = entries_[place];
  key_bytes_ -= oldest.key.size();
  places_.erase(oldest.hash);
  oldest.key.clear();
  constexpr size_t kKeptForNext = 64;
  if (oldest.key.capacity() > kKeptForNext) oldest.key.shrink_to_fit();
  oldest.seen = {};
  oldest.confirmed.reset();
  free_.push_back(place);
  // The next request will probably forget the key that is now the oldest, and change a link in the
  // entry after it. So both entries are prefetched.
  const Entry& next = entries_[entries_.front().newer];
  __builtin_prefetch(&next.seen.counter);
  __builtin_prefetch(&entries_[next.newer]);
}

}  // namespace cartwheel::cluster
