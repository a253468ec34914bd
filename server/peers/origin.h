// Who gets the reply of a call that the Gateway has begun, here or at another node.
#pragma once

#include <cstddef>
#include <cstdint>
#include <variant>

#include "cluster/base/node_id.h"
#include "server/client/session.h"

namespace cartwheel::server {

struct ForPeer {
  cluster::NodeId gateway;
  uint64_t sequence;
  int64_t arrived_us;
  bool takes_long_reply = false;
};
struct ForGatherer {
  uint64_t gatherer;
  size_t part;
};
struct ForWalk {
  uint64_t walk;
  size_t key;
};
struct ForDecision {
  uint64_t decision;
};
using Origin = std::variant<ReplyPlace, ForPeer, ForGatherer, ForWalk, ForDecision>;

}  // namespace cartwheel::server
