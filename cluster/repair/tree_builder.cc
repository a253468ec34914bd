#include "cluster/repair/tree_builder.h"

#include <algorithm>

namespace cartwheel::cluster {

const MerkleTree* TreeBuilder::TreeOrBuild(Partition partition, int64_t begin_us) {
  if (const MerkleTree* const tree = context_.store.reader().TreeOf(partition)) return tree;
  to_build_.insert(partition);
  context_.Wake(begin_us);
  return nullptr;
}

void TreeBuilder::Drop(Partition partition) {
  context_.store.reader().DropTree(partition);
  to_build_.erase(partition);
}

void TreeBuilder::SetScrubEvery(int64_t every_us, int64_t now_us) {
  if (context_.options.scrub_every_us == every_us && scrub_us_ != INT64_MAX) return;
  context_.options.scrub_every_us = every_us;
  scrub_us_ = every_us == 0 ? INT64_MAX : now_us + every_us / kPartitions;
  context_.Wake(scrub_us_);
}

void TreeBuilder::OnTime(int64_t now_us) {
  if (scrub_us_ == INT64_MAX) SetScrubEvery(context_.options.scrub_every_us, now_us);
  if (now_us >= scrub_us_) Scrub(now_us);
  BuildSome();
}

int64_t TreeBuilder::NextDeadline(int64_t now_us) const {
  return std::min(scrub_us_,
                  to_build_.empty() ? INT64_MAX : now_us + context_.options.build_every_us);
}

// Starts the scrub of the next partition that has a tree and is not being compared: drops its tree,
// so that BuildSome builds it anew.
void TreeBuilder::Scrub(int64_t now_us) {
  scrub_us_ = now_us + context_.options.scrub_every_us / kPartitions;
  PartitionReader& reader = context_.store.reader();
  for (size_t i = 0; i < kPartitions; ++i) {
    const Partition partition = next_scrubbed_;
    next_scrubbed_ = static_cast<Partition>((partition + 1) % kPartitions);
    if (reader.TreeOf(partition) == nullptr || context_.IsOpen(partition)) continue;
    reader.DropTree(partition);
    to_build_.insert(partition);
    scrubbed_.insert(partition);
    return;
  }
}

void TreeBuilder::BuildSome() {
  const ComparisonOptions& options = context_.options;
  size_t records = options.builds_records;
  for (size_t i = 0; i < options.builds_partitions && !to_build_.empty() && records > 0; ++i) {
    const Partition partition = *to_build_.begin();
    const bool owns = context_.ring.Owns(context_.self, partition);
    if (owns && !context_.store.reader().BuildTree(partition, records)) continue;
    to_build_.erase(partition);
    context_.totals.scrubbed += scrubbed_.erase(partition);
  }
}

}  // namespace cartwheel::cluster
