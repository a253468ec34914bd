// Answers other nodes that compare their trees with those of this node (comparison.h).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "cluster/repair/repair_schedule.h"
#include "cluster/repair/tree_builder.h"

namespace cartwheel::cluster {

class ComparisonService {
 public:
  // All arguments must outlive this object.
  ComparisonService(ComparisonContext& context, const RepairSchedule& schedule, TreeBuilder& trees)
      : context_(context), schedule_(schedule), trees_(trees) {}

  // --- Questions of another owner in a comparison. The On functions may change the store.

  void On(NodeId from, const SameRoots& message, Time now);
  void On(NodeId from, const AskTree& message, Time now);
  void On(NodeId from, const AskKeys& message, Time now);
  void On(NodeId from, const Swap& message, Time now);

  // These close the comparisons that cannot go on.
  void OnTime(int64_t now_us);
  void RingChanged();
  void PeerDown(NodeId peer);
  void CloseAll();
  int64_t NextDeadline() const;

  // --- Questions that any member may ask, outside of a comparison

  // Returns the root hashes of the partitions that this node owns and has a complete replica of. A
  // partition whose tree is not built yet is left out, and this node begins to build that tree.
  std::vector<RootsReply::OfPartition> Roots(int64_t now_us);
  struct Told {
    Refusal refusal = Refusal::kNone;
    std::vector<RecordDigest> leaves{};
    std::vector<PartitionReader::NamedDigest> keys{};
  };
  Told Tell(const AskDigests& message, int64_t now_us);

 private:
  // A comparison that another owner has begun, and that goes on because the root hashes differed.
  struct Opened {
    RequestId id{};
    int64_t until_us = 0;
    uint64_t epoch = 0;
    bool peer_is_behind = false;  // the other owner was behind the horizon at the beginning
    bool equal = true;            // false once a record may have stayed different at the two owners
    DotsToAdopt reported{};
  };

  Refusal MayAnswer(NodeId from, Partition partition, uint64_t epoch, RequestId id) const;
  Opened* Find(NodeId from, Partition partition, RequestId id);
  void Begin(NodeId from, const AskTree& message, bool is_same, int64_t now_us);
  void End(NodeId from, const AskKeys& message);
  void CloseIf(auto is_over);

  ComparisonContext& context_;
  const RepairSchedule& schedule_;
  TreeBuilder& trees_;
  std::map<ComparedPair, Opened> opened_;
};

}  // namespace cartwheel::cluster
