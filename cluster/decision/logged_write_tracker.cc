#include "cluster/decision/logged_write_tracker.h"

#include <algorithm>

#include "cluster/team/entry.h"
#include "storage/check.h"

namespace cartwheel::cluster {

LoggedWriteTracker::Entry& LoggedWriteTracker::EntryAt(LogIndex index, int64_t now_us) {
  storage::Check(index > released_, "a released entry gets no more writes");
  if (entries_.empty() || entries_.back().index != index)
    entries_.push_back({.index = index, .added_us = now_us});
  return entries_.back();
}

std::deque<LoggedWriteTracker::Entry>::iterator LoggedWriteTracker::Behind(LogIndex index) {
  return std::ranges::upper_bound(entries_, index, {}, &Entry::index);
}

void LoggedWriteTracker::Add(LogIndex index, RequestId write, bool has_quorum, int64_t now_us) {
  Entry& entry = EntryAt(index, now_us);
  has_quorum ? entry.with_quorum.push_back(write) : void(entry.needs_hints = true);
  writes_.push_back({write, index, has_quorum});
}

bool LoggedWriteTracker::HasWriteBefore(RequestId id) const {
  return (!writes_.empty() && writes_.front().id < id) ||
         (!ending_.empty() && ending_.front().second.id < id);
}

void LoggedWriteTracker::PeerUp(NodeId follower) {
  Follower& known = followers_.try_emplace(follower, Follower{.told = released_}).first->second;
  known.is_linked = true;
  known.ack = {};
}

void LoggedWriteTracker::PeerDown(NodeId follower) {
  const auto found = followers_.find(follower);
  if (found == followers_.end()) return;
  found->second.is_linked = false;
  found->second.lost = entries_.empty() ? 0 : entries_.back().index;
}

void LoggedWriteTracker::On(NodeId follower, const LogAck& ack) {
  const auto found = followers_.find(follower);
  if (found != followers_.end() && ack.applied >= found->second.ack.applied)
    found->second.ack = ack;
}

void LoggedWriteTracker::Release(LogIndex index, const LogEntries& log) {
  if (index <= released_) return;
  for (auto entry = Behind(released_); entry != entries_.end() && entry->index <= index; ++entry) {
    const auto have = static_cast<size_t>(std::ranges::count_if(
        followers_, [&](const auto& each) { return each.second.Has(entry->index); }));
    if (entry->needs_hints && have < followers_.size())
      entry->names = NamesOfEntry(log.entries.at(entry->index - log.start - 1));
    for (; !writes_.empty() && writes_.front().index == entry->index; writes_.pop_front())
      news_.outcomes.push_back({writes_.front().id, LogNews::Outcome::Kind::kReleased,
                                writes_.front().has_quorum, have == all_followers_});
  }
  released_ = index;
}

void LoggedWriteTracker::Report(int64_t since_us, const OnMissed& on_missed) {
  LogIndex overdue = 0;
  for (auto entry = entries_.begin(); entry != entries_.end() && entry->added_us < since_us;
       ++entry)
    overdue = entry->index;
  LogIndex told_of_all = released_;
  for (auto& [node, follower] : followers_) {
    const LogIndex known =
        follower.is_linked ? std::max({follower.ack.applied, follower.lost, overdue}) : released_;
    const LogIndex up_to = std::min(known, released_);
    for (auto entry = Behind(follower.told); entry != entries_.end() && entry->index <= up_to;
         ++entry) {
      if (!follower.is_linked && entry->index > follower.lost) break;
      const bool has = follower.Has(entry->index);
      if (!has && !entry->names.empty()) on_missed(node, entry->names);
      if (!follower.is_linked) continue;
      for (const RequestId write : entry->with_quorum) news_.receipts.push_back({write, node, has});
    }
    follower.told = std::max(follower.told, up_to);
    told_of_all = std::min(told_of_all, follower.told);
  }
  while (!entries_.empty() && entries_.front().index <= told_of_all) entries_.pop_front();
}

// The entries that are not released stay in the log, so the next holder sees to their followers.
void LoggedWriteTracker::End(LogIndex by_majority, int64_t leases_end_us, LogIndex stored,
                             const OnMissed& on_missed) {
  using Kind = LogNews::Outcome::Kind;
  Report(INT64_MAX, on_missed);
  for (const Write& write : writes_) {
    if (write.index <= by_majority) {
      ending_.emplace_back(leases_end_us, write);
    } else {
      news_.outcomes.push_back(
          {write.id, write.index > stored ? Kind::kNotStored : Kind::kTakenBack, write.has_quorum});
    }
  }
  writes_.clear();
  entries_.clear();
  followers_.clear();
  released_ = 0;
}

int64_t LoggedWriteTracker::OnTime(int64_t now_us) {
  auto next = ending_.begin();
  for (; next != ending_.end() && next->first <= now_us; ++next)
    news_.outcomes.push_back({.write = next->second.id,
                              .kind = LogNews::Outcome::Kind::kReleased,
                              .has_quorum = next->second.has_quorum,
                              .has_receipts = false});
  ending_.erase(ending_.begin(), next);
  return ending_.empty() ? INT64_MAX : ending_.front().first;
}

}  // namespace cartwheel::cluster
