// Says when this node compares each partition with each other owner.
//
// Of two owners, the one with the lower id begins the regular comparisons. Either one begins a
// comparison when an operator asks for it, when it has long lacked a write that the other one has
// (a *gap*), or when it may have lost a record (the partition is *doubted*).
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "cluster/repair/comparison_context.h"

namespace cartwheel::cluster {

class RepairSchedule {
 public:
  explicit RepairSchedule(ComparisonContext& context) : context_(context) {}

  // --- Reasons to compare

  // Adds and removes the pairs of the `changed` partitions. A pair keeps its due time and the time
  // of its last agreement as long as both nodes own the partition.
  void RingChanged(const PartitionSet& changed, int64_t now_us);
  bool knows_ring() const { return knows_ring_; }
  // Sets the time between two regular comparisons of a pair. 0 turns them off, and also the
  // comparisons for gaps and for doubted partitions.
  void SetEvery(int64_t every_us, int64_t now_us);
  bool is_on() const { return context_.options.every_us != 0; }
  // Makes the partition's comparisons with all its other owners due now. With nullopt it does so
  // for all partitions that this node owns.
  void CompareNow(std::optional<Partition> partition, int64_t now_us);
  // Makes the comparisons with `peer` due now, for all partitions that both nodes own.
  void CompareWith(NodeId peer, int64_t now_us);
  // Makes an urgent comparison with the peer due now, which also runs in the last stage of a move
  // (MoveStep::kSwitch). If it succeeds, the dots in the peer's report `word` count as received. It
  // may fail, so the caller calls again until this node has these dots.
  void CatchUp(Partition partition, NodeId peer, const OwnerWord& word, int64_t now_us);
  void LookForDoubted(int64_t now_us);
  void LookForGaps(int64_t now_us);

  // --- What is due

  const std::map<ComparedPair, int64_t>& due_us() const { return due_us_; }
  // Returns when the caller should next search `due_us` for pairs that are due.
  int64_t look_us() const { return look_us_; }
  void SetLook(int64_t at_us) { look_us_ = at_us; }
  void LookBy(int64_t at_us);
  // Whether this node may begin a comparison of the pair. It must have the lower id, or a special
  // reason to compare. Its replica must be complete, the link must have room, and the partition
  // must not be moving (but see CatchUp).
  bool MayBegin(const ComparedPair& pair) const;
  bool IsUrgent(const ComparedPair& pair) const { return urgent_.contains(pair); }
  // Whether the pair needs a full comparison, and not just a question about root hashes. That is so
  // if such a question has not found them equal, or the other owner has dots that this node lacks.
  bool NeedsOwnComparison(const ComparedPair& pair) const {
    return singly_.contains(pair) || NewsOf(pair);
  }
  // Returns the other owner's last report if that owner is complete and the report names dots that
  // this node lacks. Otherwise returns nullopt. The report is older than a comparison that begins
  // now, so that comparison covers all writes that the report names.
  std::optional<OwnerWord> NewsOf(const ComparedPair& pair) const;

  // --- What became of a comparison

  void NoteBegun(const ComparedPair& pair) { singly_.erase(pair); }
  void NoteEnded(const ComparedPair& pair) { urgent_.erase(pair); }
  // The five functions below do nothing for a pair that is not in the schedule.
  void NoteAgreed(const ComparedPair& pair, int64_t now_us);
  void NoteOtherRoot(const ComparedPair& pair, int64_t now_us);
  void RetryAt(const ComparedPair& pair, int64_t at_us);
  void NotBefore(const ComparedPair& pair, int64_t at_us);
  // Undoes NoteAgreed after a failed commit has undone the changes that made the two replicas
  // equal. The pair is due again after `retry_us`.
  void TakeBackAgreement(const ComparedPair& pair, int64_t now_us);

  // Returns how many pairs still wait for a comparison outside of the regular schedule.
  size_t asked_for() const { return asked_for_.size(); }
  // Returns the longest time, in microseconds, since any pair was last found or made equal. Returns
  // nullopt if some pair has never been. Only pairs in which this node has the lower id count.
  std::optional<int64_t> OldestAgreement(int64_t now_us) const;

 private:
  void TakeOwners(Partition partition, int64_t now_us);
  int64_t FirstDue(Partition partition, int64_t now_us) const;
  void CompareAt(const ComparedPair& pair, int64_t at_us);
  void LookNow(int64_t now_us);

  ComparisonContext& context_;
  std::map<ComparedPair, int64_t> due_us_;
  std::map<ComparedPair, int64_t> agreed_us_;  // when each pair was last found or made equal
  std::set<ComparedPair> asked_for_;
  std::set<ComparedPair> singly_;              // pairs whose root hashes were not found equal
  std::map<ComparedPair, OwnerWord> urgent_;   // the report from CatchUp, until a comparison ends
  std::map<ComparedPair, OwnerWord> lacking_;  // the results of NewsOf at the last LookForGaps
  bool knows_ring_ = false;
  int64_t look_for_gaps_us_ = 0;
  int64_t look_us_ = 0;
};

}  // namespace cartwheel::cluster
