// An Origin says where a call in a cluster has come from, and so where the call's reply goes. A
// CallResult is a reply together with its Origin.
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

// The origin of a call that another node has forwarded for its client (forwarded_call_service.h).
struct ForPeer {
  cluster::NodeId gateway;
  uint64_t sequence;
  int64_t arrived_us;
  uint64_t line = 0;  // LinePlace::line
  bool takes_long_reply = false;
};
// ForGatherer is the origin of the call for a part of a command on many keys. ForWalk is the
// origin of the call for one key of a walk over the keyspace. See fan_out.h for both.
struct ForGatherer {
  uint64_t gatherer;
  size_t part;
};
struct ForWalk {
  uint64_t walk;
  size_t key;
};
// The origin of one attempt of a decision (decision_attempts.h).
struct ForDecision {
  uint64_t decision;
};
// The origin of one attempt to run the command of a blocked client (blocked_client_table.h).
struct ForWait {
  uint64_t wait;
};
// The origin of a step of a spanning block (blocks/spanning/step_calls.h).
struct ForStep {
  uint64_t round;
  size_t part;
};
// The origin of what a call of the Coordinator has passed on (coordinator.h).
struct ForRelay {
  uint64_t call;
};

// The origin of a part of a validated read (validated_reads.h).
struct ForValidation {
  uint64_t read;
  size_t part;
};
// The origin of a batch of a client's calls (pipelines.h).
struct ForBatch {
  SessionId session;
};

using Origin = std::variant<ReplyPlace, ForPeer, ForGatherer, ForWalk, ForDecision, ForWait,
                            ForStep, ForRelay, ForValidation, ForBatch>;

// A call has run at this node. Its reply may still wait for other nodes, but no later call of its
// team can come before it any more.
struct Run {
  cluster::Term term = cluster::kNoTerm;  // of its entry, if it has one
  size_t reply_bytes = 0;
};

using WriteRanges = boost::container::small_vector<cluster::WriteRange, 1>;

struct CallResult {
  Origin origin;
  Reply reply;
  // These two fields are set only for a client of another node. `seen` is what the client has seen
  // of the keys through this call, or nullptr. `writes` has the dots of the call's writes.
  std::unique_ptr<cluster::SeenOfKeys> seen{};
  WriteRanges writes{};
};

// All parts of ClusterCalls append their results to one list of this type, and ClusterCalls takes
// each result to its origin. So no part has to call back into the part that began the call.
using CallResults = std::vector<CallResult>;

}  // namespace cartwheel::server
