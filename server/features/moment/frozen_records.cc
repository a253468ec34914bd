#include "server/features/moment/frozen_records.h"

namespace cartwheel::server {

void FrozenRecords::BeforeChange(std::string_view store_key) {
  constexpr size_t kBytesOfNode = 128;
  if (has_snapshot()) return;
  const auto at = before_.lower_bound(store_key);
  if (at != before_.end() && at->first == store_key) return;
  const auto record = engine_.Get(storage::Keyspace::kData, store_key);
  before_.emplace_hint(at, store_key, record);
  bytes_ += kBytesOfNode + store_key.size() + record.value_or("").size();
}

void FrozenRecords::TakeSnapshot() {
  if (!has_snapshot()) snapshot_ = engine_.NewSnapshot();
}

std::optional<std::string_view> FrozenRecords::Get(std::string_view store_key) const {
  if (const auto found = before_.find(store_key); found != before_.end()) return found->second;
  return (has_snapshot() ? *snapshot_ : engine_).Get(storage::Keyspace::kData, store_key);
}

}  // namespace cartwheel::server
