// Runs CLUSTER VERIFY at the node that got the command, and answers the questions of other nodes
// that run it. The ClusterVerifyService asks all healthy members for the roots of their Merkle
// trees (merkle_root_check.h). Then, if the caller wants that, it finds the keys that differ
// (differing_keys.h).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "cluster/base/time.h"
#include "cluster/coordinator/differing_keys.h"
#include "cluster/coordinator/merkle_root_check.h"
#include "cluster/members/peers.h"
#include "cluster/repair/comparison_service.h"
#include "cluster/ring/ring.h"
#include "cluster/wire/message.h"

namespace cartwheel::cluster {

class ClusterVerifyService {
 public:
  struct Options {
    MerkleRootCheck::Options roots;
    DifferingKeys::Options keys;
  };
  struct Done {
    RequestId id{};
    Verified verified;
    // The keys that differ; set only if Begin had `with_keys` and some partition differs.
    std::optional<DifferingKeys::Result> keys;
  };

  // `ring`, `peers` and `trees` must outlive this object.
  ClusterVerifyService(const Ring& ring, Peers& peers, ComparisonService& trees, NodeId self,
                       const Options& options)
      : ring_(ring), peers_(peers), trees_(trees), self_(self), options_(options) {}

  // Starts a verification, and returns the id under which TakeDone gives its result. That takes at
  // most about a minute, or longer if `with_keys` also asks for the keys that differ.
  RequestId Begin(bool with_keys, Time now);
  // Removes a verification that has ended and returns its result, or nullopt if none has ended.
  std::optional<Done> TakeDone();

  void On(NodeId from, const AskRoots& message, Time now);
  void On(NodeId from, const RootsReply& message, Time now);
  void On(NodeId from, const AskDigests& message, Time now);
  void On(NodeId from, const Digests& message, Time now);
  void PeerDown(NodeId peer, Time now);
  void OnTime(Time now);
  int64_t NextDeadline() const;

 private:
  struct Verifying {
    MerkleRootCheck roots;
    bool wants_keys = false;
    std::optional<DifferingKeys> keys{};

    bool WaitsForKeys() const {
      return wants_keys && roots.IsOver() && !roots.result().different.empty();
    }
    bool IsOver() const {
      return roots.IsOver() && (!WaitsForKeys() || (keys.has_value() && keys->IsOver()));
    }
  };

  void AskForRoots(RequestId id, MerkleRootCheck& verification, Time now);
  void AskForKeys(RequestId id, Verifying& verifying, Time now);
  Digests DigestsFor(const AskDigests& message, std::vector<PartitionReader::NamedDigest>& keys,
                     Time now);

  const Ring& ring_;
  Peers& peers_;
  ComparisonService& trees_;
  NodeId self_;
  Options options_;
  std::map<RequestId, Verifying> verifications_;
  uint64_t next_id_ = 1;
};

}  // namespace cartwheel::cluster
