#include "cluster/replica/reaper.h"

#include <algorithm>

#include "cluster/replica/counted.h"
#include "storage/keyed_hash.h"

namespace cartwheel::cluster {
namespace {

uint64_t IdOfExpiry(const KeyRef& ref, ExpireAt expire_at) {
  const uint64_t number = static_cast<uint64_t>(expire_at) * kMaxDatabases + ref.database;
  return storage::KeyedHash(ref.key) + number;
}

}  // namespace

std::vector<Reaper::Reaped> Reaper::Reap(int64_t now_ms, size_t limit) {
  if (!started_ms_) started_ms_ = now_ms;
  std::vector<Reaped> reaped;
  if (!is_active_) return reaped;
  ExpiryIndex& expiries = records_->expiries();
  const std::vector<std::string> entries = expiries.Expired(records_->ExpiredForAll(now_ms), limit);
  for (const std::string& entry : entries) {
    const bool is_there = records_->LoadExpiring(entry, record_);
    const bool is_told = is_there && HasTold(record_.ref(), record_.gone_at);
    if (is_there && Take(now_ms)) {
      if (!is_told) records_->feed().Note(record_.ref(), Cause::kExpired);
      reaped.push_back({record_.database(), std::string(record_.key())});
    }
    if (!records_->ownership().alone) expiries.PassOver(entry);
  }
  if (entries.size() < limit && again_at_ms_ && now_ms >= *again_at_ms_) {
    kept_before_ = std::exchange(kept_, {});
    again_at_ms_ = kept_before_.ids.empty() ? std::nullopt : std::optional(now_ms + kAgainAfterMs);
    expiries.LookAgainFrom(0);
  }
  return reaped;
}

// Removes the expired data of `record_`. Returns false if they stay: a node with peers only adds a
// collection, a counter or a number to `expired_collections_`.
bool Reaper::Take(int64_t now_ms) {
  if (records_->ownership().alone) {
    pages_->EraseRecord(record_);
    LargeCollection* const large =
        record_.container.paging ? pages_->Find(record_.store_key) : nullptr;
    if (large != nullptr)
      pages_->Clear(*large, ClearedDots(pages_->DotsAround(*large)), /*is_all=*/true);
    return true;
  }
  if (record_.container.HoldsCollection() || MayBeCounted(record_.container)) {
    const uint64_t in_pages =
        record_.container.paging ? pages_->Open(record_).directory.bytes() : 0;
    expired_collections_.push_back({record_.database(), std::string(record_.key()), record_.gone_at,
                                    record_.bytes + in_pages});
    if (!again_at_ms_) again_at_ms_ = now_ms + kAgainAfterMs;
    return false;
  }
  DiscardAll(record_.container);
  records_->Save(record_, now_ms);
  return true;
}

void Reaper::Keep(const ExpiredCollection& expired) {
  const KeyRef ref{expired.database, expired.key};
  if (!HasTold(ref, expired.expire_at)) records_->feed().Note(ref, Cause::kExpired);
  // Count the bytes of the collection's entry in the expiry index too.
  if (kept_.ids.insert(IdOfExpiry(ref, expired.expire_at)).second)
    kept_.bytes += expired.bytes + expired.key.size() + 2 * kEntryOverhead;
}

bool Reaper::HasTold(const KeyRef& ref, ExpireAt expire_at) const {
  if (!records_->ownership().alone && expire_at < started_ms_) return true;
  if (kept_.ids.empty() && kept_before_.ids.empty()) return false;
  const uint64_t id = IdOfExpiry(ref, expire_at);
  return kept_.ids.contains(id) || kept_before_.ids.contains(id);
}

uint64_t Reaper::CountExpired(Database database, int64_t now_ms) {
  const uint64_t expires = records_->counts()[database].expires;
  if (expires == 0 || !is_active_) return 0;
  const auto entries = records_->expiries().Until(now_ms, {}, kMostCounted);
  const auto count = std::ranges::count_if(entries, [database](const std::string& entry) {
    const auto parts = DecodeStoreKey(ExpiryEntry::Decode(entry).store_key);
    return parts && parts->database == database;
  });
  return std::min(static_cast<uint64_t>(count), expires);
}

std::optional<int64_t> Reaper::NextExpiry() {
  // If no key has an expiry, return early: that saves opening a cursor in each turn.
  const bool none =
      std::ranges::all_of(records_->counts(), [](const Counts& c) { return c.expires == 0; });
  if (none) return std::nullopt;
  const auto earliest = records_->expiries().Earliest();
  if (!earliest) return again_at_ms_;
  return std::min(*earliest + 1 - records_->ExpiredForAll(0), again_at_ms_.value_or(INT64_MAX));
}

}  // namespace cartwheel::cluster
