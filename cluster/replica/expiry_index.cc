#include "cluster/replica/expiry_index.h"

#include <algorithm>

#include "cluster/base/encoding.h"
#include "cluster/record/store_key.h"

namespace cartwheel::cluster {
namespace {

using storage::Keyspace;

}  // namespace

ExpiryEntry ExpiryEntry::Decode(std::string_view bytes) {
  if (bytes.size() < kExpiryBytes) return {};
  return {static_cast<ExpireAt>(LoadBig<kExpiryBytes>(bytes.data())), bytes.substr(kExpiryBytes)};
}

ExpiryIndex::ExpiryIndex(storage::Engine& engine, Of of)
    : engine_(&engine),
      keyspace_(of == Of::kKeys ? Keyspace::kExpiry : Keyspace::kMeta),
      prefix_(of == Of::kKeys ? "" : kFieldsPrefix) {}

std::string_view ExpiryIndex::Key(ExpireAt expire_at, std::string_view store_key) {
  key_.resize(prefix_.size() + kExpiryBytes);
  StoreBig<kExpiryBytes>(static_cast<uint64_t>(expire_at),
                         std::ranges::copy(prefix_, key_.data()).out);
  key_.append(store_key);
  return key_;
}

void ExpiryIndex::Add(ExpireAt expire_at, std::string_view store_key, bool comes_back) {
  none_before_ = std::min(none_before_, expire_at);
  const std::string_view key = Key(expire_at, store_key);
  comes_back ? engine_->PutRemains(keyspace_, key, {}) : engine_->Insert(keyspace_, key, {});
}

void ExpiryIndex::Remove(ExpireAt expire_at, std::string_view store_key) {
  engine_->Delete(keyspace_, Key(expire_at, store_key));
}

bool ExpiryIndex::Contains(ExpireAt expire_at, std::string_view store_key) {
  return engine_->Get(keyspace_, Key(expire_at, store_key)).has_value();
}

std::unique_ptr<storage::Cursor> ExpiryIndex::Behind(std::string_view after) {
  auto cursor = engine_->NewCursor(keyspace_);
  cursor->Seek(std::string(prefix_).append(after));
  if (!after.empty() && EntryAt(*cursor) == after) cursor->Next();
  return cursor;
}

// Returns nullopt at the end of the index.
std::optional<std::string_view> ExpiryIndex::EntryAt(const storage::Cursor& cursor) const {
  if (!cursor.Valid() || !cursor.key().starts_with(prefix_)) return std::nullopt;
  return cursor.key().substr(prefix_.size());
}

std::optional<ExpireAt> ExpiryIndex::Earliest() {
  const auto cursor = Behind(passed_over_);
  const auto entry = EntryAt(*cursor);
  if (!entry) return std::nullopt;
  return ExpiryEntry::Decode(*entry).expire_at;
}

std::vector<std::string> ExpiryIndex::Expired(int64_t now_ms, size_t limit) {
  // A cursor in kMeta has to sort what each commit writes there, so it is not made in vain.
  if (prefix_.empty()) return Until(now_ms, passed_over_, limit);
  if (now_ms > none_before_) none_before_ = Earliest().value_or(kMaxExpireAt);
  return now_ms > none_before_ ? Until(now_ms, passed_over_, limit) : std::vector<std::string>();
}

std::vector<std::string> ExpiryIndex::First(std::string_view after, size_t limit) {
  return Until(kMaxExpireAt + 1, after, limit);
}

std::vector<std::string> ExpiryIndex::Until(ExpireAt end, std::string_view after, size_t limit) {
  std::vector<std::string> entries;
  for (const auto cursor = Behind(after); entries.size() < limit; cursor->Next()) {
    const auto entry = EntryAt(*cursor);
    // Not IsExpired: what reads as time 0 is no entry and has to go.
    if (!entry || ExpiryEntry::Decode(*entry).expire_at >= end) break;
    entries.emplace_back(*entry);
  }
  return entries;
}

void ExpiryIndex::LookAgainFrom(ExpireAt expire_at) {
  none_before_ = std::min(none_before_, expire_at);
  if (passed_over_.empty() || expire_at > ExpiryEntry::Decode(passed_over_).expire_at) return;
  passed_over_.clear();
  none_before_ = 0;
}

void ExpiryIndex::RemoveEntry(std::string_view entry) {
  engine_->Delete(keyspace_, std::string(prefix_).append(entry));
}

void ExpiryIndex::RemoveDatabase(Database database) {
  // A write invalidates the cursor, so look and delete in turns of a size that memory does not
  // feel.
  constexpr size_t kTurn = 1024;
  for (auto entries = First("", kTurn); !entries.empty(); entries = First(entries.back(), kTurn)) {
    for (const std::string& entry : entries) {
      const auto parts = DecodeStoreKey(ExpiryEntry::Decode(entry).store_key);
      if (parts && parts->database == database) RemoveEntry(entry);
    }
  }
}

void ExpiryIndex::RemoveAll() {
  LookAgainFrom(0);
  if (prefix_.empty()) return engine_->DeleteRange(keyspace_, {}, {});
  if (!Earliest()) return;
  std::string end(prefix_);
  ++end.back();
  engine_->DeleteRange(keyspace_, prefix_, end);
}

}  // namespace cartwheel::cluster
