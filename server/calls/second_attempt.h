// If a coordinator is lost while a forwarded plain SET (the *first attempt*) is under way, the
// gateway makes that SET itself (the *second attempt*), as Dynamo does. The client gets no
// UNCERTAIN, and the SET still takes effect only once:
//
//   - The gateway reads a majority of the owners. If a copy of the first attempt has reached the
//     gateway by then, the first attempt counts. The gateway sends it to the other owners and waits
//     for them as for a write of its own, since an owner that lacks it may have a lease.
//   - Otherwise the second attempt retracts the first one (cluster/record/retraction.h).
//   - A coordinator that has the second attempt refuses the first one. That would replace the
//     second attempt and then be dropped as retracted, which leaves no value.
//
// The client does get UNCERTAIN if the first attempt may have been stored and then replaced, if no
// majority answers, if a decision has last written the key, or if the key's record is damaged.
#pragma once

#include <optional>

#include "cluster/coordinator/node.h"
#include "server/calls/coordinated_call.h"

namespace cartwheel::server {

// Whether a command that is forwarded to `coordinator` may get a second attempt here. If so, this
// node chooses the command's timestamp (CallOptions::stamp). This node must own all keys of the
// command, because only an owner can tell whether a copy of the first attempt has arrived.
bool MayHaveSecondAttempt(const Command& command, Args args, cluster::Database database,
                          cluster::NodeId coordinator, const cluster::Node& node,
                          const cluster::Replica& store);

// Call when this replica has merged all that the call has read. Returns kRun if the second attempt
// can go on. If it is unclear what became of the first attempt, fails the call with UNCERTAIN.
CallStage JudgeSecondAttempt(CoordinatedCall& call, cluster::Node& node, cluster::Replica& store);
bool HasFirstAttemptCome(const CoordinatedCall& call, cluster::Replica& store);
// Whether the call is a first attempt that this replica already knows to be retracted.
bool HasSecondAttemptCome(const CoordinatedCall& call, cluster::Replica& store);
// Prepares a copy of the first attempt for the other owners. Fills `effect` with the key's record,
// and with the first attempt's dot unless a later write has replaced that version.
void PassOnFirstAttempt(const CoordinatedCall& call, const cluster::KeyRef& ref,
                        cluster::Replica& store, cluster::Effect& effect);
// Returns the writes that the second attempt replaces: all writes of the key that this replica
// knows, and the first attempt. Returns nullopt if the record cannot be read.
std::optional<cluster::Seen> SeenWithFirstAttempt(const CoordinatedCall& call,
                                                  const cluster::KeyRef& ref,
                                                  cluster::Replica& store);
// Call when the second attempt ends. If its reply is an error, the reply becomes UNCERTAIN, since
// the first attempt may have taken effect. Only the error of a command that cannot be parsed is
// kept.
void EndSecondAttempt(CoordinatedCall& call, cluster::Replica& store);

}  // namespace cartwheel::server
