// Lets the cluster go on when most of its voters do not answer (recovery.h).
//
// An operator starts the recovery. Only a cache recovers by itself, once enough new nodes answer at
// the addresses of its lost voters. If those new nodes have already created another cluster, the
// surviving members drop their keys and join that cluster.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/members/admission.h"
#include "cluster/members/joiner.h"
#include "cluster/members/majority_watch.h"
#include "cluster/members/move_driver.h"
#include "cluster/members/recovery.h"

namespace cartwheel::cluster {

class RecoveryDriver {
 public:
  // All arguments outlive this object.
  RecoveryDriver(MembershipContext& context, AgreedTopology& agreed, const MemberStateTable& roster,
                 const AskedAddresses& addresses, const Admission& admission, Joiner& joiner,
                 MoveDriver& moves)
      : context_(context),
        agreed_(agreed),
        roster_(roster),
        addresses_(addresses),
        admission_(admission),
        joiner_(joiner),
        moves_(moves) {}

  // Returns the members and data that Recover would give up, as lines for an operator. If Recover
  // would refuse, the error is one line that says why.
  std::expected<std::vector<std::string>, std::string> Losses(int64_t now_us) const;
  // Gives up the members that do not answer. If `home` is given, that region becomes the home.
  // Returns why the recovery is refused, or "" if it was carried out.
  std::string Recover(std::optional<std::string_view> home, int64_t now_us);

  // Watches the majority of the voters. Returns true if, in this call, a node of a cache has
  // recovered the cluster or has left it for another cluster.
  bool OnTime(int64_t now_us);
  int64_t NextDeadline() const { return watch_.NextDeadline(); }
  // Whether this node has logged the warning that the majority of the voters does not answer.
  bool has_warned() const { return watch_.has_warned(); }

 private:
  std::string WhyNotRecover() const;
  Recovery RecoveryAtHand() const;
  std::optional<Joiner::OtherCluster> ClusterInPlaceOfVoters() const;
  void CarryOut(const Recovery& recovery, Topology next, int64_t now_us);

  MembershipContext& context_;
  AgreedTopology& agreed_;
  const MemberStateTable& roster_;
  const AskedAddresses& addresses_;
  const Admission& admission_;
  Joiner& joiner_;
  MoveDriver& moves_;
  MajorityWatch watch_;
};

}  // namespace cartwheel::cluster
