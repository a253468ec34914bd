// For each partition, the largest term that this node knows a decision or a promise of, and the
// numbers of its own decisions. A team's next term is above the terms of all its partitions. So
// tokens grow, whichever team a partition has had.
//
// A term holds at once, and is stored with the next commit that succeeds.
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

  // Returns the partitions whose promise is damaged.
  std::vector<Partition> Load();

  Term promised(Partition partition) const { return has_any_ ? promised_[partition] : kNoTerm; }
  // This node numbers no decision of an earlier term any more.
  void Promise(Partition partition, Term term);

  // Whether more decisions may begin under the term. The upper half of a term's numbers is kept for
  // decisions that are under way.
  bool HasNumbersLeft(Partition partition, Term term) const;
  // Returns the next number of a term that this node has got since its start.
  DecisionNumber Draw(Partition partition, Term term);
  // Returns the term of the last Draw, or kNoTerm.
  Term drawn(Partition partition) const { return TermOf(next_[partition]); }

  bool has_unstored() const { return !unstored_.empty(); }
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
