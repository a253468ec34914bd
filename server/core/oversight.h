// The parts with which an operator sees and steers the cluster as one, from any node.
#pragma once

#include <string_view>

#include "server/core/cluster_log.h"
#include "server/core/member_watch.h"
#include "server/core/move_waits.h"
#include "server/core/option_agreement.h"
#include "server/core/pulse.h"
#include "server/core/readiness.h"
#include "server/core/reports.h"

namespace cartwheel::server {

class Room;
class RuleProposals;

struct Oversight {
  OptionAgreement& agreement;
  Room& room;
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
