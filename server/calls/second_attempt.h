// If the node is lost to which a plain SET was forwarded (the *first attempt*), a gateway that owns
// the key finds out what has become of it. The client gets no UNCERTAIN, and the SET takes effect
// once:
//
//   1. The first attempt's time is over. The gateway *fences* it with an exact read at the holder.
//      After that read's release it is at a majority, or is never going to last.
//   2. The gateway reads a majority. If it has ever seen the first attempt's version, the reply is
//   OK.
//   3. Otherwise it sends the SET as a new command.
//
// The client does get UNCERTAIN if no majority answers, or if the gateway may have missed a version
// of the key, which could have been the first attempt.
#pragma once

#include <optional>

#include "cluster/coordinator/node.h"
#include "server/calls/coordinated_call.h"

namespace cartwheel::server {

// Returns the CallOptions::stamp of a command that is forwarded to `coordinator`, or nullopt if it
// may get no second attempt here. For that this node must own all keys of the command, because only
// an owner can tell whether a copy of the first attempt has arrived.
std::optional<cluster::Hlc> StampOfFirstAttempt(const Command& command, Args args,
                                                cluster::Database database,
                                                cluster::NodeId coordinator,
                                                const cluster::Node& node, cluster::Replica& store,
                                                cluster::Time now);

// Call when this replica has merged all that the call has read. Ends the call, or makes it a SET
// like any other and returns kStart.
CallStage JudgeSecondAttempt(CoordinatedCall& call, cluster::Replica& store);

// Whether the call is a first attempt of a gateway of release 0.4, whose second attempt has
// retracted it (cluster/record/retraction.h). It would replace that one, and then be dropped.
bool HasSecondAttemptCome(const CoordinatedCall& call, cluster::Replica& store);

// Call when the second attempt ends. If its reply is an error, the reply becomes UNCERTAIN, since
// the first attempt may have taken effect. Only the error of a command that cannot be parsed is
// kept.
void EndSecondAttempt(CoordinatedCall& call, cluster::Replica& store);

}  // namespace cartwheel::server
