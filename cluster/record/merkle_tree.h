// What a replica holds of one partition, as a tree of digests: two replicas whose trees agree hold
// the same, and where they differ a few kilobytes say in which keys (Merkle trees as in the Dynamo
// paper, 4.7).
//
// A leaf is a range of places in the partition (its slot and the first bits of the key's hash), so
// that its keys stand together in the store. A digest is the XOR of the digests of what is below it
// (u64): whether keys come or go, in whatever order, each costs one XOR in the leaf and none above.
// Branches are summed up when they are asked for.
//
// In memory alone: after a start the trees are built again from the records, which also finds what
// the disk has lost meanwhile.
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
// A digest of the live dots and counts, without the key. A page's is the XOR of those of its parts.
uint64_t DigestOfLive(const Container& container);
// The same with the counts that are reset, which DigestOfLive leaves out. Two containers with the
// same digest have the same items and counters.
uint64_t DigestOfItems(const Container& container);
// DigestOfLive for packed items, and for one element. The former is nullopt if the bytes are
// damaged.
std::optional<uint64_t> DigestOfLive(const PackedElements& packed);
uint64_t DigestOfLive(Dot element);
// DigestOfRecord of a record that is no root, and whose items have the digest `live`.
RecordDigest DigestOfRecord(std::string_view store_key, uint64_t live);

// The short name of a key in a comparison: 4 bits of its slot, the first 56 bits of its hash, and 4
// bits of its database. Ids stand in the order of leaves, and of the store but for the databases.
// That two keys of a partition have the same is rare (of a million keys, in one partition of two
// million), and costs that both are sent where one is asked for.
using KeyId = uint64_t;
// The key is as EncodeStoreKey makes it.
KeyId KeyIdOf(std::string_view store_key);
// The smallest store key of the partition that has this id, among keys or among pages.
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
// How many leaves suit a partition of so many keys: about eight keys each, within the limits.
uint32_t LeavesFor(uint64_t keys);

class MerkleTree {
 public:
  explicit MerkleTree(uint32_t leaves) : leaves_(leaves) {}

  uint32_t leaves() const { return static_cast<uint32_t>(leaves_.size()); }
  // A record comes, goes, or becomes another.
  void Toggle(LeafNumber leaf, RecordDigest digest) { leaves_[leaf] ^= digest; }
  // Asks the processor to load a leaf that will be toggled soon.
  void Prefetch(LeafNumber leaf) const { __builtin_prefetch(&leaves_[leaf], 1); }

  RecordDigest leaf(LeafNumber leaf) const { return leaves_[leaf]; }

  uint64_t Root() const;
  // The tree as one of fewer leaves; `leaves` divides its own number.
  MerkleTree Folded(uint32_t leaves) const;
  // Returns one digest for every kLeavesPerBranch leaves, or a single one if there are fewer.
  std::vector<uint64_t> Branches() const;
  std::span<const uint64_t> LeavesOf(uint32_t branch) const;

  bool operator==(const MerkleTree&) const = default;

 private:
  std::vector<uint64_t> leaves_;
};

}  // namespace cartwheel::cluster
