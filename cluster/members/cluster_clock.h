// What time it is in the cluster, whatever this node's own clock says.
//
// The members tell each other what their clocks show. The median of the wall clocks is the
// cluster's time: keys expire by it, and writes get their time from it. A wrong clock does no harm
// as long as most are right. Of two middle clocks the earlier one counts, so that no key expires
// too early. A node whose own clock is near the median uses its own clock. Each region has its own
// median, since a long link makes the clocks at its other end seem to be behind.
//
// The monotonic clocks of peers are known too: by them a node tells a peer how old a message is
// (Forward). A reading of a peer's clock is a little old when it arrives, so a message may be taken
// for older than it is, but never for younger.
#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <span>

#include "cluster/base/node_id.h"
#include "cluster/base/time.h"
#include "cluster/ring/ring.h"

namespace cartwheel::cluster {

class ClusterClock {
 public:
  // Two clocks that are so near to the median are near enough to each other for a HybridClock.
  static constexpr int64_t kToleratedMs = 250;
  // LagMs counts a clock that is further behind as only so far behind.
  static constexpr int64_t kLongestLagMs = 3'600'000;
  // Longer than anything takes to expire.
  static constexpr int64_t kNever = int64_t{1} << 50;

  explicit ClusterClock(NodeId self) : self_(self) {}

  // Forgets the clocks of the nodes that are no members any more.
  void SetMembers(std::span<const Member> members);
  // A peer has said what its clocks show; `now`: what this node's own show.
  // `has_waited`: the message may have been long on its way, so it cannot show that a clock is
  // behind.
  void Heard(NodeId peer, Time theirs, Time now, bool has_waited = false);
  // Forgets the peer's monotonic clock, which may begin anew before the peer is heard again.
  void LinkDown(NodeId peer);

  // The cluster's time, as long as the own clocks show `own`.
  int64_t UnixMs(Time own) const;
  // How far the own clock is ahead of the median; below 0: behind it.
  int64_t AheadMs(Time own) const { return BaseOf(own) - MedianWith(BaseOf(own)); }
  // Returns how far the slowest known clock is behind the cluster's time, at most kLongestLagMs. A
  // key that expired so long ago has expired by that clock too. Returns kNever until the clocks of
  // more than half of this region's members are known.
  int64_t LagMs(Time own) const;
  // Counts the known clocks of this region, this node's included.
  size_t clocks_known() const { return near_clocks_ + 1; }

  // What a peer's monotonic clock shows now, or a little less; nullopt: it has not been heard.
  std::optional<int64_t> MonotonicOf(NodeId peer, int64_t now_us) const;

 private:
  // Keeps the largest reading of the last seconds, which is the one that was delayed least.
  class Estimate {
   public:
    void Note(int64_t value, int64_t now_us);
    int64_t value() const { return latest_ > before_ ? latest_ : before_; }

   private:
    static constexpr int64_t kWindowUs = 2'000'000;
    static constexpr int64_t kNone = std::numeric_limits<int64_t>::min();
    int64_t latest_ = kNone;  // the largest reading since `since_us_`
    int64_t since_us_ = 0;
    int64_t before_ = kNone;  // the largest of the window before
  };
  struct PeerClock {
    Estimate wall_ms;  // its wall clock less this node's monotonic one, which nobody sets
    std::optional<int64_t> ahead_us;  // its monotonic clock less this node's, when last heard
  };

  static int64_t BaseOf(Time own) { return own.unix_ms - own.monotonic_us / 1000; }
  int64_t MedianWith(int64_t own) const;
  void FindMedian();

  NodeId self_;
  size_t members_ = 1;  // of this region
  size_t near_clocks_ = 0;
  std::set<NodeId> far_;
  std::map<NodeId, PeerClock> clocks_;
  // The median is this node's own clock, clamped between `lowest_` and `highest_`.
  int64_t lowest_ = std::numeric_limits<int64_t>::min();
  int64_t highest_ = std::numeric_limits<int64_t>::max();
  int64_t slowest_ = std::numeric_limits<int64_t>::max();
};

}  // namespace cartwheel::cluster
