// Finds the options that should agree in a cluster, and do not.
//
// Each node tells its values when a link comes up, and when one of them changes.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "server/config/config.h"
#include "server/peers/member.h"
#include "server/stats/report_talk.h"

namespace cartwheel::server {

class OptionAgreement {
 public:
  struct Difference {
    std::string option;
    std::map<cluster::NodeId, std::string> values;
  };

  // Both arguments must outlive this object.
  OptionAgreement(const Config& config, const Member& member) : config_(config), member_(member) {}

  // Returns the differences among this node and the linked ones.
  std::vector<Difference> Differences() const;
  // Whether a linked node has an LFU policy.
  bool HasPeerWithLfu() const;

  void TellIfChanged();
  void PeerUp(cluster::NodeId peer) const { member_.Tell(peer, EncodeTalk(Own())); }
  void PeerDown(cluster::NodeId peer) { theirs_.erase(peer); }
  void On(cluster::NodeId peer, const ToldOptions& told) { theirs_[peer] = told.values; }

 private:
  ToldOptions Own() const;

  const Config& config_;
  const Member& member_;
  ToldOptions told_;
  std::map<cluster::NodeId, OptionValues> theirs_;
};

}  // namespace cartwheel::server
