#include "cluster/repair/absences.h"

#include <algorithm>
#include <utility>

#include "cluster/record/store_key.h"

namespace cartwheel::cluster {

bool Absences::OnTime(Time now) {
  if (now.monotonic_us < next_us_) return false;
  if (now.monotonic_us >= look_us_) Look(now.monotonic_us);
  next_us_ = look_us_;
  bool changed = false;
  for (auto& [member, given_up] : given_up_) changed |= DropHints(member, given_up.dropping, now);
  return changed;
}

uint64_t Absences::kept_bytes() const {
  const int64_t grown = store_.records().bytes_for_others() - bytes_without_absence_;
  return static_cast<uint64_t>(std::max<int64_t>(grown, 0)) + store_.hints().bytes() +
         store_.reaper().kept_bytes();
}

void Absences::Look(int64_t now_us) {
  look_us_ = NextBeat(now_us, options_.look_every_us);
  std::erase_if(missed_, [&](const auto& each) {
    return !peers_.IsMember(each.first) ||
           (peers_.health().Answers(each.first) &&
            now_us >= each.second.last_us + options_.settled_after_us);
  });
  bool are_all_present = true;
  std::vector<NodeId> absent;
  for (const Member& member : ring_.members()) {
    if (member.node == self_) continue;
    if (peers_.health().Answers(member.node)) {
      are_all_present &= copies_.IsCompleteIn(member.node, PartitionSet().set());
      if (const auto back = missed_.find(member.node); back != missed_.end())
        back->second.since_us = now_us;
      continue;
    }
    are_all_present = false;
    Missed& missed = missed_.try_emplace(member.node, now_us).first->second;
    missed.last_us = now_us;
    if (now_us >= missed.since_us + options_.absent_after_us) absent.push_back(member.node);
  }
  if (are_all_present) bytes_without_absence_ = store_.records().bytes_for_others();
  is_spent_ =
      !are_all_present && (kept_bytes() > options_.budget_bytes || peers_.status().IsFull(self_));
  if (!is_spent_) return;
  for (const NodeId member : absent) {
    given_up_.try_emplace(member);
    store_.hints().SetGivenUp(member, true);
  }
}

std::vector<NodeId> Absences::Returned() const {
  std::vector<NodeId> returned;
  for (const auto& [member, given_up] : given_up_) {
    if (peers_.health().Answers(member) || !peers_.IsMember(member)) returned.push_back(member);
  }
  return returned;
}

void Absences::TakeBack(NodeId member) {
  given_up_.erase(member);
  store_.hints().SetGivenUp(member, false);
}

void Absences::NoteMissed(NodeId member, Partition partition, Dot dot) {
  const auto found = given_up_.find(member);
  if (found != given_up_.end()) found->second.first_missed.try_emplace(partition, dot);
}

std::optional<Dot> Absences::FirstMissedBy(NodeId member, Partition partition) const {
  const auto found = given_up_.find(member);
  if (found == given_up_.end()) return std::nullopt;
  const auto missed = found->second.first_missed.find(partition);
  return missed == found->second.first_missed.end() ? std::nullopt : std::optional(missed->second);
}

// Drops the next batch of hints for a given-up member. Returns whether it has dropped any.
bool Absences::DropHints(NodeId member, Dropping& dropping, Time now) {
  if (now.monotonic_us < dropping.not_before_us) return false;
  const std::vector<Hint> hints = store_.hints().Next(member, dropping.after, options_.drops_hints);
  const uint64_t dropped_before = hints_dropped_;
  for (const Hint& hint : hints) {
    const auto parts = DecodeStoreKey(hint.store_key);
    const bool is_of_others = parts && !ring_.Owns(self_, PartitionOf(parts->slot));
    if (is_of_others && !PassOn(hint, PartitionOf(parts->slot), now.unix_ms)) {
      dropping.has_kept_any = true;
      continue;
    }
    store_.hints().Drop(member, hint.store_key);
    ++hints_dropped_;
  }
  if (hints.size() == options_.drops_hints) {
    dropping.after = hints.back().store_key;
    next_us_ = std::min(next_us_, now.monotonic_us + options_.drop_every_us);
  } else {
    constexpr int64_t kAgainAfterUs = 10'000'000;
    dropping = {.after = {},
                .not_before_us = dropping.has_kept_any ? now.monotonic_us + kAgainAfterUs : 0};
  }
  return hints_dropped_ != dropped_before;
}

// Hints a record that this node does not own for all owners that are not given up, because this
// node may hold the only copy. Returns false if all owners are given up.
bool Absences::PassOn(const Hint& hint, Partition partition, int64_t now_ms) {
  bool is_owed = false;
  for (const NodeId owner : ring_.OwnersOf(partition)) {
    if (IsGivenUp(owner)) continue;
    store_.hints().Add(owner, hint.store_key, hint.dots, now_ms);
    is_owed = true;
  }
  return is_owed;
}

}  // namespace cartwheel::cluster
