#include "cluster/record/block_record.h"

#include <algorithm>
#include <array>
#include <utility>

#include <xxhash.h>

#include "cluster/base/byte_fields.h"
#include "cluster/base/ring_hash.h"
#include "cluster/base/slot.h"

namespace cartwheel::cluster {
namespace {

constexpr std::string_view kBeforePattern = "}*";
constexpr std::string_view kBeforeDatabases = "}!";

// Returns the smallest number whose digits are a hash tag in the partition. The key's own tag would
// not do: a key without a tag may contain '}'.
std::string TagIn(Partition partition) {
  static std::array<uint32_t, kPartitions> numbers{};
  static std::optional<RingHash> found_for;
  if (std::exchange(found_for, RingHashInUse()) != RingHashInUse()) {
    PartitionSet found;
    for (uint32_t number = 0; !found.all(); ++number) {
      const Partition its = PartitionOfKey(std::to_string(number));
      if (!found[its]) numbers[its] = number;
      found.set(its);
    }
  }
  return std::to_string(numbers[partition]);
}

// Returns what follows the hash tag and `mark` in a hidden key, or nullopt if it has no such mark.
std::optional<std::string_view> BehindMark(std::string_view key, std::string_view mark) {
  if (!IsBlockRecord(key)) return std::nullopt;
  key.remove_prefix(std::min(key.find('}'), key.size()));
  return key.starts_with(mark) ? std::optional(key.substr(mark.size())) : std::nullopt;
}

}  // namespace

BlockScope ScopeOfRegion(std::string_view region) {
  return XXH3_64bits(region.data(), region.size()) | 1;
}

std::string BlockRecordName::Encode() const {
  std::string name(kBlockRecordPrefix);
  name.append(TagIn(PartitionOfKey(ref.key))).push_back('}');
  ByteWriter(name).U8(static_cast<uint8_t>(kind)).U64(scope).U64(block).U8(ref.database);
  name.append(ref.key);
  return name;
}

std::optional<BlockRecordName> BlockRecordName::Decode(std::string_view name) {
  const size_t tag_end = name.find('}');
  if (!IsBlockRecord(name) || tag_end == std::string_view::npos) return std::nullopt;
  ByteReader in(name.substr(tag_end + 1));
  const BlockRecordName decoded{.kind = static_cast<Kind>(in.U8()),
                                .scope = in.U64(),
                                .block = in.U64(),
                                .ref = {.database = in.U8(), .key = in.Rest()}};
  const bool is_known = decoded.kind >= Kind::kIntent && decoded.kind <= Kind::kParcel;
  if (!in.ok() || !is_known || decoded.ref.database >= kMaxDatabases) return std::nullopt;
  return decoded;
}

std::string JobName() {
  const std::string key = '{' + TagIn(0) + '}';
  return BlockRecordName{.kind = BlockRecordName::Kind::kJob, .ref = {0, key}}.Encode();
}

std::string ParcelName(uint64_t load, Partition partition, uint64_t number) {
  const std::string key = '{' + TagIn(partition) + '}' + std::to_string(number);
  return BlockRecordName{BlockRecordName::Kind::kParcel, kHomeScope, load, {0, key}}.Encode();
}

bool IsBookkeeping(std::string_view key) {
  using enum BlockRecordName::Kind;
  const auto name = BlockRecordName::Decode(key);
  return name && (name->kind == kOutcome || name->kind == kJob || IsBlockRecord(name->ref.key));
}

std::string PatternKey(Partition partition, std::string_view pattern) {
  std::string key(kBlockRecordPrefix);
  key.append(TagIn(partition)).append(kBeforePattern).append(pattern);
  return key;
}

std::optional<std::string_view> PatternIn(std::string_view key) {
  return BehindMark(key, kBeforePattern);
}

std::string FlushKey(Partition partition, DatabaseSet databases) {
  std::string key(kBlockRecordPrefix);
  key.append(TagIn(partition)).append(kBeforeDatabases);
  ByteWriter(key).Varint(databases.to_ulong());
  return key;
}

DatabaseSet FlushedBy(std::string_view key) {
  const auto databases = BehindMark(key, kBeforeDatabases);
  return databases ? ByteReader(*databases).Varint() : 0;
}

}  // namespace cartwheel::cluster
