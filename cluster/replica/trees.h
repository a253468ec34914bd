// The Merkle trees of this node's partitions. A tree is built when it is first asked for, a few
// records at a time while others change, and from then on follows every change of a record. When
// the partition has outgrown it, it is built again.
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
    std::string after;  // records up to this store key are in it; empty: none
    uint64_t keys = 0;  // that are live in it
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
  // A record is going to change: hints for the processor. PrefetchLeaf reads the memory that
  // Prefetch brings, so call Prefetch earlier.
  void Prefetch(Partition partition) const { __builtin_prefetch(kept_[partition].get()); }
  void PrefetchLeaf(Partition partition, std::string_view store_key) const {
    const Building* const kept = kept_[partition].get();
    if (kept != nullptr) kept->tree.Prefetch(LeafOf(KeyIdOf(store_key), kept->tree.leaves()));
  }
  // Whether the partition has a tree, so that Changed must be called for each change of a record.
  bool Follows(Partition partition) const { return kept_[partition] != nullptr; }
  // Notes a record's digests before and after a change. A digest of 0 stands for no live record.
  void Changed(Partition partition, std::string_view store_key, RecordDigest before,
               RecordDigest after);

  // Returns the partition's tree as far as it is built. Begins a new one if there is none, or if a
  // complete one is outgrown: the number of keys is not known before the first build.
  Building& At(Partition partition);
  void Drop(Partition partition) { kept_[partition].reset(); }
  void DropAll();
  // After the turn's commit. If it failed, the trees that the turn has changed are dropped.
  void Settle(bool committed);

 private:
  std::array<std::unique_ptr<Building>, kPartitions> kept_;
  std::vector<Partition> changed_;  // in this turn; may repeat
};

}  // namespace cartwheel::cluster
