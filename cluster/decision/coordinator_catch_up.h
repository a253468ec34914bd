// Tracks whether a coordinator's replica has all writes that its followers have.
//
// Each follower reports its received dots (Holdings) once in a term, and again for a partition in
// which it stores a write that another node has coordinated. The coordinator is *current* in a
// partition if enough complete followers have reported since their links came up, and it has all
// reported dots. A read from these followers would then bring nothing new. So a write needs no read
// first, and no clock to be ordered after the earlier writes.
//
// The replica may also have sloppy writes that no majority has. A partition is *shared* once a
// majority has reported the dots that this replica had when the term began. Until then each command
// logs the whole record of its key, so that the next holder shows no less.
#pragma once

#include <boost/container/flat_map.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "cluster/decision/team_context.h"

namespace cartwheel::cluster {

class CoordinatorCatchUp {
 public:
  // `context` must outlive this object.
  explicit CoordinatorCatchUp(const TeamContext& context) : context_(context) {}

  // Call when the term begins. `majority` is the number of owners that share a partition.
  void Begin(const PartitionSet& partitions, size_t majority);
  void On(NodeId from, const Holdings& message, int64_t now_us);
  bool HasHeard(NodeId follower) const { return followers_.contains(follower); }
  void Forget(NodeId follower);
  void ForgetAll();

  bool IsShared(Partition partition) const { return !is_unshared_[partition]; }
  bool has_unshared() const { return !unshared_.empty(); }
  // Call when the replica has got a write in the partition that the log does not carry.
  void Unshare(Partition partition);
  // Returns the complete partitions that are not shared. The caller asks for Holdings again.
  std::vector<Partition> AskAboutUnshared();

  // Returns true if at least `owners` owners are known to be complete in the partition, this node
  // being one of them, and this replica has every dot that any complete follower has reported.
  bool IsCurrent(Partition partition, size_t owners);
  // Whether IsCurrent would say so from what it has found before.
  bool IsKnownCurrent(Partition partition, size_t owners) const {
    return current_[partition] && owners <= majority_ && context_.store.IsComplete(partition);
  }

  // Starts a comparison with each follower that has reported dots which this replica still lacks.
  // For the `leaving` partitions it does so at once. For the others it waits half a second first,
  // and starts none if anti-entropy is off. Returns whether any dots are missing.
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

  struct Unshared {
    std::optional<ReceivedDots> dots;  // that a majority is to have; not known yet after Unshare
    TeamId have{};
  };

  void NoteShare(NodeId from, Partition partition, const OwnerWord& word);
  bool Has(Partition partition, const OwnerWord& word) const;

  const TeamContext& context_;
  boost::container::flat_map<NodeId, Follower> followers_;
  size_t majority_ = 1;
  PartitionSet current_;  // found to be so, with a majority
  std::map<Partition, Unshared> unshared_;
  PartitionSet is_unshared_;  // the keys of unshared_
};

}  // namespace cartwheel::cluster
