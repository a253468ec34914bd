#include "server/peers/cluster_errors.h"

#include <algorithm>

#include "server/text/text.h"

namespace cartwheel::server {
namespace {

std::string Reached(cluster::Level level, int reached, int needed) {
  return std::string(cluster::NameOf(level)) + "=" + std::to_string(needed) + " was asked for, " +
         std::to_string(reached) + (level == cluster::Level::kRegions ? " regions " : " replicas ");
}

}  // namespace

std::string Moved(cluster::Slot slot, const ClientAddress& to) {
  return "MOVED " + std::to_string(slot) + " " + to.host + ":" + std::to_string(to.port);
}

bool IsRedirection(std::string_view error) {
  return error == kCrossSlot || error.starts_with("MOVED ");
}

std::string DescribeAwaited(std::string_view addresses) {
  return "CLUSTERDOWN this node waits for the other nodes of cluster-join; nothing was done. "
         "Nobody answers at " +
         std::string(addresses) + ": start them, or CLUSTER COMMIT begins without them";
}

std::string DescribeTwin(std::string_view at) {
  return "another process is this node already" + (at.empty() ? "" : ", at " + std::string(at)) +
         ": one of the two runs on a copy of the other's data directory. Stop the one that is not "
         "wanted; to add a node, start it with an empty 'dir'";
}

// That nothing was done is true only of the failed write, so these words are left out.
Reply PartlyDoneReply(size_t done, size_t needed, const Reply& failed) {
  const std::string_view text = ErrorTextOf(failed.bytes);
  const size_t end = std::min(text.find("; nothing"), text.find(" and nothing"));
  return ErrorReply("UNCERTAIN acked=" + std::to_string(done) + " need=" + std::to_string(needed) +
                        " not all keys were written: " + std::string(text.substr(0, end)),
                    Status::kUncertain);
}

std::string DescribeFailedRead(const cluster::ReadOutcome& outcome, bool in_cluster) {
  if (!in_cluster) return std::string(kTakenOut);
  return "CLUSTERDOWN " + Reached(outcome.level, outcome.reached, outcome.needed) + "answered";
}

Reply FailedWriteReply(const cluster::WriteOutcome& outcome) {
  using Kind = cluster::WriteOutcome::Kind;
  const std::string reached = Reached(outcome.level, outcome.reached, outcome.needed);
  switch (outcome.kind) {
    case Kind::kNoReplicas:
      return ErrorReply("NOREPLICAS " + reached + "can be reached; nothing was done");
    case Kind::kUncertain:
      return ErrorReply("UNCERTAIN acked=" + std::to_string(outcome.reached) +
                            " need=" + std::to_string(outcome.needed) +
                            " the write is stored on some replicas and may spread to the others",
                        Status::kUncertain);
    case Kind::kNotStored:
      return ErrorReply("MISCONF the data directory failed and nothing of this command was kept");
    case Kind::kAcknowledged: break;
  }
  return {};
}

}  // namespace cartwheel::server
