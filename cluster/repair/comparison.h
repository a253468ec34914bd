// Takes one comparison of a partition through its steps, at the node that began it.
//
//   AskTree    root            -> TreeReply  nothing if it is the same, else all branches
//   AskTree    other branches  -> TreeReply  their leaves
//   ... half a second later the same again: writes that were on their way then are no difference
//   AskKeys    other leaves    -> KeysReply  the digests of their keys
//   Swap       other records   -> Swapped    both nodes join them; and so on with more leaves
//   AskKeys    no leaves       the end
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "cluster/repair/comparison_context.h"

namespace cartwheel::cluster {

class Comparison {
 public:
  enum class End : uint8_t { kEqual, kMadeEqual, kNotYet, kFailed };

  struct Terms {
    ComparedPair pair;
    bool of_refill = false;           // this node's replica rebuilds, ...
    bool peer_rebuilds = false;       // ... and the other one too
    std::optional<OwnerWord> word{};  // RepairSchedule::NewsOf
  };
  // Sends the root of the partition's tree, which has to be there. `context` outlives it.
  Comparison(ComparisonContext& context, Terms terms, int64_t now_us);

  RequestId id() const { return id_; }
  const ComparedPair& pair() const { return terms_.pair; }
  uint64_t epoch() const { return epoch_; }
  bool of_refill() const { return terms_.of_refill; }
  // Whether the comparison pauses until its deadline. Otherwise it waits for an answer.
  bool waits() const { return step_ == Step::kConfirm || step_ == Step::kPaused; }
  int64_t deadline_us() const { return deadline_us_; }

  // Each of these returns the end, or nullopt if the comparison goes on. An urgent comparison does
  // not ask for the leaves a second time.
  std::optional<End> On(const TreeReply& message, bool is_urgent, int64_t now_us);
  std::optional<End> On(const KeysReply& message, int64_t now_us);
  std::optional<End> On(const Swapped& message, Time now);
  std::optional<End> OnTime(int64_t now_us);

  // Whether that end leaves the two replicas equal.
  bool IsEqual(End end) const { return (end == End::kEqual || end == End::kMadeEqual) && equal_; }
  // Returns the other owner's report (OwnerWord) whose dots count as received here if the two
  // replicas are equal. Returns nullopt if there is none, or that owner has another actor now.
  std::optional<OwnerWord> ConfirmedWord() const;
  void TellEnd(End end) const;

 private:
  enum class Step : uint8_t { kRoot, kLeaves, kConfirm, kLeavesAgain, kKeys, kSwap, kPaused };

  Partition partition() const { return terms_.pair.first; }
  NodeId peer() const { return terms_.pair.second; }
  void Ask(Step step, const auto& message, int64_t now_us);
  void Wait(Step step, int64_t until_us);
  std::optional<End> OnBranches(const MerkleTree& tree, const TreeReply& message, int64_t now_us);
  void AskForLeaves(Step step, int64_t now_us);
  std::optional<End> OnLeaves(const MerkleTree& tree, const TreeReply& message, bool is_urgent,
                              int64_t now_us);
  std::optional<End> AskForKeys(int64_t now_us);
  std::optional<End> SwapNext(int64_t now_us);

  ComparisonContext* context_;
  Terms terms_;
  RequestId id_;
  uint64_t epoch_;
  ActorId actor_;         // this node's incarnation, ...
  ActorId peer_actor_{};  // ... and the other owner's
  bool peer_is_behind_;   // behind the horizon, when the comparison began
  bool equal_ = true;     // otherwise a record was left as it is
  Step step_ = Step::kRoot;
  int64_t deadline_us_ = 0;
  // The size of the smaller tree, and what differs on each level, ascending.
  uint32_t leaves_ = 0;
  std::vector<uint32_t> branches_;
  std::vector<LeafNumber> differing_;
  size_t next_leaf_ = 0;           // the first of `differing_` whose keys have not been asked for
  std::vector<LeafNumber> chunk_;  // the leaves whose keys are compared now
  std::vector<uint64_t> keys_;
  size_t next_key_ = 0;           // the first of `keys_` that has not been swapped
  std::vector<uint64_t> wanted_;  // the keys that are swapped now
  bool swaps_again_ = false;      // `wanted_` is the same as in the swap before
};

}  // namespace cartwheel::cluster
