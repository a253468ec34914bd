#include "cluster/members/cluster_clock.h"

#include <algorithm>
#include <vector>

#include "storage/mutation.h"

namespace cartwheel::cluster {

void ClusterClock::Estimate::Note(int64_t value, int64_t now_us) {
  const int64_t passed_us = now_us - since_us_;
  if (latest_ != kNone && passed_us < kWindowUs) {
    latest_ = std::max(latest_, value);
    return;
  }
  before_ = passed_us < 2 * kWindowUs ? latest_ : kNone;
  latest_ = value;
  since_us_ = now_us;
}

void ClusterClock::SetMembers(std::span<const Member> members) {
  const auto own = std::ranges::find(members, self_, &Member::node);
  far_.clear();
  for (const Member& member : members) {
    if (own != members.end() && member.region != own->region) far_.insert(member.node);
  }
  members_ = members.size() - far_.size();
  std::erase_if(clocks_, [&](const auto& clock) {
    return std::ranges::find(members, clock.first, &Member::node) == members.end();
  });
  FindMedian();
}

void ClusterClock::Heard(NodeId peer, Time theirs, Time now, bool has_waited) {
  if (peer == self_) return;
  const auto [found, is_new] = clocks_.try_emplace(peer);
  PeerClock& clock = found->second;
  const int64_t wall_ms = theirs.unix_ms - now.monotonic_us / 1000;
  if (is_new || !has_waited || wall_ms > clock.wall_ms.value())
    clock.wall_ms.Note(wall_ms, now.monotonic_us);
  clock.ahead_us = theirs.monotonic_us - now.monotonic_us;
  FindMedian();
}

void ClusterClock::LinkDown(NodeId peer) {
  const auto clock = clocks_.find(peer);
  if (clock != clocks_.end()) clock->second.ahead_us.reset();
}

// Finds the two peers' clocks between which the median lies. MedianWith adds this node's clock.
void ClusterClock::FindMedian() {
  std::vector<int64_t> others;
  others.reserve(clocks_.size());
  slowest_ = std::numeric_limits<int64_t>::max();
  for (const auto& [peer, clock] : clocks_) {
    slowest_ = std::min(slowest_, clock.wall_ms.value());
    if (!far_.contains(peer)) others.push_back(clock.wall_ms.value());
  }
  near_clocks_ = others.size();
  std::ranges::sort(others);
  const size_t middle = others.size() / 2;  // the lower median, counting this node's clock too
  lowest_ = middle == 0 ? std::numeric_limits<int64_t>::min() : others[middle - 1];
  highest_ = middle == others.size() ? std::numeric_limits<int64_t>::max() : others[middle];
}

int64_t ClusterClock::MedianWith(int64_t own) const {
  return std::clamp(own, lowest_, highest_);
}

int64_t ClusterClock::UnixMs(Time own) const {
  if (IsPlanted(Mutation::kTrustsOwnClock)) return own.unix_ms;
  const int64_t ahead_ms = AheadMs(own);
  const bool near = ahead_ms <= kToleratedMs && ahead_ms >= -kToleratedMs;
  return near ? own.unix_ms : own.unix_ms - ahead_ms;
}

int64_t ClusterClock::LagMs(Time own) const {
  if (IsPlanted(Mutation::kTrustsOwnClock)) return 0;
  if (2 * clocks_known() <= members_) return kNever;
  const int64_t base = BaseOf(own);
  const int64_t cluster = base + UnixMs(own) - own.unix_ms;
  return std::clamp(cluster - std::min(base, slowest_), int64_t{0}, kLongestLagMs);
}

std::optional<int64_t> ClusterClock::MonotonicOf(NodeId peer, int64_t now_us) const {
  const auto clock = clocks_.find(peer);
  if (clock == clocks_.end() || !clock->second.ahead_us) return std::nullopt;
  return now_us + *clock->second.ahead_us;
}

}  // namespace cartwheel::cluster
