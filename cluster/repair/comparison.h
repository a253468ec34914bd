// Takes one comparison of a partition through its steps, at the node that began it. Each line below
// shows a question of this node with its content, and then the other owner's answer.
//
//   AskTree  the root hash         -> TreeReply  nothing if the hash is equal, else all branches
//   AskTree  branches that differ  -> TreeReply  the leaves of these branches
//   (The leaves are asked for again half a second later, and count only if they differ both times.
//   So a write that was just on its way is not taken for a difference.)
//   AskKeys  leaves that differ    -> KeysReply  the digests of the keys in these leaves
//   Swap     records that differ   -> Swapped    the other owner's records; both nodes merge them
//   AskKeys  no leaves             the end, once AskKeys and Swap have covered all those leaves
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
    bool of_refill = false;      // the comparison is part of a rebuild of this replica
    bool peer_rebuilds = false;  // the other owner's replica rebuilds too
    DotsToAdopt reported{};      // the other owner's report, from RepairSchedule::NewsOf
  };
  // Sends the root hash of the partition's Merkle tree to the other owner. The tree must already be
  // built. `context` must outlive this object.
  Comparison(ComparisonContext& context, Terms terms, int64_t now_us);

  RequestId id() const { return id_; }
  const ComparedPair& pair() const { return terms_.pair; }
  uint64_t epoch() const { return epoch_; }
  bool of_refill() const { return terms_.of_refill; }
  // Whether the comparison pauses until its deadline. Otherwise it waits for an answer.
  bool waits() const { return step_ == Step::kConfirm || step_ == Step::kPaused; }
  int64_t deadline_us() const { return deadline_us_; }

  // These four functions return how the comparison has ended, or nullopt if it goes on. With
  // `is_urgent` the comparison does not pause and ask for the leaves a second time.
  std::optional<End> On(const TreeReply& message, bool is_urgent, int64_t now_us);
  std::optional<End> On(const KeysReply& message, int64_t now_us);
  std::optional<End> On(const Swapped& message, Time now);
  std::optional<End> OnTime(int64_t now_us);

  // Whether the two replicas are equal after the comparison has ended with `end`.
  bool IsEqual(End end) const { return (end == End::kEqual || end == End::kMadeEqual) && equal_; }
  // Returns the other owner's report from the Terms. If the replicas end up equal, its dots count
  // as received here.
  DotsToAdopt TakeReported() { return std::move(terms_.reported); }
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
  ActorId actor_;        // this node's actor when the comparison began
  bool peer_is_behind_;  // the other owner was behind the horizon when the comparison began
  bool equal_ = true;    // false once a swap may have left a record different at the two owners
  Step step_ = Step::kRoot;
  int64_t deadline_us_ = 0;
  // `leaves_` is the number of leaves of the smaller of the two trees. `branches_` and `differing_`
  // hold the numbers of the branches and of the leaves that differ, in ascending order.
  uint32_t leaves_ = 0;
  std::vector<uint32_t> branches_;
  std::vector<LeafNumber> differing_;
  size_t next_leaf_ = 0;           // the first of `differing_` whose keys have not been asked for
  std::vector<LeafNumber> chunk_;  // the leaves whose keys are compared now
  std::vector<uint64_t> keys_;
  size_t next_key_ = 0;           // the first of `keys_` that has not been swapped
  std::vector<uint64_t> wanted_;  // the ids of the keys whose records are being swapped now
  bool swaps_again_ = false;      // the keys in `wanted_` are being swapped for the second time
};

}  // namespace cartwheel::cluster
