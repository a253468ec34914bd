#include "cluster/repair/repair_schedule.h"

#include <algorithm>
#include <utility>

namespace cartwheel::cluster {

// ---- reasons to compare

void RepairSchedule::RingChanged(const PartitionSet& changed, int64_t now_us) {
  for (size_t i = 0; i < kPartitions; ++i) {
    if (changed[i] || !knows_ring_) TakeOwners(static_cast<Partition>(i), now_us);
  }
  knows_ring_ = true;
  LookNow(now_us);
}

void RepairSchedule::TakeOwners(Partition partition, int64_t now_us) {
  const bool owns = context_.ring.Owns(context_.self, partition);
  const auto owners = context_.ring.OwnersEverywhereOf(partition);
  for (auto at = due_us_.lower_bound({partition, kNoNode});
       at != due_us_.end() && at->first.first == partition;) {
    const ComparedPair pair = at->first;
    if (owns && std::ranges::find(owners, pair.second) != owners.end()) {
      ++at;
      continue;
    }
    at = due_us_.erase(at);
    agreed_us_.erase(pair);
    asked_for_.erase(pair);
    singly_.erase(pair);
    urgent_.erase(pair);
  }
  if (!owns) return;
  const int64_t due_us = FirstDue(partition, now_us);
  for (const NodeId node : owners) {
    if (node != context_.self) due_us_.try_emplace({partition, node}, due_us);
  }
}

// Returns when a pair of this partition is first due. The partitions are spread evenly over
// `every_us`, so that their comparisons do not all run at once.
int64_t RepairSchedule::FirstDue(Partition partition, int64_t now_us) const {
  const ComparisonOptions& options = context_.options;
  if (!is_on()) return INT64_MAX;
  const int64_t first_us = std::min(options.first_after_us, options.every_us);
  return now_us + first_us + options.every_us / kPartitions * partition;
}

void RepairSchedule::SetEvery(int64_t every_us, int64_t now_us) {
  if (std::exchange(context_.options.every_us, every_us) == every_us) return;
  for (auto& [pair, due_us] : due_us_) {
    if (!asked_for_.contains(pair)) due_us = FirstDue(pair.first, now_us);
  }
  LookNow(now_us);
}

void RepairSchedule::CompareNow(std::optional<Partition> partition, int64_t now_us) {
  for (auto& [pair, due_us] : due_us_) {
    if (partition && pair.first != *partition) continue;
    asked_for_.insert(pair);
    due_us = now_us;
  }
  LookNow(now_us);
}

void RepairSchedule::CompareWith(NodeId peer, int64_t now_us) {
  for (const auto& [pair, due_us] : due_us_) {
    if (pair.second == peer) CompareAt(pair, now_us);
  }
}

void RepairSchedule::CatchUp(Partition partition, NodeId peer, const OwnerWord& word,
                             int64_t now_us) {
  const Ring& ring = context_.ring;
  if (!ring.Owns(context_.self, partition) || !ring.Keeps(peer, partition) || peer == context_.self)
    return;
  const ComparedPair pair{partition, peer};
  if (!urgent_.try_emplace(pair, word).second) return;
  due_us_.try_emplace(pair, now_us);
  CompareAt(pair, now_us);
}

// Schedules a comparison for each doubted partition. There, a copy has brought writes that count as
// received here, but their key had no record. Either the record is lost, or it was deleted and the
// copy was late. A comparison finds out which, and costs little.
void RepairSchedule::LookForDoubted(int64_t now_us) {
  for (const Partition partition : context_.store.merger().TakeDoubted()) {
    if (!is_on()) continue;
    for (auto at = due_us_.lower_bound({partition, kNoNode});
         at != due_us_.end() && at->first.first == partition; ++at) {
      const auto agreed = agreed_us_.find(at->first);
      const int64_t soon_us =
          agreed == agreed_us_.end() ? now_us : agreed->second + context_.options.doubted_us;
      CompareAt(at->first, std::max(now_us, soon_us));
    }
  }
}

// Schedules a comparison for each gap: a write that another owner had at the last check, and that
// is still not here. Such a write is no longer on its way: its sender was killed, or has lost it.
void RepairSchedule::LookForGaps(int64_t now_us) {
  if (!is_on()) return;
  if (now_us >= look_for_gaps_us_) {
    look_for_gaps_us_ = now_us + context_.options.gap_after_us;
    Replica& store = context_.store;
    std::map<ComparedPair, OwnerWord> lacking;
    for (const auto& [pair, due_us] : due_us_) {
      std::optional<OwnerWord> news = NewsOf(pair);
      if (!news || !store.IsComplete(pair.first)) continue;
      const auto before = lacking_.find(pair);
      const bool is_gap = before != lacking_.end() && before->second.actor == news->actor &&
                          !store.vnodes().Of(pair.first).received.Includes(before->second.received);
      is_gap ? CompareAt(pair, now_us) : void(lacking[pair] = *std::move(news));
    }
    lacking_ = std::move(lacking);
  }
  context_.Wake(look_for_gaps_us_);
}

void RepairSchedule::CompareAt(const ComparedPair& pair, int64_t at_us) {
  int64_t& due_us = due_us_.at(pair);
  due_us = std::min(due_us, at_us);
  asked_for_.insert(pair);
  LookBy(due_us);
}

// ---- what is due

void RepairSchedule::LookNow(int64_t now_us) {
  look_us_ = now_us;
  context_.Wake(now_us);
}

void RepairSchedule::LookBy(int64_t at_us) {
  look_us_ = std::min(look_us_, at_us);
  context_.Wake(look_us_);
}

bool RepairSchedule::MayBegin(const ComparedPair& pair) const {
  const auto& [partition, peer] = pair;
  const Ring& ring = context_.ring;
  const bool is_mine = context_.self < peer || asked_for_.contains(pair);
  const bool is_arriving = IsUrgent(pair) ? ring.IsMoving(partition) && !ring.IsSwitched(partition)
                                          : ring.IsMovingAnywhere(partition);
  return is_mine && !is_arriving && context_.store.IsComplete(partition) &&
         context_.peers.outbox().HasRoom(peer);
}

std::optional<OwnerWord> RepairSchedule::NewsOf(const ComparedPair& pair) const {
  const auto urgent = urgent_.find(pair);
  const OwnerWord* const word = urgent != urgent_.end()
                                    ? &urgent->second
                                    : context_.collector.LastWordOf(pair.first, pair.second);
  if (word == nullptr || word->rebuilding) return std::nullopt;
  if (context_.store.vnodes().Of(pair.first).received.Includes(word->received)) return std::nullopt;
  return *word;
}

// ---- what became of a comparison

void RepairSchedule::NoteAgreed(const ComparedPair& pair, int64_t now_us) {
  if (!due_us_.contains(pair)) return;
  RetryAt(pair, is_on() ? now_us + context_.options.every_us : INT64_MAX);
  agreed_us_[pair] = now_us;
  asked_for_.erase(pair);
  urgent_.erase(pair);
}

void RepairSchedule::NoteOtherRoot(const ComparedPair& pair, int64_t now_us) {
  const auto due = due_us_.find(pair);
  if (due == due_us_.end()) return;
  due->second = std::min(due->second, now_us);
  singly_.insert(pair);
}

void RepairSchedule::RetryAt(const ComparedPair& pair, int64_t at_us) {
  if (const auto due = due_us_.find(pair); due != due_us_.end()) due->second = at_us;
}

void RepairSchedule::NotBefore(const ComparedPair& pair, int64_t at_us) {
  if (const auto due = due_us_.find(pair); due != due_us_.end())
    due->second = std::max(due->second, at_us);
}

void RepairSchedule::TakeBackAgreement(const ComparedPair& pair, int64_t now_us) {
  RetryAt(pair, now_us + context_.options.retry_us);
  agreed_us_.erase(pair);
}

std::optional<int64_t> RepairSchedule::OldestAgreement(int64_t now_us) const {
  if (!knows_ring_) return std::nullopt;
  int64_t oldest_us = now_us;
  for (const auto& [pair, due_us] : due_us_) {
    if (context_.self > pair.second) continue;
    const auto agreed = agreed_us_.find(pair);
    if (agreed == agreed_us_.end()) return std::nullopt;
    oldest_us = std::min(oldest_us, agreed->second);
  }
  return now_us - oldest_us;
}

}  // namespace cartwheel::cluster
