// The calls that wait for a quiet moment, in which no key is open (cluster/decision/quiet.h). Some
// have met an open key that they must neither show nor build on (Await). The others are decisions,
// which would open more keys and so delay that moment (Hold).
#pragma once

#include <utility>
#include <vector>

#include "cluster/coordinator/node.h"
#include "server/calls/coordinated_call.h"

namespace cartwheel::server {

class QuietQueue {
 public:
  struct Waiting {
    CallId call;
    CallStage next;
  };

  // `node` outlives it.
  explicit QuietQueue(cluster::Node& node) : node_(node) {}

  // Whether a decision that begins now has to be held.
  bool HoldsDecisions(cluster::Time now) const {
    const bool is_wanted = node_.quiet().is_wanted() || !awaiting_.empty() || !held_.empty();
    return is_wanted && !node_.teams().IsStalled(now.monotonic_us);
  }

  // These two return the stage in which the call waits.
  CallStage Await(const CoordinatedCall& call, CallStage next) {
    node_.quiet().Allows();
    awaiting_.push_back({call.id, next});
    return CallStage::kAwaitsQuiet;
  }
  CallStage Hold(const CoordinatedCall& call) {
    held_.push_back({call.id, CallStage::kStart});
    return CallStage::kAwaitsQuiet;
  }

  // Returns the calls that go on now. Those that need the moment come first.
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
