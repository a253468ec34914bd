// The decisions that this node has made, and that no majority is known to have yet
// (docs/terms-and-leases.md: Decisions in doubt).
//
// They are stored in the batch of their writes, so that a crash does not turn them into ordinary
// data. A doubt that has ended may stay on the disk for a while, which costs a second copy at most.
//
//   "doubts"   of each: u8 database, bytes key, varint term, u8 of a block, varint number of dots,
//              of each: u64 actor, varint number; varint number of page ranges, of each: u64 first,
//              u64 last. Then a u32 checksum seeded with the key
#pragma once

#include <boost/container/small_vector.hpp>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "cluster/base/node_id.h"
#include "cluster/base/slot.h"
#include "cluster/record/dot_list.h"
#include "cluster/record/term.h"
#include "cluster/record/value.h"
#include "cluster/replica/effect.h"
#include "storage/engine.h"

namespace cartwheel::cluster {

// One decision's write to one key.
struct Doubt {
  using Nodes = boost::container::small_vector<NodeId, 2>;

  uint64_t id = 0;  // later doubts have larger ones
  Database database = 0;
  std::string key;
  Term term = kNoTerm;
  bool is_of_block = false;  // its command has written other keys too
  DotList dots{};
  PageRanges pages{};  // as in Effect
  // The other fields are not stored.
  bool is_overdue = false;    // its client has been told UNCERTAIN, or this node has restarted
  bool is_refused = false;    // an owner has promised a later term
  bool is_too_large = false;  // for one message
  Nodes stored_at{};
  Nodes rebuilding{};  // owners that have refused it for that reason
  Nodes sent_again{};

  KeyRef ref() const { return {database, key}; }
};

class Doubts {
 public:
  using OfPartition = std::deque<Doubt>;  // the oldest first

  explicit Doubts(storage::Engine& engine) : engine_(engine) {}

  // Loads the doubts of the last run, which are all overdue. Returns false if they are damaged.
  bool Load();
  // An id above those of all doubts that were loaded.
  uint64_t first_free_id() const { return loaded_ + 1; }

  void Add(Partition partition, Doubt doubt);
  void Remove(Partition partition, uint64_t id);
  // Returns nullptr if the doubt has ended.
  Doubt* Find(Partition partition, uint64_t id);

  bool empty() const { return open_.empty(); }
  // Has no entry for a partition without doubts.
  std::map<Partition, OfPartition>& open() { return open_; }
  // Return the newest doubt, or nullptr if there is none.
  const Doubt* LastOf(Partition partition) const;
  const Doubt* LastOf(Partition partition, const KeyRef& ref) const;
  bool IsOverdue(Partition partition) const;
  bool IsOverdue(Partition partition, const KeyRef& ref) const;
  // Whether the doubt with this id, and all earlier ones of the partition, have ended.
  bool HaveEnded(Partition partition, uint64_t id) const;

  // Whether the disk names doubts that have ended. StoreSoon has the next commit mend that.
  bool has_stale() const { return has_stale_; }
  void StoreSoon() { is_due_ |= has_stale_; }
  void Stage();
  void Committed() {
    has_stale_ &= !is_due_;
    is_due_ = false;
  }

 private:
  storage::Engine& engine_;
  std::map<Partition, OfPartition> open_;
  std::vector<std::map<Partition, OfPartition>::node_type> spares_;  // empty, for their memory
  uint64_t loaded_ = 0;
  bool is_due_ = false;
  bool has_stale_ = false;
  std::string bytes_;  // scratch, reused
};

}  // namespace cartwheel::cluster
