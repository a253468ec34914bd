// Redis's own serialization of a value, as DUMP gives it and RESTORE takes it:
//
//   u8   type and form of the value: see rdb_objects.h
//   ...  the value
//   u16  RDB version, little endian (10: Redis 7.0, unless the form is a later one)
//   u64  CRC-64 of everything above, little endian
//
// Payloads are the same bytes as those of a Redis 7.0 in its default configuration, as far as
// payload_budget.h lets them be compressed. The same value always gives the same payload.
#pragma once

#include <cstddef>
#include <expected>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "cluster/record/collection.h"
#include "cluster/record/elements_change.h"
#include "cluster/record/value.h"
#include "server/ops/encoding_limits.h"

namespace cartwheel::server {

inline constexpr std::string_view kDumpVersionOrChecksum =
    "ERR DUMP payload version or checksum are wrong";
inline constexpr std::string_view kDumpBadFormat = "ERR Bad data format";
// The limits are those of payload_budget.h.
inline constexpr std::string_view kDumpTooManyItems =
    "ERR The payload holds more than a payload of its size may: beyond 1048576 elements or 512 MiB "
    "it needs a byte for each element and for each 8 bytes";

// `collection`: what the value holds; not looked at for a string.
std::string EncodeRedisDump(const cluster::Value& value, cluster::Collection* collection,
                            const EncodingLimits& limits);

// Makes a payload of a type and its value.
inline constexpr size_t kDumpFooterBytes = 10;
void AppendDumpFooter(std::string& out);

struct RestoredFilter {
  std::string bytes;
};
// A string, a collection that replaces what the key held, or a Bloom filter.
using RestoredValue = std::variant<std::string, cluster::ElementsChange, RestoredFilter>;

// Takes payloads of Redis up to 8 and Valkey up to 9, and trusts none of their bytes. On an error
// one of the replies above, or one that names the type that does not exist here. A payload with a
// string longer than `max_string_bytes` is a bad format. `random` is for the ids in a document, and
// `packs_arrays` as in JsonRules.
std::expected<RestoredValue, std::string> DecodeRedisDump(std::string_view payload,
                                                          size_t max_string_bytes,
                                                          uint64_t random = 0,
                                                          bool packs_arrays = true);

// Takes a payload with some of the nodes of a stream (dumped_stream.h).
std::expected<cluster::ElementsChange, std::string_view> DecodePartOfStream(
    std::string_view payload, size_t max_string_bytes);

// FUNCTION DUMP: for each library 0xf5 and its code as a string, then the same end.
std::string EncodeFunctionsDump(std::span<const std::string_view> codes);
// FUNCTION RESTORE. On an error Redis's reply.
std::expected<std::vector<std::string>, std::string_view> DecodeFunctionsDump(
    std::string_view payload, size_t max_string_bytes);

}  // namespace cartwheel::server
