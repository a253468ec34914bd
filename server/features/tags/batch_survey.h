// The answers of the members to one AskBatch, and what follows from them.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "cluster/ring/topology.h"
#include "cluster/wire/tag_messages.h"
#include "server/client/key_map.h"

namespace cartwheel::server {

struct BatchSurvey {
  std::map<cluster::NodeId, cluster::TellBatch> answers;

  // Returns "" if every member has answered without an obstacle, and the owners stay as they are.
  std::string WhyNotAll(const cluster::Topology& topology) const;
  // Whether a majority of each team of the home has answered without an obstacle.
  bool HasMajorities(const cluster::Ring& ring) const;
  // Returns the number of regions in which a member with keys has answered.
  uint8_t RegionsHeard(const cluster::Topology& topology) const;
  // Whether each key that may move is the same at all its owners, and no other node has it.
  bool AreOwnersEqual(const cluster::Topology& topology) const;
  bool HasSameKeys(const BatchSurvey& other) const;

  // Returns all keys, each with whether all members let it move.
  KeyMap<bool> Keys() const;
  cluster::ScanPlace EarliestEnd() const;
  cluster::Term LargestTerm() const;
};

}  // namespace cartwheel::server
