// Whether this process has to keep out of its cluster because another one is the same node: its
// data directory was copied, or its machine cloned, and both run.
//
// The members are linked with one of the two. At each handshake they tell the other process so, and
// for how long. That process keeps out, goes on asking, and comes in when no member says so any
// more. If each process is linked with some members, the one that was linked later keeps out.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "cluster/base/node_id.h"

namespace cartwheel::cluster {

class Twin {
 public:
  // This process is linked with members from now on, or with none.
  void SetLinked(bool linked, int64_t now_us);
  // The member has been linked for `linked_us` with another process that has this node's id, or
  // with no such process if that is nullopt. keeps_out() is up to date after the call.
  void Hear(NodeId member, std::optional<int64_t> linked_us, int64_t now_us);

  bool keeps_out() const { return !told_us_.empty(); }

 private:
  // Both ends of a link see its beginning at slightly different times.
  static constexpr int64_t kClearlyUs = 1'000'000;
  // Hear forgets a member's report of the other process that has not been repeated for so long.
  static constexpr int64_t kForgottenUs = 10'000'000;

  std::optional<int64_t> linked_since_us_;
  std::map<NodeId, int64_t> told_us_;  // when each member last reported the other process
};

}  // namespace cartwheel::cluster
