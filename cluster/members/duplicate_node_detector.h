// Finds out whether this process has to keep out of its cluster because another process runs with
// the same node id. That happens when a data directory is copied, or a machine is cloned.
//
// A member is linked with only one of the two processes. At each handshake it tells the other
// process that this link exists, and for how long. That other process keeps out and goes on asking.
// It comes in when no member reports such a link any more. If each process is linked with some
// members, the one that was linked later keeps out.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "cluster/base/node_id.h"

namespace cartwheel::cluster {

class DuplicateNodeDetector {
 public:
  // Sets whether this process is linked with at least one member now.
  void SetLinked(bool linked, int64_t now_us);
  // Notes the report of `member` that it has been linked for `linked_us` with another process that
  // has this node's id. If `linked_us` is nullopt, the member has no such link. keeps_out() is up
  // to date after the call.
  void Hear(NodeId member, std::optional<int64_t> linked_us, int64_t now_us);

  bool keeps_out() const { return !told_us_.empty(); }

 private:
  // This process counts as the one that was linked first only if it leads by more than this time,
  // since the two ends of a link see its beginning at slightly different times.
  static constexpr int64_t kClearlyUs = 1'000'000;
  // Hear forgets a member's report of the other process if the member has not repeated the report
  // within this time.
  static constexpr int64_t kForgottenUs = 10'000'000;

  std::optional<int64_t> linked_since_us_;
  std::map<NodeId, int64_t> told_us_;  // when each member last reported the other process
};

}  // namespace cartwheel::cluster
