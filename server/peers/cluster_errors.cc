#include "server/peers/cluster_errors.h"

#include <algorithm>

namespace cartwheel::server {
namespace {

std::string Reached(cluster::Level level, int reached, int needed) {
  return std::string(cluster::NameOf(level)) + "=" + std::to_string(needed) + " was asked for, " +
         std::to_string(reached) + " replicas ";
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

std::string ErrorReply(std::string_view error, resp::Protocol protocol) {
  std::string bytes;
  resp::ReplyWriter(bytes, protocol).Error(error);
  return bytes;
}

bool MayHaveWritten(std::string_view reply) {
  return !reply.starts_with('-') || reply.starts_with("-UNCERTAIN ");
}

// That nothing was done is true of that write alone, so these words are left out.
std::string DescribePartlyDone(size_t done, size_t needed, std::string_view failed) {
  const size_t end =
      std::min({failed.find("; nothing"), failed.find(" and nothing"), failed.find('\r')});
  return "UNCERTAIN acked=" + std::to_string(done) + " need=" + std::to_string(needed) +
         " not all keys were written: " + std::string(failed.substr(1, end - 1));
}

std::string DescribeFailedRead(const cluster::ReadOutcome& outcome, bool in_cluster) {
  if (!in_cluster) return std::string(kTakenOut);
  return "CLUSTERDOWN " + Reached(outcome.level, outcome.reached, outcome.needed) + "answered";
}

std::string DescribeFailedWrite(const cluster::WriteOutcome& outcome) {
  using Kind = cluster::WriteOutcome::Kind;
  const std::string reached = Reached(outcome.level, outcome.reached, outcome.needed);
  switch (outcome.kind) {
    case Kind::kNoReplicas: return "NOREPLICAS " + reached + "can be reached; nothing was done";
    case Kind::kUncertain:
      return "UNCERTAIN acked=" + std::to_string(outcome.reached) +
             " need=" + std::to_string(outcome.needed) +
             " the write is stored on some replicas and may spread to the others";
    case Kind::kNotStored:
      return "MISCONF the data directory failed and nothing of this command was kept";
    case Kind::kAcknowledged: break;
  }
  return "";
}

}  // namespace cartwheel::server
