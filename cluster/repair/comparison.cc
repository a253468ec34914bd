#include "cluster/repair/comparison.h"

#include <algorithm>
#include <iterator>
#include <span>
#include <string>
#include <utility>

#include "cluster/record/store_key.h"
#include "storage/check.h"

namespace cartwheel::cluster {

namespace {

std::vector<uint32_t> Differing(std::span<const uint64_t> own, std::span<const uint64_t> theirs) {
  std::vector<uint32_t> numbers;
  for (uint32_t i = 0; i < own.size(); ++i) {
    if (own[i] != theirs[i]) numbers.push_back(i);
  }
  return numbers;
}

// Returns the ids of the keys that only one owner has, or whose digests differ between the owners.
std::vector<uint64_t> Differing(std::vector<KeyDigest> own, std::vector<KeyDigest> theirs) {
  std::ranges::sort(own);
  std::ranges::sort(theirs);
  std::vector<KeyDigest> different;
  std::ranges::set_symmetric_difference(own, theirs, std::back_inserter(different));
  std::vector<uint64_t> ids;
  ids.reserve(different.size());
  for (const KeyDigest& key : different) {
    if (ids.empty() || ids.back() != key.id) ids.push_back(key.id);
  }
  return ids;
}

std::vector<LeafNumber> Common(const std::vector<LeafNumber>& a, const std::vector<LeafNumber>& b) {
  std::vector<LeafNumber> both;
  std::ranges::set_intersection(a, b, std::back_inserter(both));
  return both;
}

// Whether `items` has a record for each key id in `wanted`. The other owner leaves a record out if
// it does not fit into the message, or has been removed since the keys were listed.
bool AllCame(const std::vector<uint64_t>& wanted, const std::vector<Fetched::Item>& items) {
  std::vector<uint64_t> ids;
  std::string store_key;
  for (const auto& [ref, container] : items) {
    EncodeStoreKey(ref, store_key);
    if (container.paging && !container.paging->pages.empty()) {
      EncodePageKey(std::string(store_key), container.paging->pages[0].range, store_key);
    }
    ids.push_back(KeyIdOf(store_key));
  }
  std::ranges::sort(ids);
  return std::ranges::includes(ids, wanted);
}

}  // namespace

// A question that cannot be sent needs no handling here: it times out like an unanswered one.
void Comparison::Ask(Step step, const auto& message, int64_t now_us) {
  context_->peers.Send(peer(), message);
  Wait(step, now_us + context_->options.timeout_us);
}

void Comparison::Wait(Step step, int64_t until_us) {
  step_ = step;
  deadline_us_ = until_us;
  context_->Wake(until_us);
}

Comparison::Comparison(ComparisonContext& context, Terms terms, int64_t now_us)
    : context_(&context),
      terms_(std::move(terms)),
      id_(RequestId{static_cast<uint64_t>(context.NextId()) |
                    (terms_.of_refill ? kOfRefillBit : 0)}),
      epoch_(context.ring.EpochOf(partition())),
      actor_(context.store.vnodes().ActorOf(partition())),
      peer_is_behind_(context.collector.IsBehindHorizon(partition(), peer())) {
  const MerkleTree* const tree = context.store.reader().TreeOf(partition());
  storage::Check(tree != nullptr, "a comparison begins with a tree");
  leaves_ = tree->leaves();
  Ask(Step::kRoot,
      AskTree{.id = id_,
              .partition = partition(),
              .epoch = epoch_,
              .actor = actor_,
              .leaves = leaves_,
              .root = tree->Root()},
      now_us);
}

// ---- the tree

std::optional<Comparison::End> Comparison::On(const TreeReply& message, bool is_urgent,
                                              int64_t now_us) {
  if (message.refusal == Refusal::kBusy) return End::kNotYet;
  const MerkleTree* const tree = context_->store.reader().TreeOf(partition());
  const bool goes_on = message.refusal == Refusal::kNone && tree != nullptr &&
                       message.leaves <= tree->leaves() && message.leaves <= leaves_;
  if (!goes_on) return End::kFailed;
  if (step_ == Step::kRoot) return OnBranches(*tree, message, now_us);
  if (step_ == Step::kLeaves || step_ == Step::kLeavesAgain)
    return OnLeaves(*tree, message, is_urgent, now_us);
  return std::nullopt;
}

std::optional<Comparison::End> Comparison::OnBranches(const MerkleTree& tree,
                                                      const TreeReply& message, int64_t now_us) {
  terms_.reported.KeepIfOf(message.actor);
  if (message.digests.empty()) return End::kEqual;
  // The other owner has found the root hashes different, and keeps its tombstones until it is told
  // that the comparison has ended. TellEnd tells it so in every step after kRoot.
  step_ = Step::kLeaves;
  leaves_ = message.leaves;
  const auto own = tree.Folded(leaves_).Branches();
  if (own.size() != message.digests.size()) return End::kFailed;
  branches_ = Differing(own, message.digests);
  if (branches_.empty()) return End::kEqual;
  AskForLeaves(Step::kLeaves, now_us);
  return std::nullopt;
}

void Comparison::AskForLeaves(Step step, int64_t now_us) {
  Ask(step,
      AskTree{.id = id_,
              .partition = partition(),
              .epoch = epoch_,
              .actor = actor_,
              .leaves = leaves_,
              .root = 0,
              .branches = branches_},
      now_us);
}

std::optional<Comparison::End> Comparison::OnLeaves(const MerkleTree& tree,
                                                    const TreeReply& message, bool is_urgent,
                                                    int64_t now_us) {
  const MerkleTree own = tree.Folded(leaves_);
  std::vector<LeafNumber> differing;
  std::span<const uint64_t> theirs = message.digests;
  for (const uint32_t branch : branches_) {
    const auto leaves = own.LeavesOf(branch);
    if (theirs.size() < leaves.size()) return End::kFailed;
    for (const uint32_t i : Differing(leaves, theirs.first(leaves.size())))
      differing.push_back(branch * kLeavesPerBranch + i);
    theirs = theirs.subspan(leaves.size());
  }
  const bool again = step_ == Step::kLeavesAgain;
  differing_ = again ? Common(differing_, differing) : differing;
  if (differing_.empty()) return End::kEqual;
  // The pause lets writes that are under way arrive, so that they are not taken for differences. A
  // replica that rebuilds needs no such pause, since those writes do it no harm.
  if (again || of_refill() || is_urgent) return AskForKeys(now_us);
  Wait(Step::kConfirm, now_us + context_->options.confirm_after_us);
  return std::nullopt;
}

// ---- the keys

std::optional<Comparison::End> Comparison::AskForKeys(int64_t now_us) {
  const auto left = std::span(differing_).subspan(next_leaf_);
  if (left.empty()) return End::kMadeEqual;
  if (now_us < context_->allowed_us()) {
    Wait(Step::kPaused, context_->allowed_us());
    return std::nullopt;
  }
  const auto next = left.first(std::min(left.size(), context_->options.leaves_at_once));
  chunk_.assign(next.begin(), next.end());
  next_leaf_ += next.size();
  Ask(Step::kKeys,
      AskKeys{.id = id_,
              .partition = partition(),
              .epoch = epoch_,
              .leaves = leaves_,
              .equal = false,
              .numbers = chunk_},
      now_us);
  return std::nullopt;
}

std::optional<Comparison::End> Comparison::On(const KeysReply& message, int64_t now_us) {
  if (step_ != Step::kKeys) return std::nullopt;
  auto own = context_->store.reader().ListLeaves(partition(), leaves_, chunk_);
  if (!own || message.refusal != Refusal::kNone) return End::kFailed;
  keys_ = Differing(*std::move(own), message.keys);
  next_key_ = 0;
  return SwapNext(now_us);
}

// ---- the records

std::optional<Comparison::End> Comparison::SwapNext(int64_t now_us) {
  const auto left = std::span(keys_).subspan(next_key_);
  if (left.empty()) return AskForKeys(now_us);
  if (now_us < context_->allowed_us()) {
    Wait(Step::kPaused, context_->allowed_us());
    return std::nullopt;
  }
  const auto next = left.first(std::min(left.size(), context_->options.keys_at_once));
  wanted_.assign(next.begin(), next.end());
  next_key_ += next.size();
  const Swap swap{.id = id_, .partition = partition(), .epoch = epoch_, .wanted = wanted_};
  const auto part = context_->store.reader().ReadKeys(partition(), wanted_, kMostSwappedBytes);
  context_->Spend(part.records.size(), now_us);
  Ask(Step::kSwap, WithRecords<Swap>{swap, {part.count, part.records}}, now_us);
  return std::nullopt;
}

std::optional<Comparison::End> Comparison::On(const Swapped& message, Time now) {
  if (step_ != Step::kSwap) return std::nullopt;
  Replica& store = context_->store;
  const bool may_join = message.refusal == Refusal::kNone &&
                        store.IsComplete(partition()) != of_refill() &&
                        store.vnodes().ActorOf(partition()) == actor_;
  if (!may_join) return End::kFailed;
  std::optional<CopyMerger::Gone> gone;
  if (of_refill()) gone = CopyMerger::Gone::kIsRestored;
  if (terms_.peer_rebuilds || peer_is_behind_) gone = CopyMerger::Gone::kWasRemoved;
  const auto joined = context_->Join(peer(), terms_.reported, gone, message.items, now.unix_ms);
  if (joined.refusal != Refusal::kNone) return End::kFailed;
  // If the join has found a version that is live at the other owner but removed here, the same keys
  // are swapped once more. The second swap brings that owner the tombstone that the join has left
  // here, which is its only way to learn of the removal.
  swaps_again_ = joined.has_removed && !swaps_again_;
  if (swaps_again_) {
    next_key_ -= wanted_.size();
  } else {
    equal_ = equal_ && joined.equal && !joined.has_removed && AllCame(wanted_, message.items);
  }
  return SwapNext(now.monotonic_us);
}

// ---- time, and the end

std::optional<Comparison::End> Comparison::OnTime(int64_t now_us) {
  if (!waits()) {
    const int64_t asked_us = deadline_us_ - context_->options.timeout_us;
    deadline_us_ += context_->peers.health().OwesAnswerSince(peer(), asked_us) - asked_us;
  }
  if (now_us < deadline_us_) return std::nullopt;
  if (step_ == Step::kPaused) return SwapNext(now_us);
  if (step_ != Step::kConfirm) return End::kFailed;
  AskForLeaves(Step::kLeavesAgain, now_us);
  return std::nullopt;
}

void Comparison::TellEnd(End end) const {
  // If the root hashes were equal, the other owner has seen that itself and needs no message.
  if (end == End::kEqual && step_ == Step::kRoot) return;
  context_->peers.Send(peer(), AskKeys{.id = id_,
                                       .partition = partition(),
                                       .epoch = epoch_,
                                       .leaves = leaves_,
                                       .equal = IsEqual(end) && !of_refill(),
                                       .numbers = {}});
}

}  // namespace cartwheel::cluster
