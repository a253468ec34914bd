#include "cluster/decision/coordinator_catch_up.h"

#include "storage/mutation.h"

namespace cartwheel::cluster {

bool CoordinatorCatchUp::Has(Partition partition, const OwnerWord& word) const {
  return context_.store.vnodes().Of(partition).received.Includes(word.received);
}

void CoordinatorCatchUp::Begin(const PartitionSet& partitions, size_t majority) {
  majority_ = majority;
  for (const Partition partition : ListOf(partitions)) Unshare(partition);
  AskAboutUnshared();
}

void CoordinatorCatchUp::Forget(NodeId follower) {
  followers_.erase(follower);
  current_.reset();
}

void CoordinatorCatchUp::ForgetAll() {
  followers_.clear();
  current_.reset();
  unshared_.clear();
  is_unshared_.reset();
}

void CoordinatorCatchUp::Unshare(Partition partition) {
  if (majority_ == 1) return;
  unshared_[partition] = {};
  is_unshared_.set(partition);
}

std::vector<Partition> CoordinatorCatchUp::AskAboutUnshared() {
  std::vector<Partition> complete;
  for (auto& [partition, unshared] : unshared_) {
    if (!context_.store.Owns(partition) || !context_.store.IsComplete(partition)) continue;
    if (!unshared.dots)
      unshared.dots = context_.store.records().vnodes().ReceivedWithTurn(partition);
    complete.push_back(partition);
  }
  return complete;
}

void CoordinatorCatchUp::NoteShare(NodeId from, Partition partition, const OwnerWord& word) {
  if (IsShared(partition) || word.rebuilding) return;
  auto& [dots, have] = unshared_.at(partition);
  if (!dots || !word.received.Includes(*dots) || std::ranges::count(have, from) > 0) return;
  have.push_back(from);
  if (have.size() + 1 < majority_) return;
  unshared_.erase(partition);
  is_unshared_.reset(partition);
}

void CoordinatorCatchUp::On(NodeId from, const Holdings& message, int64_t now_us) {
  if (!message.is_of_all && !HasHeard(from)) return;
  Follower& follower = followers_[from];
  for (const auto& [partition, epoch, word] : message.words.partitions) {
    if (!context_.store.Owns(partition)) continue;
    context_.store.promises().Promise(partition, word.promised);
    NoteShare(from, partition, word);
    current_.reset(partition);
    follower.complete[partition] = !word.rebuilding;
    if (word.rebuilding || Has(partition, word)) {
      follower.missing.erase(partition);
    } else {
      follower.missing.try_emplace(partition, Missing{{}, now_us}).first->second.word = word;
    }
  }
}

bool CoordinatorCatchUp::IsCurrent(Partition partition, size_t owners) {
  if (IsPlanted(Mutation::kRunsBeforeCaughtUp)) return true;
  if (current_[partition] && owners <= majority_) return context_.store.IsComplete(partition);
  size_t vouching = 1;
  for (auto& [node, follower] : followers_) {
    if (const auto missing = follower.missing.find(partition); missing != follower.missing.end()) {
      if (!Has(partition, missing->second.word)) return false;
      follower.missing.erase(missing);
    }
    vouching += follower.complete[partition] ? 1 : 0;
  }
  current_[partition] = vouching >= majority_;
  return vouching >= owners && context_.store.IsComplete(partition);
}

// A comparison starts only after kOnTheirWayUs. Copies and hints that are already on their way
// usually bring the missing dots in that time, and cost less than a comparison.
bool CoordinatorCatchUp::FetchMissing(const PartitionSet& leaving, int64_t now_us) {
  constexpr int64_t kOnTheirWayUs = 500'000;
  bool misses_any = false;
  for (auto& [node, follower] : followers_) {
    std::erase_if(follower.missing, [this](const auto& each) {
      return !context_.store.Owns(each.first) || Has(each.first, each.second.word);
    });
    for (const auto& [partition, missing] : follower.missing) {
      const bool is_due =
          context_.anti_entropy.schedule().is_on() && now_us >= missing.since_us + kOnTheirWayUs;
      if (leaving[partition] || is_due)
        context_.anti_entropy.schedule().CatchUp(partition, node, missing.word, now_us);
    }
    misses_any |= !follower.missing.empty();
  }
  return misses_any;
}

}  // namespace cartwheel::cluster
