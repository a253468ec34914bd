#include "cluster/replica/field_reaper.h"

#include "cluster/record/small_collection.h"

namespace cartwheel::cluster {

std::vector<FieldReaper::Expired> FieldReaper::Find(int64_t now_ms, size_t limit) {
  std::vector<Expired> found;
  ExpiryIndex& index = records_->field_expiries();
  const std::vector<std::string> entries = index.Expired(now_ms, limit);
  for (const std::string& entry : entries) {
    if (!Load(entry)) continue;
    Expired& expired = found.emplace_back(record_.database(), std::string(record_.key()),
                                          std::vector<std::string>());
    SmallCollection(&record_.container, Type::kHash, {}).ForEach([&](const Item& field) {
      if (!IsExpired(field.expire_at, now_ms)) return;
      expired.fields.emplace_back(field.name);
      const ElementCounter* const counts =
          FindCounter(record_.container.element_counters, Type::kHash, field.name);
      expired.has_counts |= counts != nullptr && counts->counter.IsLive();
    });
    index.PassOver(entry);
    if (!again_at_ms_) again_at_ms_ = now_ms + kAgainAfterMs;
  }
  if (entries.size() < limit && again_at_ms_ && now_ms >= *again_at_ms_) {
    again_at_ms_.reset();
    index.LookAgainFrom(0);
  }
  GiveBackLarge(record_.store_key);
  return found;
}

// Loads the record of an index entry. Returns false, and drops the entry, if the entry is stale.
bool FieldReaper::Load(const std::string& entry) {
  const ExpiryEntry decoded = ExpiryEntry::Decode(entry);
  record_.store_key = decoded.store_key;
  if (decoded.expire_at != kNoExpiry && DecodeStoreKey(record_.store_key)) {
    records_->Load(record_);
    if (record_.fields_due == decoded.expire_at) return true;
  }
  records_->field_expiries().RemoveEntry(entry);
  return false;
}

}  // namespace cartwheel::cluster
