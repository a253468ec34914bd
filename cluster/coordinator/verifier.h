// CLUSTER VERIFY at the node that was asked, and the answers of the other nodes to it. It asks all
// healthy members for the roots of their Merkle trees (verification.h), and then, if wanted, for
// the keys that differ (differing_keys.h).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "cluster/base/time.h"
#include "cluster/coordinator/differing_keys.h"
#include "cluster/coordinator/verification.h"
#include "cluster/members/peers.h"
#include "cluster/repair/comparison_service.h"
#include "cluster/ring/ring.h"
#include "cluster/wire/message.h"

namespace cartwheel::cluster {

class Verifier {
 public:
  struct Options {
    Verification::Options roots;
    DifferingKeys::Options keys;
  };
  struct Done {
    RequestId id{};
    Verified verified;
    std::optional<DifferingKeys::Result> keys;  // if they were asked for, and some differ
  };

  // All references outlive it.
  Verifier(const Ring& ring, Peers& peers, ComparisonService& trees, NodeId self,
           const Options& options)
      : ring_(ring), peers_(peers), trees_(trees), self_(self), options_(options) {}

  // TakeDone has the result within a minute. `with_keys` may take longer.
  RequestId Begin(bool with_keys, Time now);
  // Returns nullopt if no verification has ended.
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
    Verification roots;
    bool wants_keys = false;
    std::optional<DifferingKeys> keys{};

    bool WaitsForKeys() const {
      return wants_keys && roots.IsOver() && !roots.result().different.empty();
    }
    bool IsOver() const {
      return roots.IsOver() && (!WaitsForKeys() || (keys.has_value() && keys->IsOver()));
    }
  };

  void AskForRoots(RequestId id, Verification& verification, Time now);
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
