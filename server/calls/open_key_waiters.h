// Keeps the calls that wait for a quiet moment, in which no key is open
// (cluster/decision/open_key_barrier.h). Some calls need that moment, because one of their keys is
// open and they must neither show nor change an open key (Await). The other calls are writes that
// are held back, because they would open more keys and so delay that moment (Hold).
#pragma once

#include <utility>
#include <vector>

#include "cluster/coordinator/node.h"
#include "server/calls/coordinated_call.h"

namespace cartwheel::server {

class OpenKeyWaiters {
 public:
  struct Waiting {
    CallId call;
    CallStage next;
  };

  // `node` must outlive this object.
  explicit OpenKeyWaiters(cluster::Node& node) : node_(node) {}

  // Whether a decision that begins now has to be held back with Hold. That is so while a quiet
  // moment is wanted, unless a team is stalled and the moment would not come soon anyway.
  bool HoldsDecisions(cluster::Time now) const {
    const bool is_wanted = node_.quiet().is_wanted() || !awaiting_.empty() || !held_.empty();
    return is_wanted && !node_.teams().IsStalled(now.monotonic_us);
  }

  // Await and Hold queue the call, and return kAwaitsQuiet as its next stage. After the wait, the
  // call goes on with the stage `next` (Await) or kStart (Hold).
  CallStage Await(const CoordinatedCall& call, CallStage next) {
    node_.quiet().Allows();
    awaiting_.push_back({call.id, next});
    return CallStage::kAwaitsQuiet;
  }
  CallStage Hold(const CoordinatedCall& call) {
    held_.push_back({call.id, CallStage::kStart});
    return CallStage::kAwaitsQuiet;
  }

  // Removes and returns the calls that may go on now. The calls from Await come before those from
  // Hold, so that they run before new decisions open keys again.
  std::vector<Waiting> TakeDue(cluster::Time now) {
    if (awaiting_.empty() && held_.empty()) return {};
    const bool is_quiet = node_.quiet().is_now() && !node_.quiet().is_wanted();
    std::vector<Waiting> due;
    is_quiet ? due.swap(awaiting_) : void(node_.quiet().Allows());
    if (is_quiet || node_.teams().IsStalled(now.monotonic_us)) {
      due.insert(due.end(), held_.begin(), held_.end());
      held_.clear();
    }
    return due;
  }

 private:
  cluster::Node& node_;
  std::vector<Waiting> awaiting_;
  std::vector<Waiting> held_;
};

}  // namespace cartwheel::server
