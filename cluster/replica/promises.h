// For each partition, the largest term that this node has promised, and whether it decides under
// that term itself.
//
// A promise holds at once, and is stored with the next commit that succeeds. A node never decides
// under a term from before its start.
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
  // This node takes no decision of an earlier term any more, not even its own.
  void Promise(Partition partition, Term term);

  // A majority has promised this node the term that it has promised itself.
  void Hold(Partition partition) { next_[partition] = promised_[partition] << kDecisionBits; }
  void Resign(Partition partition) { next_[partition] = 0; }
  // Returns the term under which this node decides, or kNoTerm.
  Term held(Partition partition) const {
    return TermOf(next_[partition]) == promised_[partition] ? promised_[partition] : kNoTerm;
  }
  // Whether more decisions may begin under it. Half of its numbers are for those under way.
  bool HasNumbersLeft(Partition partition) const;
  // Returns the next number of the term that is held.
  DecisionNumber Draw(Partition partition);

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
