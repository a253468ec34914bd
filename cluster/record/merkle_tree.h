// A tree of digests over the records that a replica holds of one partition (a Merkle tree, as in
// the Dynamo paper, 4.7). Two replicas with equal trees hold the same live data. If the trees
// differ, a few kilobytes of digests show in which keys.
//
// A leaf covers the keys with the same slot and the same first bits of their hash, so its keys are
// adjacent in the store. Each digest (u64) is the XOR of the digests below it. So adding or
// removing a record costs one XOR in its leaf, and the order of changes does not matter. The
// digests of the branches and of the root are computed only when they are asked for.
//
// Trees are kept in memory only. After a restart they are built again from the records, which also
// reveals records that the disk has lost meanwhile.
#pragma once

#include <bit>
#include <compare>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/base/slot.h"
#include "cluster/record/container.h"

namespace cartwheel::cluster {

struct PackedElements;

// What a record adds to its leaf: a digest of its KeyId, and of the dots of its live versions and
// counts. The context is left out, as it may differ between equal replicas. Values and the whole
// key are left out, as a dot names one write for ever. The digest is 0 if nothing is live and the
// record has no draft.
using RecordDigest = uint64_t;
RecordDigest DigestOfRecord(std::string_view store_key, const Container& container);
RecordDigest DigestOfRecord(std::string_view store_key, const PlainKey& key);
// Returns a digest of the dots of the live versions, elements and counter entries, without the key.
// If a page is split, the XOR of the digests of its parts is the digest of the page.
uint64_t DigestOfLive(const Container& container);
// As DigestOfLive, but also covers the resets in the counters of items. So two containers with the
// same digest have the same items and the same counters of items.
uint64_t DigestOfItems(const Container& container);
// DigestOfLive for packed items, and for the one element with this dot. The first function returns
// nullopt if the packed bytes are damaged.
std::optional<uint64_t> DigestOfLive(const PackedElements& packed);
uint64_t DigestOfLive(Dot element);
// As the other DigestOfRecord, for a record whose DigestOfLive is already known to be `live`. The
// record must not be the root of a large collection.
RecordDigest DigestOfRecord(std::string_view store_key, uint64_t live);

// The short name of a key in a comparison: 4 bits of its slot, the first 56 bits of its hash, and 4
// bits of its database. Ids sort like the leaves and, within one database, like the store keys. Two
// keys of a partition rarely have the same id: with a million keys in the partition, the chance is
// one in two million. Both keys are then sent when one is asked for.
using KeyId = uint64_t;
// Returns the id of a key. `store_key` must be a valid result of EncodeStoreKey.
KeyId KeyIdOf(std::string_view store_key);
// Returns a lower bound for the store keys with this id in the partition: for the records of keys
// or, if `of_page` is set, for those of pages.
std::string FirstStoreKeyOf(Partition partition, KeyId id, bool of_page = false);

struct KeyDigest {
  KeyId id = 0;
  RecordDigest digest = 0;
  auto operator<=>(const KeyDigest&) const = default;
};

// Every number of leaves is a power of two.
inline constexpr uint32_t kFewestLeaves = 64;
inline constexpr uint32_t kMostLeaves = 16'384;
inline constexpr uint32_t kLeavesPerBranch = 128;  // 1 KiB of digests

using LeafNumber = uint32_t;
// Returns the key's leaf in a tree with this number of leaves.
constexpr LeafNumber LeafOf(KeyId id, uint32_t leaves) {
  return static_cast<LeafNumber>(id >> (64 - std::countr_zero(leaves)));
}
// Returns the number of leaves for a partition with this many keys. A leaf gets about eight keys,
// but the result is between kFewestLeaves and kMostLeaves.
uint32_t LeavesFor(uint64_t keys);

class MerkleTree {
 public:
  explicit MerkleTree(uint32_t leaves) : leaves_(leaves) {}

  uint32_t leaves() const { return static_cast<uint32_t>(leaves_.size()); }
  // Adds a record's digest to the leaf, or removes it if it was added before. When a record
  // changes, call this with its old digest and with its new one.
  void Toggle(LeafNumber leaf, RecordDigest digest) { leaves_[leaf] ^= digest; }
  // Asks the processor to load a leaf that will be toggled soon.
  void Prefetch(LeafNumber leaf) const { __builtin_prefetch(&leaves_[leaf], 1); }

  RecordDigest leaf(LeafNumber leaf) const { return leaves_[leaf]; }

  uint64_t Root() const;
  // Returns a smaller tree of the same records, in which neighbouring leaves are combined. `leaves`
  // is its number of leaves, and must divide the number of leaves of this tree.
  MerkleTree Folded(uint32_t leaves) const;
  // Returns one digest for every kLeavesPerBranch leaves, or a single one if there are fewer.
  std::vector<uint64_t> Branches() const;
  std::span<const uint64_t> LeavesOf(uint32_t branch) const;

  bool operator==(const MerkleTree&) const = default;

 private:
  std::vector<uint64_t> leaves_;
};

}  // namespace cartwheel::cluster
