// Keeps the records that this node holds for other nodes, until those have them.
//
// They are the records that hints refer to, the records of partitions that have moved away, and
// those that a command has borrowed. A record of a partition that this node does not own goes as
// soon as it is owed to no node.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "cluster/base/node_id.h"
#include "cluster/record/page_range.h"
#include "cluster/record/received_dots.h"
#include "cluster/replica/hints.h"
#include "cluster/replica/loaded.h"
#include "cluster/replica/page_store.h"
#include "cluster/replica/record_store.h"

namespace cartwheel::cluster {

class ForeignRecords {
 public:
  // Both arguments must outlive this object.
  ForeignRecords(PageStore& pages, Hints& hints)
      : records_(pages.records()), pages_(pages), hints_(hints) {}

  // --- Hints

  // The target lacks these writes of the key. `copy` is the root that brings them, or nullptr if
  // they may be in any page. Returns false if the key has no record, so that the caller has to
  // merge the copy first. An owner adds no hint for a target that is given up, and returns true.
  bool AddHint(NodeId target, const KeyRef& ref, std::span<const Dot> dots, int64_t now_ms,
               const Container* copy = nullptr);
  // As the AddHint above, for writes to the root and to the pages in these ranges.
  bool AddHint(NodeId target, const KeyRef& ref, std::span<const Dot> dots, int64_t now_ms,
               const PageRanges& pages);
  void OwePages(NodeId target, const LargeCollection& large, PageRange range, int64_t now_ms);
  // Returns the container that the hint brings, or nullptr if the record is gone.
  const Container* LoadHinted(const Hint& hint, Loaded& out);
  // The target has stored the record as it was when `hint` was read, or there is no record. Later
  // writes are still owed.
  void HintDelivered(const Hint& hint);

  // --- Borrowed records

  // Call before a node that is no owner takes in a key for one command. The key's records that no
  // hint refers to are erased now, and again with the turn's commit (but see KeepBorrowed).
  void Borrow(const KeyRef& ref);
  // While `keep` is set, a commit keeps the borrowed records: their command has not ended yet.
  void KeepBorrowed(bool keep) { keeps_borrowed_ = keep; }
  void BeforeCommit() {
    if (!keeps_borrowed_ && !borrowed_.empty()) DropAllBorrowed();
  }

  // --- Partitions that have moved

  struct OwnerReceived {
    NodeId owner = kNoNode;
    ReceivedDots received;
  };
  struct Released {
    size_t looked_at = 0;
    size_t deleted = 0;
    size_t owed = 0;
  };
  // This node does not own the partition. Deletes the records that all owners have received, and
  // adds hints for the owners that lack the others. Looks at `limit` records at most, from behind
  // the store key `after`, which moves along and is empty at the end.
  Released Release(Partition partition, std::span<const OwnerReceived> owners, size_t limit,
                   std::string& after, int64_t now_ms);

 private:
  void DropAllBorrowed();
  void DropBorrowed(const std::string& store_key);
  void EraseMoved(StoredRecord& record);

  RecordStore& records_;
  PageStore& pages_;
  Hints& hints_;
  std::vector<std::string> borrowed_;  // store keys
  bool keeps_borrowed_ = false;
};

}  // namespace cartwheel::cluster
