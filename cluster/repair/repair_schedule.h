// Says when this node compares each partition with each other owner.
//
// The node with the lower id begins once in a while. Either node begins when an operator asks, when
// it has missed for long a write that the other one has, or when a record may have been lost.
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

  // A pair keeps its times as long as both nodes own the partition.
  void RingChanged(const PartitionSet& changed, int64_t now_us);
  bool knows_ring() const { return knows_ring_; }
  // With 0 there are no regular comparisons, and none for gaps or for doubted records.
  void SetEvery(int64_t every_us, int64_t now_us);
  bool is_on() const { return context_.options.every_us != 0; }
  // Compares with all other owners of the partition, or of all that this node owns.
  void CompareNow(std::optional<Partition> partition, int64_t now_us);
  // Compares all partitions with one owner.
  void CompareWith(NodeId peer, int64_t now_us);
  // Compares with the peer at once, also while the partition is handed over, and then counts the
  // dots in `word` as received. The caller asks again until this node has these dots.
  void CatchUp(Partition partition, NodeId peer, const OwnerWord& word, int64_t now_us);
  void LookForDoubted(int64_t now_us);
  void LookForGaps(int64_t now_us);

  // --- What is due

  const std::map<ComparedPair, int64_t>& due_us() const { return due_us_; }
  // When it is worth going through `due_us` again.
  int64_t look_us() const { return look_us_; }
  void SetLook(int64_t at_us) { look_us_ = at_us; }
  void LookBy(int64_t at_us);
  // Whether it is this node's turn to begin, and both replicas can be compared.
  bool MayBegin(const ComparedPair& pair) const;
  bool IsUrgent(const ComparedPair& pair) const { return urgent_.contains(pair); }
  // Whether equal roots would not do: they have differed, or the other owner has received more.
  bool NeedsOwnComparison(const ComparedPair& pair) const {
    return singly_.contains(pair) || NewsOf(pair);
  }
  // Returns the other owner's last report if it names dots that this node lacks and that owner is
  // complete, or nullopt. The report is older than a comparison that begins now, so the comparison
  // sees all those writes.
  std::optional<OwnerWord> NewsOf(const ComparedPair& pair) const;

  // --- What became of a comparison

  void NoteBegun(const ComparedPair& pair) { singly_.erase(pair); }
  void NoteEnded(const ComparedPair& pair) { urgent_.erase(pair); }
  // The next ones do nothing for a pair that is not in the schedule.
  void NoteAgreed(const ComparedPair& pair, int64_t now_us);
  void NoteOtherRoot(const ComparedPair& pair, int64_t now_us);
  void RetryAt(const ComparedPair& pair, int64_t at_us);
  void NotBefore(const ComparedPair& pair, int64_t at_us);
  // A failed commit has taken back what made the two equal.
  void TakeBackAgreement(const ComparedPair& pair, int64_t now_us);

  // The pairs that were asked for, and are still to be compared.
  size_t asked_for() const { return asked_for_.size(); }
  // Returns the longest time since a pair was found or made equal, or nullopt if one never was.
  // Only the pairs count in which this node has the lower id.
  std::optional<int64_t> OldestAgreement(int64_t now_us) const;

 private:
  void TakeOwners(Partition partition, int64_t now_us);
  int64_t FirstDue(Partition partition, int64_t now_us) const;
  void CompareAt(const ComparedPair& pair, int64_t at_us);
  void LookNow(int64_t now_us);

  ComparisonContext& context_;
  std::map<ComparedPair, int64_t> due_us_;
  std::map<ComparedPair, int64_t> agreed_us_;  // when the two were last equal
  std::set<ComparedPair> asked_for_;
  std::set<ComparedPair> singly_;              // their roots were not found the same
  std::map<ComparedPair, OwnerWord> urgent_;   // of CatchUp, until a comparison ends
  std::map<ComparedPair, OwnerWord> lacking_;  // NewsOf at the last look for gaps
  bool knows_ring_ = false;
  int64_t look_for_gaps_us_ = 0;
  int64_t look_us_ = 0;
};

}  // namespace cartwheel::cluster
