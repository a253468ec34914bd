// A *chain* is a run of one client's scripts that the gateway forwards to one coordinator, without
// waiting for the replies in between. So they share a commit and an entry of the team's log.
//
// Their messages have consecutive sequence numbers, and all but the first have `follows` set. The
// coordinator runs such a script only right after the script with the number before, and refuses
// it otherwise. So what has run is always the beginning of the chain. DecisionAttempts tries the
// rest again, one after the other.
#pragma once

#include <cstdint>

#include "server/calls/call_options.h"
#include "server/calls/origin.h"
#include "server/table/command.h"

namespace cartwheel::server {

inline bool FollowsInChain(const Command& command, const CallOptions& options) {
  return options.follows && command.program != Program::kNone;
}

// The gateway's latest chain. Any other call of its client ends it, and so does any other decision
// or forwarded command.
class ScriptChain {
 public:
  // The numbers that a script gets when it begins.
  struct Numbers {
    ReplyPlace place{};
    cluster::NodeId coordinator = cluster::kNoNode;
    uint64_t decision = 0;
    uint64_t sequence = 0;
  };

  void Begin(const Numbers& first) {
    first_ = first;
    size_ = 1;
  }
  bool IsNext(const Numbers& next) const {
    return size_ < kMostScripts && next.coordinator == first_.coordinator &&
           next.place.session == first_.place.session &&
           next.place.reply == first_.place.reply + size_ &&
           next.decision == first_.decision + size_ && next.sequence == first_.sequence + size_;
  }
  void Extend() { ++size_; }
  uint64_t first_decision() const { return first_.decision; }

 private:
  // All of them are uncertain if the coordinator is lost.
  static constexpr uint64_t kMostScripts = 32;

  Numbers first_;
  uint64_t size_ = 0;
};

}  // namespace cartwheel::server
