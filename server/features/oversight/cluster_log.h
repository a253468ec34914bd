// Logs what an operator has to know of this node's part in the cluster: which node coordinates, and
// which members go on without which.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>

#include "server/invoke/turn_part.h"
#include "server/peers/member.h"

namespace cartwheel::server {

class ClusterLog final : public TurnPart {
 public:
  // `member` must outlive this object.
  explicit ClusterLog(const Member& member) : member_(member) {}

  // Looks once a second.
  void Inspect(Now now) override;

 private:
  void LogCoordinator();
  void LogGivenUp();
  void LogCutOff(Now now);

  const Member& member_;
  int64_t next_us_ = 0;
  cluster::NodeId coordinator_ = cluster::kNoNode;  // of all keys
  size_t coordinated_ = 0;                          // partitions, if there are several teams
  std::set<cluster::NodeId> given_up_;
  std::vector<cluster::TeamId> cut_off_;
  uint64_t left_behind_ = 0;
  bool was_left_behind_ = false;  // at the last look
};

}  // namespace cartwheel::server
