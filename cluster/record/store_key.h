// The byte string under which a key's record is stored: big-endian slot, database, XXH3-64 of the
// key, the key.
//
// So a slot is one contiguous range of the store (a partition too, and later a Merkle leaf), and
// within one slot and database keys stand in hash order, which a stateless SCAN cursor can name.
//
// Pages stand behind the keys of their slot: slot, 16 + database, the hash plus an offset, the
// range (page_range.h), the key. The offset spreads a large collection over the slot's Merkle
// leaves.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/base/encoding.h"
#include "cluster/base/scan_place.h"
#include "cluster/base/slot.h"
#include "cluster/record/page_range.h"
#include "cluster/record/value.h"

namespace cartwheel::cluster {

inline constexpr size_t kSlotAndDatabaseBytes = 2 + 1;
inline constexpr size_t kStoreKeyPrefix = kSlotAndDatabaseBytes + 8;

struct StoreKeyParts {
  Slot slot;
  Database database;
  uint64_t hash;  // XXH3-64 of `key`; of a page, with its offset
  std::string_view key;
  std::optional<PageRange> page{};
};

// The slot that a store key begins with.
inline Slot SlotIn(std::string_view store_key) {
  return static_cast<Slot>(LoadBig<2>(store_key.data()));
}

// Where a listing of its database shows the key.
ScanPlace PlaceOfKey(std::string_view key);

// Writes kStoreKeyPrefix bytes more than the key has, and returns their end.
char* PutStoreKey(const KeyRef& ref, char* at);
// Overwrites `out`, whose capacity is reused.
void EncodeStoreKey(const KeyRef& ref, std::string& out);
// The same of a page; `root` is the store key of its key.
void EncodePageKey(std::string_view root, PageRange range, std::string& out);
inline bool IsPageKey(std::string_view store_key) {
  return static_cast<Database>(store_key[2]) >= kMaxDatabases;
}
// What stands for the database in the store keys of its pages.
constexpr Database PagesOf(Database database) {
  return kMaxDatabases + database;
}

// nullopt when the bytes are no store key (too short, slot or database out of range). `key` is a
// view.
std::optional<StoreKeyParts> DecodeStoreKey(std::string_view bytes);

// Whether the hash in the store key is that of its key. That never holds for a page's store key.
bool HasHashOfItsKey(std::string_view store_key);

// By what a usage sketch (usage_sketch.h) knows the key. `store_key` is one.
uint64_t UseHashOf(std::string_view store_key);
uint64_t UseHashOf(const KeyRef& ref);

// The smallest store key of (slot, database, hash): where a seek starts.
std::string StoreKeyPrefix(Slot slot, Database database, uint64_t hash);

}  // namespace cartwheel::cluster
