// Waits until the writes of the other regions have arrived in this one, once no client can begin
// any more. Both ends of that exchange are here.
//
// A node answers a round when its earlier calls have run and the asker's region lacks none of its
// writes. A call may have run at another node after that node's answer, so there are two rounds.
#pragma once

#include <cstdint>
#include <map>

#include "server/calls/cluster_calls.h"
#include "server/invoke/turn_part.h"
#include "server/peers/member.h"
#include "server/peers/question.h"
#include "server/stats/report_talk.h"

namespace cartwheel::server {

class RegionDrain final : public TurnPart {
 public:
  // Both outlive it. `calls` is nullptr on a node without peers.
  RegionDrain(const Member& member, const ClusterCalls* calls) : member_(member), calls_(calls) {}

  // Ends the wait before, if any. Members without a link are not waited for.
  void Begin();
  bool IsOver();

  void On(cluster::NodeId from, const AskDrained& asked, Now now);
  void On(cluster::NodeId from, const TellDrained& told);
  void Inspect(Now now) override;

 private:
  struct Asker {
    uint64_t round;
    ClusterCalls::Mark mark;
  };

  void Ask();
  bool IsDrainedTo(cluster::NodeId node, Now now) const;

  const Member& member_;
  const ClusterCalls* calls_;
  uint64_t round_ = 0;
  bool is_last_round_ = false;
  Question<> question_;
  std::map<cluster::NodeId, Asker> askers_;
};

}  // namespace cartwheel::server
