// The names of block records: the intents and outcomes of spanning blocks
// (docs/internals/spanning-blocks.md), and the job and the parcels of a restore
// (docs/internals/restores.md). Such a record is a string of database 0, so it is replicated,
// repaired and moved like any other. No client can name it, and it is neither counted, listed,
// evicted nor in the feed.
//
//   kBlockRecordPrefix, a hash tag in the key's partition, '}', u8 kind, u64 scope, u64 block,
//   u8 database, the key
#pragma once

#include <bitset>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/base/slot.h"
#include "cluster/record/value.h"

namespace cartwheel::cluster {

inline constexpr std::string_view kBlockRecordPrefix = "\377cartwheel:block:{";

inline bool IsBlockRecord(std::string_view key) {
  return key.starts_with(kBlockRecordPrefix[0]) && key.starts_with(kBlockRecordPrefix);
}

// The region whose teams decide on a block: the home, or the region of a client with DECIDE LOCAL.
using BlockScope = uint64_t;
inline constexpr BlockScope kHomeScope = 0;
BlockScope ScopeOfRegion(std::string_view region);

struct BlockRecordName {
  enum class Kind : uint8_t { kIntent = 1, kOutcome = 2, kJob = 3, kParcel = 4 };

  Kind kind = Kind::kIntent;
  BlockScope scope = kHomeScope;
  uint64_t block = 0;  // of a parcel: its load
  KeyRef ref;          // the key of an intent; for an outcome, a key of the team that keeps it

  std::string Encode() const;
  // Returns nullopt if `name` is none of a block record. The result has a view into `name`.
  static std::optional<BlockRecordName> Decode(std::string_view name);
  bool operator==(const BlockRecordName&) const = default;
};

// A cluster has one job at most.
std::string JobName();
// The parcels of one load are numbered from 0 in each partition.
std::string ParcelName(uint64_t load, Partition partition, uint64_t number);

// Whether the key is a block record with no value of a client in it. Such a record is stored even
// on a full disk, since a flush needs it in order to make room.
bool IsBookkeeping(std::string_view key);

// A pattern key stands for all keys of its database that match a pattern, whether they exist or
// not. A block holds one at each team while it lists keys. It has no record, but can have an
// intent:
//
//   kBlockRecordPrefix, a hash tag in the partition, "}*", the pattern
std::string PatternKey(Partition partition, std::string_view pattern);
// Returns nullopt if `key` is no pattern key.
std::optional<std::string_view> PatternIn(std::string_view key);

// A flush key stands for all keys that some databases have in one partition. It belongs to database
// 0, and has no record. An intent on it is an intent on all these keys, and deletes them:
//
//   kBlockRecordPrefix, a hash tag in the partition, "}!", a varint with a bit for each database
using DatabaseSet = std::bitset<kMaxDatabases>;
std::string FlushKey(Partition partition, DatabaseSet databases);
// Returns no database if `key` is no flush key.
DatabaseSet FlushedBy(std::string_view key);

// What an owner knows of the intents on a key. The greater value says more.
enum class IntentState : uint8_t {
  kNone,
  // A team of its block is cut off, and the block's writes all merge. So reads and writes that
  // merge go on beside it, as sloppy commands.
  kPassable,
  kPending,
  kStranded,  // a team of its block is cut off, so the commands on its key are refused
};

}  // namespace cartwheel::cluster
