// If a coordinator is lost with a plain SET on its way, the gateway makes that SET itself, as
// Dynamo does. The client gets no UNCERTAIN, and the SET still takes effect once:
//
//   - The gateway reads a majority of the owners. If the first attempt has come here, by then or
//     earlier, it is the one that counts. The gateway passes it on to the other owners, and waits
//     for them as for a write of its own: one that lacks it may have a lease.
//   - Otherwise the second attempt retracts the first one (cluster/record/retraction.h).
//
// The client does get UNCERTAIN if the first attempt may have come and been replaced since, if no
// majority answers, or if the key is decided or its record is damaged.
#pragma once

#include <optional>

#include "cluster/coordinator/node.h"
#include "server/calls/coordinated_call.h"

namespace cartwheel::server {

// Whether a command that is forwarded to `coordinator` may be made again here, and so gets its time
// from this node (CallOptions::stamp). Only an owner can tell whether the first attempt has come.
bool MayHaveSecondAttempt(const Command& command, Args args, cluster::Database database,
                          cluster::NodeId coordinator, const cluster::Node& node,
                          const cluster::Replica& store);

inline bool IsSecondAttempt(const CoordinatedCall& call) {
  return call.options.lost_at != cluster::kNoNode;
}

// Call when this replica has merged all that the call has read. Returns the call's next stage.
CallStage JudgeSecondAttempt(CoordinatedCall& call, cluster::Node& node, cluster::Replica& store);
bool HasFirstAttemptCome(const CoordinatedCall& call, cluster::Replica& store);
// Fills `effect` with the key's record, and with the first attempt's dot unless that is replaced.
void PassOnFirstAttempt(const CoordinatedCall& call, const cluster::KeyRef& ref,
                        cluster::Replica& store, cluster::Effect& effect);
// Returns what the second attempt replaces: all of the key that is here, and the first attempt.
std::optional<cluster::Seen> SeenWithFirstAttempt(const CoordinatedCall& call,
                                                  const cluster::KeyRef& ref,
                                                  cluster::Replica& store);
// Call when the second attempt ends. Its error becomes UNCERTAIN, since the first attempt may have
// taken effect. Only the error of an ill-formed command stays.
void EndSecondAttempt(CoordinatedCall& call, cluster::Replica& store);

}  // namespace cartwheel::server
