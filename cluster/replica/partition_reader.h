// Reads the records of a partition for other nodes. A new owner gets them in store order. An owner
// that compares its replica with this one gets them by the leaves of the partition's Merkle tree.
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

  // Some records of a partition, each encoded for a message (Fetched::Item). Damaged records are
  // left out.
  struct Part {
    std::string records;
    size_t count = 0;
    std::string next;  // the value to pass as `after` to the next ReadPart
    bool last = false;
  };
  // Returns the records that follow the store key `after` and have a dot which `known` lacks. If
  // `after` is empty, it begins at the partition's first record. It stops when the result has
  // `max_bytes`, or when it has examined `max_records` records; a page counts as several records.
  Part ReadPart(Partition partition, std::string_view after, const ReceivedDots& known,
                size_t max_bytes, size_t max_records);
  // Returns the records with these ids, up to about `max_bytes`. It does not set the result's
  // `next` and `last`.
  Part ReadKeys(Partition partition, std::span<const KeyId> ids, size_t max_bytes);
  // Returns the first partition from `from` on that has a record here, or nullopt if none has.
  std::optional<Partition> NextWithRecords(Partition from);

  // Returns the partition's Merkle tree, or nullptr if BuildTree has not finished one, or if the
  // partition has grown too large for its tree.
  const MerkleTree* TreeOf(Partition partition) const { return records_->trees().Of(partition); }
  // Adds up to `limit` more records to the partition's Merkle tree, and subtracts their number from
  // `limit`. Returns whether the tree is ready.
  bool BuildTree(Partition partition, size_t& limit);
  void DropTree(Partition partition) { records_->trees().Drop(partition); }
  // Returns the digests of the live records in the leaves `numbers`. These numbers refer to a tree
  // with `leaves` leaves, and `leaves` must divide the number of leaves of this replica's tree.
  // Returns nullopt if this replica has no tree, if its tree has fewer leaves, or if the records do
  // not match the tree. In the last case the tree is dropped.
  std::optional<std::vector<KeyDigest>> ListLeaves(Partition partition, uint32_t leaves,
                                                   std::span<const LeafNumber> numbers);
  // NameLeaves works like ListLeaves, but returns each key with its name. The digests of a key's
  // root and pages in these leaves are combined into one.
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
