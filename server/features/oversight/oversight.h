// The parts with which an operator sees and steers the cluster as one, from any node.
#pragma once

#include "server/features/options/option_agreement.h"
#include "server/features/oversight/cluster_log.h"
#include "server/features/oversight/member_watch.h"
#include "server/features/oversight/move_waits.h"
#include "server/features/oversight/pulse.h"
#include "server/features/oversight/readiness.h"
#include "server/features/oversight/reports.h"

namespace cartwheel::server {

class RegionDrain;
class RuleProposals;
class Sentinel;

struct Oversight {
  OptionAgreement& agreement;
  Sentinel& sentinel;
  RegionDrain& drain;
  Pulse pulse;
  Reports reports;
  Readiness readiness;
  MoveWaits move_waits;
  MemberWatch members;
  ClusterLog log;
  RuleProposals* proposals;  // nullptr unless the members can change

  // Hands the message to the part that it is for.
  void On(cluster::NodeId peer, const cluster::ReportTalk& message, Now now);
};

}  // namespace cartwheel::server
