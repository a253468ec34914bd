// Tells this cluster's backups from those of another cluster. Each node stores the histories
// (histories.h) that its cluster has begun, and tells its peers.
//
// So a cluster that has lost all disks does not take the old backups for its own, and bury them
// under empty ones. The cluster's id would not do: with `cluster-nodes` it follows from the name.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "server/peers/member.h"
#include "storage/engine.h"

namespace cartwheel::server {

class OwnHistories {
 public:
  // Both references must outlive this object.
  OwnHistories(storage::Engine& engine, Member& member, uint64_t seed)
      : engine_(engine), member_(member), random_state_(seed) {}

  std::vector<uint64_t> All() const;
  void Add(uint64_t history);
  uint64_t AddNew();
  // Returns whether a history was added since the last call.
  bool TakeNews() { return std::exchange(has_news_, false); }

 private:
  storage::Engine& engine_;
  Member& member_;
  uint64_t random_state_;
  bool has_news_ = false;
};

}  // namespace cartwheel::server
