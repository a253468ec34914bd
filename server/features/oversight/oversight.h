// The parts with which an operator sees and steers the cluster as one, from any node.
#pragma once

#include <string_view>

#include "server/features/options/option_agreement.h"
#include "server/features/oversight/cluster_log.h"
#include "server/features/oversight/member_watch.h"
#include "server/features/oversight/move_waits.h"
#include "server/features/oversight/pulse.h"
#include "server/features/oversight/readiness.h"
#include "server/features/oversight/reports.h"

namespace cartwheel::server {

class SpaceLimits;
class RuleProposals;

struct Oversight {
  OptionAgreement& agreement;
  SpaceLimits& space;
  Pulse pulse;
  Reports reports;
  Readiness readiness;
  MoveWaits move_waits;
  MemberWatch members;
  ClusterLog log;
  RuleProposals* proposals;  // nullptr unless the members can change

  void PeerUp(cluster::NodeId peer);
  void PeerDown(cluster::NodeId peer);
  // Takes the bytes of a ReportTalk.
  void OnTalk(cluster::NodeId peer, Talk talk, Now now);
  // Is called ten times a second.
  void Inspect(Now now);
};

}  // namespace cartwheel::server
