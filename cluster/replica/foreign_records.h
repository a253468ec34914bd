// Keeps the records that this node holds for other nodes, until those nodes have them.
//
// These are the records that hints refer to, the records of partitions that have moved away, and
// those that a command has *borrowed*: copied from their owners for the time that it runs. A record
// of a partition that this node does not own is erased when its last hint is delivered.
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

  // Adds a hint that `target` lacks the writes `dots` of the key. For a large collection it adds
  // hints for the root and for the pages in `copy`, or for all pages if `copy` is nullptr or no
  // root. Returns false if the key has no record here: the caller then has to merge the copy first.
  // An owner adds no hint for a target that is given up, and returns true.
  bool AddHint(NodeId target, const KeyRef& ref, std::span<const Dot> dots, int64_t now_ms,
               const Container* copy = nullptr);
  // As the AddHint above, for writes to the root and to the pages in these ranges.
  bool AddHint(NodeId target, const KeyRef& ref, std::span<const Dot> dots, int64_t now_ms,
               const PageRanges& pages);
  void OwePages(NodeId target, const LargeCollection& large, PageRange range, int64_t now_ms);
  // Loads the hint's record into `out`, and returns the container to send to the hint's target.
  // Returns nullptr if the record is gone.
  const Container* LoadHinted(const Hint& hint, Loaded& out);
  // Call when the target has stored the record as it was when `hint` was read, or when the record
  // is gone. Drops the hint, unless later writes were added to it. A node that is no owner erases
  // the record together with its last hint.
  void HintDelivered(const Hint& hint);

  // --- Borrowed records

  // Call before a node that is no owner merges a key into its store for one command. The key's
  // records that no hint refers to are erased now, and again before the turn's commit, unless
  // KeepBorrowed delays that.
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
  // Hands over a partition that this node does not own. Deletes each record whose writes all
  // `owners` have received. Any other record gets a hint for each owner that lacks a write of it.
  // One call looks at up to `limit` records after the store key `after`. It sets `after` to the
  // last key that it looked at, or clears it at the end of the partition.
  Released Release(Partition partition, std::span<const OwnerReceived> owners, size_t limit,
                   std::string& after, int64_t now_ms);

 private:
  void DropAllBorrowed();
  void DropBorrowed(const std::string& store_key);
  void EraseMoved(StoredRecord& record);

  RecordStore& records_;
  PageStore& pages_;
  Hints& hints_;
  std::vector<std::string> borrowed_;  // the store keys of the borrowed keys
  bool keeps_borrowed_ = false;
};

}  // namespace cartwheel::cluster
