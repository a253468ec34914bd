// Finds the options that should agree in a cluster, and do not.
//
// Each node tells its values when a link comes up, and when one of them changes.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "server/config/config.h"
#include "server/invoke/space_limits.h"
#include "server/invoke/turn_part.h"
#include "server/peers/member.h"
#include "server/stats/report_talk.h"

namespace cartwheel::server {

class OptionAgreement final : public TurnPart {
 public:
  struct Difference {
    std::string option;
    std::map<cluster::NodeId, std::string> values;
  };

  // All arguments must outlive this object.
  OptionAgreement(const Config& config, const Member& member, SpaceLimits& space)
      : config_(config), member_(member), space_(space) {}

  // Returns the differences among this node and the linked ones.
  std::vector<Difference> Differences() const;

  void TellIfChanged();
  void PeerUp(cluster::NodeId peer, Now /*now*/) override { member_.Tell(peer, EncodeTalk(Own())); }
  void PeerDown(cluster::NodeId peer, Now now) override;
  void On(cluster::NodeId peer, const ToldOptions& told);

 private:
  ToldOptions Own() const;
  bool HasPeerWithLfu() const;

  const Config& config_;
  const Member& member_;
  SpaceLimits& space_;
  ToldOptions told_;
  std::map<cluster::NodeId, OptionValues> theirs_;
};

}  // namespace cartwheel::server
