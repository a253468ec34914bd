#include "cluster/record/store_key.h"

#include <bit>
#include <utility>

#include <xxhash.h>

#include "cluster/base/byte_fields.h"
#include "cluster/base/encoding.h"

namespace cartwheel::cluster {
namespace {

constexpr size_t kDatabaseAt = 2;
constexpr size_t kHashAt = kSlotAndDatabaseBytes;
constexpr uint64_t kGoldenRatio = 0x9e37'79b9'7f4a'7c15;

void StorePrefix(Slot slot, Database database, uint64_t hash, char* at) {
  StoreBig<2>(slot, at);
  at[kDatabaseAt] = static_cast<char>(database);
  StoreBig<8>(hash, at + kHashAt);
}

}  // namespace

ScanPlace PlaceOfKey(std::string_view key) {
  return PlaceOf(SlotOf(key), XXH3_64bits(key.data(), key.size()));
}

char* PutStoreKey(const KeyRef& ref, char* at) {
  StorePrefix(SlotOf(ref.key), ref.database, XXH3_64bits(ref.key.data(), ref.key.size()), at);
  return PutBytes(ref.key, at + kStoreKeyPrefix);
}

void EncodeStoreKey(const KeyRef& ref, std::string& out) {
  out.resize_and_overwrite(kStoreKeyPrefix + ref.key.size(),
                           [&ref](char* begin, size_t) { return PutStoreKey(ref, begin) - begin; });
}

// Neighbours lie together. The places of a list are dense: 2^22 pushes go once around the hashes,
// and so do 2^16 chunks.
void EncodePageKey(std::string_view root, PageRange range, std::string& out) {
  const ItemPlace first = range.first;
  const bool is_of_chunks = first > kFirstFilterPlace && first < kFirstListPlace;
  const int turn = is_of_chunks ? 48 : QuarterOf(Type::kList).Has(first) ? 24 : 2;
  const uint64_t offset =
      std::rotl(first.coarse, turn) + std::byteswap(first.fine) * kGoldenRatio + first.tiebreak;
  out.resize_and_overwrite(root.size() + kMostRangeBytes, [&](char* begin, size_t) {
    StorePrefix(SlotIn(root), PagesOf(static_cast<Database>(root[kDatabaseAt])),
                LoadBig<8>(root.data() + kHashAt) + offset, begin);
    char* at = begin + kStoreKeyPrefix;
    PutRange(range, [&at](uint64_t word) {
      StoreBig<sizeof(word)>(word, std::exchange(at, at + sizeof(word)));
    });
    return PutBytes(root.substr(kStoreKeyPrefix), at) - begin;
  });
}

std::optional<StoreKeyParts> DecodeStoreKey(std::string_view bytes) {
  if (bytes.size() < kStoreKeyPrefix) return std::nullopt;
  StoreKeyParts parts{.slot = static_cast<Slot>(LoadBig<2>(bytes.data())),
                      .database = static_cast<Database>(bytes[kDatabaseAt]),
                      .hash = LoadBig<8>(bytes.data() + kHashAt),
                      .key = bytes.substr(kStoreKeyPrefix)};
  if (parts.slot >= kSlotCount || parts.database >= PagesOf(kMaxDatabases)) return std::nullopt;
  if (parts.database < kMaxDatabases) return parts;
  ByteReader in(parts.key);
  parts.page = TakeRange([&in] { return std::byteswap(in.U64()); });
  if (!in.ok() || !IsPageRange(*parts.page)) return std::nullopt;
  parts.database -= kMaxDatabases;
  parts.key = in.Rest();
  return parts;
}

bool HasHashOfItsKey(std::string_view store_key) {
  if (store_key.size() < kStoreKeyPrefix) return false;
  const std::string_view key = store_key.substr(kStoreKeyPrefix);
  return LoadBig<8>(store_key.data() + kHashAt) == XXH3_64bits(key.data(), key.size());
}

// The same key of two databases is two keys.
uint64_t UseHashOf(std::string_view store_key) {
  return LoadBig<8>(store_key.data() + kHashAt) +
         static_cast<uint8_t>(store_key[kDatabaseAt]) * kGoldenRatio;
}

uint64_t UseHashOf(const KeyRef& ref) {
  return XXH3_64bits(ref.key.data(), ref.key.size()) + ref.database * kGoldenRatio;
}

std::string StoreKeyPrefix(Slot slot, Database database, uint64_t hash) {
  std::string prefix(kStoreKeyPrefix, '\0');
  StorePrefix(slot, database, hash, prefix.data());
  return prefix;
}

}  // namespace cartwheel::cluster
