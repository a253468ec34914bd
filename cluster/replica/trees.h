// The Merkle trees of this node's partitions. A tree is built when it is first needed, a few
// records at a time, while writes go on. From then on each change of a record updates the tree.
// When the partition has too many keys for the tree's leaves (the tree is "outgrown"), a larger one
// is built.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/base/slot.h"
#include "cluster/record/merkle_tree.h"

namespace cartwheel::cluster {

class Trees {
 public:
  // A tree, complete or not, and how far it has been built.
  struct Building {
    MerkleTree tree;
    std::string after;  // during the build: the last store key that was added, or empty if none was
    uint64_t keys = 0;  // the number of live records in the tree
    bool complete = false;

    // Whether the tree has so few leaves that each difference means comparing many keys.
    bool IsOutgrown() const {
      constexpr uint64_t kMostKeysPerLeaf = 16;
      return keys > kMostKeysPerLeaf * tree.leaves() && tree.leaves() < kMostLeaves;
    }
  };

  // Returns the partition's tree, or nullptr if it has none, or an incomplete or outgrown one.
  const MerkleTree* Of(Partition partition) const {
    const auto& kept = kept_[partition];
    return kept != nullptr && kept->complete && !kept->IsOutgrown() ? &kept->tree : nullptr;
  }
  // These two load a tree into the processor's cache before a record changes. PrefetchLeaf reads
  // the memory that Prefetch loads, so call Prefetch some time earlier.
  void Prefetch(Partition partition) const { __builtin_prefetch(kept_[partition].get()); }
  void PrefetchLeaf(Partition partition, std::string_view store_key) const {
    const Building* const kept = kept_[partition].get();
    if (kept != nullptr) kept->tree.Prefetch(LeafOf(KeyIdOf(store_key), kept->tree.leaves()));
  }
  // Whether the partition has a tree, so that Changed must be called for each change of a record.
  bool Follows(Partition partition) const { return kept_[partition] != nullptr; }
  // Updates the tree for a record whose digest changes from `before` to `after`. A digest of 0
  // means that the record is absent or has nothing live.
  void Changed(Partition partition, std::string_view store_key, RecordDigest before,
               RecordDigest after);

  // Returns the partition's tree as far as it is built. It begins a new tree if there is none, or
  // if the complete tree is outgrown. The first tree has the fewest leaves and may be outgrown at
  // once, because the number of keys is unknown before the first build.
  Building& At(Partition partition);
  void Drop(Partition partition) { kept_[partition].reset(); }
  void DropAll();
  // Call this after the turn's commit. If the commit failed, the trees that the turn has changed
  // are dropped.
  void Settle(bool committed);

 private:
  std::array<std::unique_ptr<Building>, kPartitions> kept_;
  std::vector<Partition> changed_;  // the partitions whose trees changed in this turn; may repeat
};

}  // namespace cartwheel::cluster
