// For each partition, this keeps the largest term that this node has promised or has seen in a
// decision. It also numbers this node's own decisions. A team's next term is above the terms of all
// its partitions, so fencing tokens keep growing when a partition moves to another team.
//
// A new term takes effect at once, and is stored with the next commit that succeeds, as:
//
//   "term" u16 partition    u64 term, u32 checksum seeded with the key
#pragma once

#include <array>
#include <set>
#include <vector>

#include "cluster/base/slot.h"
#include "cluster/record/term.h"
#include "storage/engine.h"

namespace cartwheel::cluster {

class Promises {
 public:
  explicit Promises(storage::Engine& engine) : engine_(engine) {}

  // Loads the stored terms. Returns the partitions whose stored term is damaged.
  std::vector<Partition> Load();

  Term promised(Partition partition) const { return has_any_ ? promised_[partition] : kNoTerm; }
  // Raises the partition's term to `term`, if that is larger. From then on this node gives no
  // number to a decision under an earlier term.
  void Promise(Partition partition, Term term);

  // Whether more decisions may begin under `term`. It is false if a larger term was promised, or if
  // half of the term's numbers are used: the other half is kept for decisions that have begun.
  bool HasNumbersLeft(Partition partition, Term term) const;
  // Returns the next decision number of `term`. This node must have won the term since its process
  // started, because the count is not stored and would begin again after a restart.
  DecisionNumber Draw(Partition partition, Term term);
  // Returns the term of the partition's last Draw, or kNoTerm if there was none.
  Term drawn(Partition partition) const { return TermOf(next_[partition]); }

  void Stage();
  void Committed() { unstored_.clear(); }

 private:
  storage::Engine& engine_;
  bool has_any_ = false;
  std::set<Partition> unstored_;
  std::array<Term, kPartitions> promised_{};
  std::array<DecisionNumber, kPartitions> next_{};
};

}  // namespace cartwheel::cluster
