// Lets the cluster go on when most of its voters do not answer (recovery.h).
//
// An operator says when. A cache recovers by itself once new nodes stand in the places of its
// voters. If those nodes have already created another cluster, the members that are left drop their
// keys and join it.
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
  // All outlive it.
  RecoveryDriver(MembershipContext& context, AgreedTopology& agreed, const Roster& roster,
                 const AskedAddresses& addresses, const Admission& admission, Joiner& joiner,
                 MoveDriver& moves)
      : context_(context),
        agreed_(agreed),
        roster_(roster),
        addresses_(addresses),
        admission_(admission),
        joiner_(joiner),
        moves_(moves) {}

  // Returns what Recover would give up, as lines, or why it is refused, as one line.
  std::expected<std::vector<std::string>, std::string> Losses(int64_t now_us) const;
  // Gives up the members that do not answer, and makes `home` the home region if there is one.
  // Returns why it is refused, or nothing.
  std::string Recover(std::optional<std::string_view> home, int64_t now_us);

  // Returns whether the node has recovered the cluster, or has left it.
  bool OnTime(int64_t now_us);
  int64_t NextDeadline() const { return watch_.NextDeadline(); }
  // Whether the log has said that the majority is missing.
  bool has_warned() const { return watch_.has_warned(); }

 private:
  std::string WhyNotRecover() const;
  Recovery RecoveryAtHand() const;
  std::optional<Joiner::OtherCluster> ClusterInPlaceOfVoters() const;
  void CarryOut(const Recovery& recovery, Topology next, int64_t now_us);

  MembershipContext& context_;
  AgreedTopology& agreed_;
  const Roster& roster_;
  const AskedAddresses& addresses_;
  const Admission& admission_;
  Joiner& joiner_;
  MoveDriver& moves_;
  MajorityWatch watch_;
};

}  // namespace cartwheel::cluster
