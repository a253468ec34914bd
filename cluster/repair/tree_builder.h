// Builds the Merkle trees of partitions from their records, in short steps.
//
// Once a tree is built, each change of a record updates it. Such updates do not notice records that
// the disk loses, so each tree is also built anew from the disk once in a while (a scrub).
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>

#include "cluster/repair/comparison_context.h"

namespace cartwheel::cluster {

class TreeBuilder {
 public:
  explicit TreeBuilder(ComparisonContext& context) : context_(context) {}

  // Returns the partition's tree. If there is none yet, it returns nullptr, and begins to build the
  // tree at `begin_us`.
  const MerkleTree* TreeOrBuild(Partition partition, int64_t begin_us);
  // Drops the partition's tree, or stops building it. Call it when this node is no longer an owner.
  void Drop(Partition partition);
  size_t to_build() const { return to_build_.size(); }

  void SetScrubEvery(int64_t every_us, int64_t now_us);
  void OnTime(int64_t now_us);
  // Returns when OnTime has work again.
  int64_t NextDeadline(int64_t now_us) const;

 private:
  void Scrub(int64_t now_us);
  void BuildSome();

  ComparisonContext& context_;
  std::set<Partition> to_build_;
  std::set<Partition> scrubbed_;  // the partitions in `to_build_` that a scrub has put there
  Partition next_scrubbed_ = 0;
  int64_t scrub_us_ = INT64_MAX;
};

}  // namespace cartwheel::cluster
