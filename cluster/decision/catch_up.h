// Whether a coordinator's replica has all that its followers have.
//
// Each follower tells its received dots once in a term, and again for a partition in which it takes
// a write of another coordinator. The coordinator is *current* in a partition if it has the dots
// that enough complete followers have told since their links came up. A read of them would then
// bring nothing, so a write needs neither a read nor a clock.
#pragma once

#include <boost/container/flat_map.hpp>
#include <cstdint>
#include <map>

#include "cluster/decision/team_context.h"

namespace cartwheel::cluster {

class CatchUp {
 public:
  // `context` outlives it.
  explicit CatchUp(const TeamContext& context) : context_(context) {}

  void On(NodeId from, const Holdings& message, int64_t now_us);
  bool HasHeard(NodeId follower) const { return followers_.contains(follower); }
  void Forget(NodeId follower) { followers_.erase(follower); }
  void ForgetAll() { followers_.clear(); }

  // `owners`: how many complete owners are needed, this one included. Also returns false while this
  // replica lacks a dot that any follower has reported.
  bool IsCurrent(Partition partition, size_t owners);

  // Starts comparisons with the followers whose dots are still missing here: after a wait, if
  // anti-entropy is on, but at once for `leaving` partitions. Returns false if no dots are missing.
  bool FetchMissing(const PartitionSet& leaving, int64_t now_us);

 private:
  struct Missing {
    OwnerWord word;
    int64_t since_us;
  };
  struct Follower {
    PartitionSet complete;
    std::map<Partition, Missing> missing;
  };

  bool Has(Partition partition, const OwnerWord& word) const;

  const TeamContext& context_;
  boost::container::flat_map<NodeId, Follower> followers_;
};

}  // namespace cartwheel::cluster
