// The error replies of a cluster. Their first words say what a client may do: NOREPLICAS, nothing
// was done, try again; UNCERTAIN, it may have been done; CLUSTERDOWN, nothing was changed, and
// clients that know clusters try again by themselves. Under cluster-redirect, in Redis Cluster's
// words: MOVED, ask there; CROSSSLOT, take the keys apart.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "cluster/base/slot.h"
#include "cluster/coordinator/read_quorum.h"
#include "cluster/coordinator/write_quorum.h"
#include "resp/reply_writer.h"
#include "server/client/reply.h"
#include "server/peers/cluster_map.h"

namespace cartwheel::server {

inline constexpr std::string_view kTooManyRequests =
    "BUSY this node has too many requests under way that wait for other nodes; nothing was done";
// A copy is one frame; beside the arguments it carries what the key's record says already. The
// first limit holds for PUBLISH, and the second for commands on keys.
inline constexpr size_t kMaxReplicatedBytes = 60UL << 20;
inline constexpr std::string_view kTooLongToReplicate =
    "ERR the arguments are longer than the 60 MiB that one message between nodes can hold";
inline constexpr size_t kMaxLongReplicatedBytes = 1UL << 30;
inline constexpr std::string_view kTooLongForLongFrames =
    "ERR the arguments are longer than the 1 GiB that one message between nodes can hold";

inline constexpr std::string_view kUnformed =
    "CLUSTERDOWN this node is not yet a member of a cluster; nothing was done. Try again soon";
// `addresses`: of the nodes that this one waits for.
std::string DescribeAwaited(std::string_view addresses);
inline constexpr std::string_view kTakenOut =
    "CLUSTERDOWN this node was taken out of its cluster; nothing was done. CLUSTER MEET lets it in "
    "again";
inline constexpr std::string_view kCoordinatorLost =
    "CLUSTERDOWN the node that serves this key was lost before it answered; nothing was changed";
inline constexpr Failure kWriteOfLostCoordinator = {
    "UNCERTAIN acked=0 need=1 the node that serves this key was lost before it answered",
    Status::kUncertain};
// The gateway sends the command again after this error, as long as it has patience.
inline constexpr Failure kTooLate = {
    "NOREPLICAS the command reached the node that serves this key too late; nothing was done",
    Status::kRetry};
inline constexpr Failure kNoMajority = {
    "NOREPLICAS this command needs a majority of the key's owners, and fewer can be reached; "
    "nothing was done. With dyn-undecided yes it runs without",
    Status::kError};
// The gateway tries again after this error, until the deadline.
inline constexpr Failure kNoDecider = {
    "NOREPLICAS the key's owners have not agreed on a decider in time: too few of them answer, or "
    "they rebuild their data; nothing was done",
    Status::kRetry};
inline constexpr Failure kNoHomeForWrites = {
    "NOREPLICAS this connection writes in the home region, which cannot be reached; nothing was "
    "done. See DYN.QUORUM WRITE LOCAL and CLUSTER HOME",
    Status::kError};
inline constexpr Failure kNoHome = {
    "NOREPLICAS this command is decided in the home region, which cannot be reached; nothing was "
    "done. See DYN.QUORUM DECIDE LOCAL and CLUSTER HOME",
    Status::kError};
inline constexpr Failure kHomeMoves = {
    "NOREPLICAS this command is decided in the home region, which is moving; nothing was done",
    Status::kRetry};
inline constexpr Failure kNotReleased = {
    "CLUSTERDOWN this read has seen a write that is not known to be at a majority; try again",
    Status::kRetry};
inline constexpr std::string_view kDeposed =
    "NOREPLICAS the key's decider lost its majority while the command ran; nothing was done";
inline constexpr std::string_view kNoOwner =
    "CLUSTERDOWN none of the nodes that hold this key can be reached, so nobody knows whether it "
    "exists; nothing was changed. With cluster-allow-reads-when-down yes it reads as missing";
inline constexpr std::string_view kBehindSession =
    "CLUSTERDOWN none of the nodes that can be reached knows what this connection has written or "
    "read of the key; nothing was changed";
inline constexpr std::string_view kNotForwardable =
    "ERR another node passed on what this one cannot run; are all of the same version?";

inline constexpr std::string_view kInDoubt =
    "NOREPLICAS a block on this key and on keys of other nodes cannot end, since too few of their "
    "owners can be reached; nothing was done";
inline constexpr std::string_view kLacksEntries =
    "NOREPLICAS this region may lack entries of the stream, and does not reach the home; "
    "DYN.QUORUM R 1 reads what it has";
// The gateway sends the command again after this error, when the earlier ones have ended.
inline constexpr Failure kOvertakes = {
    "TRYAGAIN the command before this one has not run; nothing was done", Status::kRetry};
// The gateway begins the block anew after this error.
inline constexpr Failure kHoldsLost = {
    "TRYAGAIN other commands have taken the keys of this one again and again; nothing was done",
    Status::kRetry};
inline constexpr std::string_view kFlushGoesOn =
    "TRYAGAIN a flush of this database has not ended yet; nothing was done";

// The gateway then runs a spanning block. If that has failed before, the client gets the next
// error.
inline constexpr Failure kTooLargeToBorrow = {
    "CROSSSLOT the keys are on different nodes, and one holds a collection of more than 16 MiB; "
    "give them one hash tag",
    Status::kSpans};
inline constexpr std::string_view kLargeNeedsMajorities =
    "NOREPLICAS the keys are on different nodes, and one holds a collection of more than 16 MiB, "
    "which needs a majority of the owners of each key; nothing was done";
inline constexpr std::string_view kCrossSlot =
    "CROSSSLOT Keys in request don't hash to the same slot";

std::string Moved(cluster::Slot slot, const ClientAddress& to);
// MOVED or CROSSSLOT.
bool IsRedirection(std::string_view error);

// Another process is this node: what to do. `at`: where clients reach it; empty: that is not known.
std::string DescribeTwin(std::string_view at);

// The reply to a command that is made of `needed` writes, some of which may have happened. `failed`
// is the reply to one that has not.
Reply PartlyDoneReply(size_t done, size_t needed, const Reply& failed);

// `in_cluster`: whether the node that read still is.
std::string DescribeFailedRead(const cluster::ReadOutcome& outcome, bool in_cluster);
Reply FailedWriteReply(const cluster::WriteOutcome& outcome);

}  // namespace cartwheel::server
