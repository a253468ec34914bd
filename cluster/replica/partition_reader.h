// The records of a partition for other nodes: in store order for a new owner, and by the leaves of
// the partition's Merkle tree for an owner that compares what both hold.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/base/slot.h"
#include "cluster/record/merkle_tree.h"
#include "cluster/record/received_dots.h"
#include "cluster/replica/page_store.h"

namespace cartwheel::cluster {

class PartitionReader {
 public:
  explicit PartitionReader(PageStore& pages) : records_(&pages.records()), pages_(&pages) {}

  // Records, each in its form in a message (Fetched::Item). Damaged ones are left out.
  struct Part {
    std::string records;
    size_t count = 0;
    std::string next;  // the `after` for the next ReadPart
    bool last = false;
  };
  // Returns the records behind the store key `after` (empty: from the first on) that have a dot
  // which `known` lacks. Ends when it has `max_bytes` or has looked at `max_records`.
  Part ReadPart(Partition partition, std::string_view after, const ReceivedDots& known,
                size_t max_bytes, size_t max_records);
  // Returns the records with these ids, up to about `max_bytes`. `next` and `last` mean nothing.
  Part ReadKeys(Partition partition, std::span<const KeyId> ids, size_t max_bytes);
  // The first partition from `from` on that has a record here; nullopt if none has.
  std::optional<Partition> NextWithRecords(Partition from);

  // nullptr: the tree has not been asked for, or is still being built.
  const MerkleTree* TreeOf(Partition partition) const { return records_->trees().Of(partition); }
  // Adds up to `limit` more records to the tree, and takes their number off `limit`. Returns
  // whether the tree is ready.
  bool BuildTree(Partition partition, size_t& limit);
  void DropTree(Partition partition) { records_->trees().Drop(partition); }
  // Returns the digests of the live records in the leaves `numbers`, as of a tree with `leaves`
  // leaves, which must divide the real tree's number. Returns nullopt if there is no tree, if it
  // has fewer leaves, or if the records do not match it. A tree that does not match is dropped.
  std::optional<std::vector<KeyDigest>> ListLeaves(Partition partition, uint32_t leaves,
                                                   std::span<const LeafNumber> numbers);
  // The same with the names of the keys.
  struct NamedDigest {
    Database database = 0;
    std::string key;
    RecordDigest digest = 0;
  };
  std::optional<std::vector<NamedDigest>> NameLeaves(Partition partition, uint32_t leaves,
                                                     std::span<const LeafNumber> numbers);

 private:
  void Append(const StoreKeyParts& parts, Part& part);
  template <typename Each>
  void WalkLeaves(Partition partition, uint32_t leaves, std::span<const LeafNumber> numbers,
                  const Each& each);

  RecordStore* records_;
  PageStore* pages_;
  Container container_;  // scratch, reused
};

}  // namespace cartwheel::cluster
