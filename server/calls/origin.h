// Where the reply of a call in a cluster goes, and the reply on its way there.
#pragma once

#include <boost/container/small_vector.hpp>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <variant>
#include <vector>

#include "cluster/base/node_id.h"
#include "cluster/record/container.h"
#include "cluster/record/own_writes.h"
#include "server/client/reply.h"
#include "server/client/session.h"

namespace cartwheel::server {

// A client of another node (forwarded_calls.h).
struct ForPeer {
  cluster::NodeId gateway;
  uint64_t sequence;
  int64_t arrived_us;
  bool takes_long_reply = false;
};
// These two: one key of a command on many keys, and one key of a walk (fan_out.h).
struct ForGatherer {
  uint64_t gatherer;
  size_t part;
};
struct ForWalk {
  uint64_t walk;
  size_t key;
};
// One attempt of a decision (decision_attempts.h).
struct ForDecision {
  uint64_t decision;
};
// A blocked client's look at its keys (key_waits.h).
struct ForWait {
  uint64_t wait;
};
using Origin = std::variant<ReplyPlace, ForPeer, ForGatherer, ForWalk, ForDecision, ForWait>;

using WriteRanges = boost::container::small_vector<cluster::WriteRange, 1>;

struct CallResult {
  Origin origin;
  Reply reply;
  // Only for a client of another node: what it has seen of the keys by this call, or nullptr, and
  // the writes that were made for it.
  std::unique_ptr<cluster::SeenOfKeys> seen{};
  WriteRanges writes{};
};

// The parts of ClusterCalls append to one such list, and ClusterCalls takes each result to its
// origin. So no part calls back into the one that began the call.
using CallResults = std::vector<CallResult>;

}  // namespace cartwheel::server
