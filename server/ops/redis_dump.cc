#include "server/ops/redis_dump.h"

#include <cstdint>
#include <optional>
#include <utility>

#include "cluster/base/byte_fields.h"
#include "server/ops/dumped_collection.h"
#include "server/ops/dumped_filter.h"
#include "server/ops/dumped_stream.h"
#include "server/ops/json_dump.h"
#include "server/ops/rdb_objects.h"
#include "server/ops/rdb_strings.h"
#include "server/ops/restored_collection.h"
#include "server/text/crc64.h"

namespace cartwheel::server {
namespace {

constexpr uint8_t kFunctionLibrary = 0xf5;
constexpr uint64_t kRdbVersion = 10;
constexpr uint64_t kValkey9RdbVersion = 80;
// Valkey counts from 80 on, and Redis 8.8 is at 14. What a later one adds is a type of its own.
constexpr uint64_t kNewestRdbVersion = 99;
constexpr size_t kChecksumBytes = 8;

struct CheckedDump {
  std::string_view content;
  uint64_t version = 0;
};

// Returns nullopt if the payload is from a later version, or damaged.
std::optional<CheckedDump> CheckFooter(std::string_view payload) {
  if (payload.size() < kDumpFooterBytes) return std::nullopt;
  const size_t content = payload.size() - kDumpFooterBytes;
  cluster::ByteReader footer(payload.substr(content));
  const uint64_t version = footer.Little<2>();
  const uint64_t checksum = footer.U64();
  if (version > kNewestRdbVersion) return std::nullopt;
  if (checksum != Crc64(payload.substr(0, payload.size() - kChecksumBytes))) return std::nullopt;
  return CheckedDump{.content = payload.substr(0, content), .version = version};
}

// What the payload holds, if it is of a type that does not exist here.
std::optional<std::string> ForeignType(RdbObject object, uint64_t version) {
  switch (object) {
    case RdbObject::kModuleOld:
    case RdbObject::kModule: return "the value of a module";
    case RdbObject::kArray: return "an array";
    case RdbObject::kHashExpiringInValkey:
      if (version >= kValkey9RdbVersion) return std::nullopt;
      [[fallthrough]];
    case RdbObject::kHashOfReleaseCandidate: return "a hash of a release candidate of Redis 7.4";
    default: break;
  }
  if (object > RdbObject::kArray) return "a value of an unknown type";
  return std::nullopt;
}

uint64_t RdbVersionFor(RdbObject object) {
  switch (object) {
    case RdbObject::kStream3: return 11;       // Redis 7.2
    case RdbObject::kHashExpiring: return 12;  // Redis 7.4
    case RdbObject::kStream4: return 13;       // Redis 8.6
    case RdbObject::kHashExpiringInValkey: return kValkey9RdbVersion;
    default: return kRdbVersion;
  }
}

}  // namespace

void AppendDumpFooter(std::string& out) {
  const auto object = static_cast<RdbObject>(out.empty() ? '\0' : out[0]);
  cluster::ByteWriter(out).Little<2>(RdbVersionFor(object));
  cluster::ByteWriter(out).U64(Crc64(out));
}

std::string EncodeRedisDump(const cluster::Value& value, cluster::Collection* collection,
                            const EncodingLimits& limits) {
  std::string out;
  if (value.type == cluster::Type::kString) {
    out.push_back(static_cast<char>(RdbObject::kString));
    AppendRdbString(value.bytes, out);
  } else if (value.type == cluster::Type::kBloom) {
    BeginDumpedFilter(out);
    AppendDumpedFilter(value.bytes, out);
  } else if (value.type == cluster::Type::kJson) {
    BeginDumpedJson(out);
    AppendDumpedJson(JsonDocument(*collection), out);
  } else {
    AppendDumped(*collection, limits, out);
  }
  AppendDumpFooter(out);
  return out;
}

std::expected<RestoredValue, std::string> DecodeRedisDump(std::string_view payload,
                                                          size_t max_string_bytes, uint64_t random,
                                                          bool packs_arrays) {
  const std::optional<CheckedDump> dump = CheckFooter(payload);
  if (!dump) return std::unexpected(std::string(kDumpVersionOrChecksum));
  RdbReader in(dump->content);
  const RdbObject object{in.U8()};
  if (object == RdbObject::kNeverAssigned || object >= RdbObject::kFirstNoObject) {
    return std::unexpected(std::string(kDumpBadFormat));
  }
  if (const uint64_t id = object == RdbObject::kModule ? in.Length() : 0; IsKnownModule(id)) {
    ModuleReader fields(in, id, max_string_bytes);
    if (id - fields.version() == kJsonModule)
      return ReadDumpedJson(fields, payload.size(), random, packs_arrays);
    auto filter = ReadDumpedFilter(fields);
    if (!filter) return std::unexpected(std::string(filter.error()));
    return RestoredFilter{*std::move(filter)};
  }
  if (const auto foreign = ForeignType(object, dump->version)) {
    return std::unexpected(
        "ERR Only strings, lists, sets, sorted sets, hashes, streams, JSON and Bloom filters can "
        "be restored: "
        "the payload holds " +
        *foreign);
  }
  if (object == RdbObject::kString) {
    std::string value = in.String(max_string_bytes);
    if (in.ok() && in.empty()) return value;
    return std::unexpected(std::string(kDumpBadFormat));
  }
  auto collection = IsStream(object)
                        ? ReadDumpedStream(object, in, max_string_bytes, /*is_part=*/false)
                        : ReadDumped(object, in, max_string_bytes);
  if (!collection) return std::unexpected(std::string(collection.error()));
  return *std::move(collection);
}

std::expected<cluster::ElementsChange, std::string_view> DecodePartOfStream(
    std::string_view payload, size_t max_string_bytes) {
  const std::optional<CheckedDump> dump = CheckFooter(payload);
  if (!dump) return std::unexpected(kDumpVersionOrChecksum);
  RdbReader in(dump->content);
  const RdbObject object{in.U8()};
  if (!IsStream(object)) return std::unexpected(kDumpBadFormat);
  return ReadDumpedStream(object, in, max_string_bytes, /*is_part=*/true);
}

std::string EncodeFunctionsDump(std::span<const std::string_view> codes) {
  std::string out;
  for (const std::string_view code : codes) {
    out.push_back(static_cast<char>(kFunctionLibrary));
    AppendRdbString(code, out);
  }
  AppendDumpFooter(out);
  return out;
}

std::expected<std::vector<std::string>, std::string_view> DecodeFunctionsDump(
    std::string_view payload, size_t max_string_bytes) {
  const std::optional<CheckedDump> dump = CheckFooter(payload);
  if (!dump) return std::unexpected(kDumpVersionOrChecksum);
  RdbReader in(dump->content);
  std::vector<std::string> codes;
  while (!in.empty()) {
    if (in.U8() != kFunctionLibrary) return std::unexpected("ERR given type is not a function");
    codes.push_back(in.String(max_string_bytes));
    if (!in.ok()) return std::unexpected("ERR failed loading the given functions payload");
  }
  return codes;
}

}  // namespace cartwheel::server
