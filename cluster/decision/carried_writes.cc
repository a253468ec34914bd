#include "cluster/decision/carried_writes.h"

#include <algorithm>

namespace cartwheel::cluster {

std::deque<CarriedWrites::Carried>::iterator CarriedWrites::Behind(LogIndex index) {
  return std::ranges::upper_bound(writes_, index, {}, &Carried::index);
}

void CarriedWrites::Choose(LogIndex up_to) {
  if (up_to <= chosen_) return;
  for (auto each = Behind(chosen_); each != writes_.end() && each->index <= up_to; ++each)
    news_.outcomes.push_back({each->write, LogNews::Outcome::Kind::kChosen});
  chosen_ = up_to;
}

void CarriedWrites::PeerDown(NodeId follower) {
  followers_.erase(follower);
}

void CarriedWrites::On(NodeId follower, const LogAck& ack, uint64_t epoch) {
  const auto found = followers_.find(follower);
  if (found == followers_.end() || ack.applied < found->second.ack.applied) return;
  found->second.ack = ack;
  found->second.epoch = epoch;
}

void CarriedWrites::Tell(NodeId node, Follower& follower, LogIndex up_to, LogIndex skipped) {
  if (up_to <= follower.told) return;
  for (auto each = Behind(follower.told); each != writes_.end() && each->index <= up_to; ++each)
    news_.receipts.push_back({each->write, node, each->index > skipped});
  follower.told = up_to;
}

void CarriedWrites::TellReceipts(uint64_t own_epoch, int64_t since_us) {
  LogIndex told_of_all = chosen_;
  for (auto& [node, follower] : followers_) {
    if (follower.epoch <= own_epoch)
      Tell(node, follower, std::min(follower.ack.applied, chosen_), follower.ack.skipped);
    told_of_all = std::min(told_of_all, follower.told);
  }
  const auto is_over = [&](const Carried& each) {
    return each.index <= told_of_all || (each.index <= chosen_ && each.added_us < since_us);
  };
  while (!writes_.empty() && is_over(writes_.front())) writes_.pop_front();
}

void CarriedWrites::End(LogIndex stored, uint64_t own_epoch) {
  using Kind = LogNews::Outcome::Kind;
  TellReceipts(own_epoch, INT64_MIN);
  for (auto& [node, follower] : followers_) Tell(node, follower, chosen_, /*skipped=*/chosen_);
  for (auto each = Behind(chosen_); each != writes_.end(); ++each)
    news_.outcomes.push_back(
        {each->write, each->index > stored ? Kind::kNotStored : Kind::kTakenBack});
  writes_.clear();
  followers_.clear();
  chosen_ = 0;
}

}  // namespace cartwheel::cluster
