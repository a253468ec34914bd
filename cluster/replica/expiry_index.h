// The store's records that expire, soonest first: entries of big-endian u48 expiry time and store
// key in the keyspace kExpiry, without a value. A second index has the records and pages with
// fields that expire, each by its first one. Its entries are in kMeta, behind kFieldsPrefix.
//
// The RecordStore changes a record and its entry in the same batch. An entry may still be stale,
// since the expiry of a damaged record is not known when it is replaced: before acting on an entry,
// compare it with the record.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/record/value.h"
#include "storage/engine.h"

namespace cartwheel::cluster {

// Never trusts the bytes: those that are no entry read as the earliest of all, of an empty store
// key, so that they are met and dropped first.
struct ExpiryEntry {
  ExpireAt expire_at = kNoExpiry;
  std::string_view store_key;  // a view into the entry's bytes

  static ExpiryEntry Decode(std::string_view bytes);
};

class ExpiryIndex {
 public:
  enum class Of : uint8_t { kKeys, kFields };
  static constexpr std::string_view kFieldsPrefix = "hexpire";

  explicit ExpiryIndex(storage::Engine& engine, Of of = Of::kKeys);

  // `comes_back`: the entry was there before, and may still be. A full disk takes it too.
  void Add(ExpireAt expire_at, std::string_view store_key, bool comes_back = false);
  void Remove(ExpireAt expire_at, std::string_view store_key);
  bool Contains(ExpireAt expire_at, std::string_view store_key);

  // The time of the first entry that is not passed over.
  std::optional<ExpireAt> Earliest();
  // At most `limit` of these whose time has come, soonest first, as stored.
  std::vector<std::string> Expired(int64_t now_ms, size_t limit);
  // Earliest and Expired go on behind this entry, as records before it may stay although they have
  // expired, ...
  void PassOver(std::string_view entry) { passed_over_ = entry; }
  // ... until an entry of that time or later may have come among them.
  void LookAgainFrom(ExpireAt expire_at);
  // At most `limit` entries whatever their time, behind the entry `after`, which may be gone;
  // empty: from the first on.
  std::vector<std::string> First(std::string_view after, size_t limit);
  // The same of those before `end`.
  std::vector<std::string> Until(ExpireAt end, std::string_view after, size_t limit);
  void RemoveEntry(std::string_view entry);

  // Removes every entry of a database. Reads the whole index: entries stand in order of time.
  void RemoveDatabase(Database database);
  void RemoveAll();

 private:
  std::string_view Key(ExpireAt expire_at, std::string_view store_key);
  std::unique_ptr<storage::Cursor> Behind(std::string_view after);
  std::optional<std::string_view> EntryAt(const storage::Cursor& cursor) const;

  storage::Engine* engine_;
  storage::Keyspace keyspace_;
  std::string_view prefix_;
  ExpireAt none_before_ = 0;  // behind passed_over_; it saves Expired a cursor
  std::string passed_over_;   // up to this entry; empty: none
  std::string key_;           // scratch, reused
};

}  // namespace cartwheel::cluster
