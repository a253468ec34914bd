// Payloads of DUMP as hexadecimal digits, and what they hold.
//
//   EXPECT_EQ(HeldBy(FromHex("0201016100...")), "set a");
//   EXPECT_EQ(HeldBy(WithFooter("02010161")), "set a");
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "server/ops/collection_value.h"
#include "server/ops/encodings.h"
#include "server/ops/redis_dump.h"
#include "server/text/crc64.h"
#include "tests/cluster/plain_collection.h"
#include "tests/server/ops/hex.h"

namespace cartwheel::server {

inline constexpr size_t kStringLimit = 512UL << 20;

// The content of a payload with its checksum, which makes it one.
inline std::string WithChecksum(std::string payload) {
  uint64_t crc = Crc64(payload);
  for (int i = 0; i < 8; ++i, crc >>= 8) payload.push_back(static_cast<char>(crc));
  return payload;
}
inline std::string WithFooter(std::string_view hex, uint8_t version = 10) {
  return WithChecksum(FromHex(hex) + static_cast<char>(version) + '\0');
}

inline std::string DumpOfString(std::string_view value) {
  return EncodeRedisDump({.bytes = value}, nullptr, {});
}

using OwnedItems = std::vector<cluster::PlainCollection::Owned>;

inline std::string DumpOf(cluster::Type type, OwnedItems items, const EncodingLimits& limits = {}) {
  cluster::PlainCollection collection(type, std::move(items));
  return EncodeRedisDump({.type = type, .bytes = {}}, &collection, limits);
}

// In the order of the collection.
inline OwnedItems ItemsOf(const cluster::ElementsChange& elements) {
  OwnedItems items;
  for (const auto& put : elements.puts) {
    const bool scored = elements.type == cluster::Type::kSortedSet;
    items.push_back({.name = std::string(put.name),
                     .value = std::string(put.value),
                     .score = scored ? cluster::ScoreOf(put.order) : 0,
                     .expire_at = put.expire_at});
  }
  return cluster::PlainCollection(elements.type, std::move(items)).items();
}

// "string abc", "list a 1", "set a b", "zset a 1.5 b 2", "hash field value", or the error.
inline std::string HeldBy(std::string_view payload, size_t longest = kStringLimit) {
  const auto value = DecodeRedisDump(payload, longest);
  if (!value) return value.error();
  if (const auto* const text = std::get_if<std::string>(&*value)) return "string " + *text;
  const auto& elements = std::get<cluster::ElementsChange>(*value);
  std::string shown(NameOf(elements.type));
  for (const auto& [name, content, score, expire_at] : ItemsOf(elements)) {
    if (elements.type != cluster::Type::kList) shown += " " + name;
    if (elements.type == cluster::Type::kSortedSet) shown += " " + FormatScore(score);
    if (elements.type == cluster::Type::kList || elements.type == cluster::Type::kHash) {
      shown += " " + content;
    }
    if (expire_at != cluster::kNoExpiry) shown += " (expires)";
  }
  return shown;
}

}  // namespace cartwheel::server
