// Gives the time of the cluster, which stays right when this node's own clock is wrong.
//
// The members tell each other what their clocks show. The median of the wall clocks is the
// cluster's time: keys expire by it, and writes get their time from it. A wrong clock does no harm
// as long as most are right. Of two middle clocks the earlier one counts, so that no key expires
// too early. A node whose own clock is near the median uses its own clock. Each region has its own
// median, since a long link makes the clocks at its other end seem to be behind.
//
// This class also estimates the monotonic clock of each peer. A node stamps a Forward message with
// the receiver's clock, so that the receiver can tell how old the message is. A reading of a peer's
// clock is a little old when it arrives, so a message may seem older than it is, but never younger.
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
  // A node uses its own clock while that is at most this far from the median. Two such clocks
  // differ by at most 500 ms, which a HybridClock accepts (kMaxOffsetMs).
  static constexpr int64_t kToleratedMs = 250;
  // The largest lag that LagMs reports for a slow clock, however far behind that clock is.
  static constexpr int64_t kLongestLagMs = 3'600'000;
  // LagMs returns this while it knows too few clocks. No key has expired so many milliseconds ago.
  static constexpr int64_t kNever = int64_t{1} << 50;

  explicit ClusterClock(NodeId self) : self_(self) {}

  // Forgets the clocks of the nodes that are no members any more.
  void SetMembers(std::span<const Member> members);
  // Notes that the peer's clocks showed `theirs`, in a message that is read when this node's clocks
  // show `now`. `has_waited` says that the message may have been delayed for long. A delay makes a
  // clock seem behind, so such a message can only raise the estimate of the peer's wall clock.
  void Heard(NodeId peer, Time theirs, Time now, bool has_waited = false);
  // Forgets the peer's monotonic clock, since the peer may restart with another one.
  void LinkDown(NodeId peer);

  // Returns the cluster's time at the moment when this node's clocks show `own`.
  int64_t UnixMs(Time own) const;
  // Returns how far this node's wall clock is ahead of the median; negative if it is behind.
  int64_t AheadMs(Time own) const { return BaseOf(own) - MedianWith(BaseOf(own)); }
  // Returns how far the slowest known clock is behind the cluster's time, at most kLongestLagMs. A
  // key that expired so long ago has expired by that clock too. Returns kNever until the clocks of
  // more than half of this region's members are known.
  int64_t LagMs(Time own) const;
  // Counts the known clocks of this region, this node's included.
  size_t clocks_known() const { return near_clocks_ + 1; }

  // Returns what the peer's monotonic clock shows at this node's time `now_us`, or a little less.
  // Returns nullopt if the peer has not reported its clock since its link was last down.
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
    // The peer's wall clock minus this node's monotonic clock. So the value stays right when this
    // node's wall clock is set.
    Estimate wall_ms;
    // The peer's monotonic clock minus this node's, at the peer's last report.
    std::optional<int64_t> ahead_us;
  };

  static int64_t BaseOf(Time own) { return own.unix_ms - own.monotonic_us / 1000; }
  int64_t MedianWith(int64_t own) const;
  void FindMedian();

  NodeId self_;
  size_t members_ = 1;  // the number of members in this node's region
  size_t near_clocks_ = 0;
  std::set<NodeId> far_;
  std::map<NodeId, PeerClock> clocks_;
  // The median of the region's clocks equals this node's own clock, clamped between these two
  // clocks of peers. FindMedian sets them.
  int64_t lowest_ = std::numeric_limits<int64_t>::min();
  int64_t highest_ = std::numeric_limits<int64_t>::max();
  int64_t slowest_ = std::numeric_limits<int64_t>::max();
};

}  // namespace cartwheel::cluster
