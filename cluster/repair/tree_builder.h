// Builds the Merkle trees of partitions from their records, in short steps.
//
// Each change of a record keeps its tree up to date. So that a tree goes on to tell what is on the
// disk, it is also built anew once in a while (a scrub).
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
  // This node no longer owns the partition.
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
  std::set<Partition> scrubbed_;  // those of `to_build_` that had a tree
  Partition next_scrubbed_ = 0;
  int64_t scrub_us_ = INT64_MAX;
};

}  // namespace cartwheel::cluster
