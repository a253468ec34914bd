// Holds a client's request back while a change of the tag rules has paused one of its keys
// (docs/internals/retagging.md). It waits for each step so long that another member can take that
// over.
#pragma once

#include <cstdint>

#include "server/client/clients.h"
#include "server/execute/stored_args.h"

namespace cartwheel::server {

class PausedKeys {
 public:
  // Both references must outlive this object.
  PausedKeys(const cluster::Tagging& tagging, Clients& clients)
      : tagging_(tagging), clients_(clients) {}

  bool HoldIfNeeded(Session& session, const Command& command, Args args) {
    if (until_us_ == INT64_MAX || !NeedsPausedKey(session, command, args)) return false;
    clients_.Hold(session, Postponed{});
    return true;
  }
  bool has_new_step() const { return epoch_ != tagging_.epoch; }
  // Call after has_new_step. A step may take `step_us`.
  void Follow(int64_t step_us, int64_t now_us);
  void OnTime(int64_t now_us);
  // Returns when the wait ends, or INT64_MAX if no request waits.
  int64_t until_us() const { return until_us_; }

 private:
  bool NeedsPausedKey(const Session& session, const Command& command, Args args);

  const cluster::Tagging& tagging_;
  Clients& clients_;
  StoredArgs stored_{tagging_};
  uint64_t epoch_ = 0;
  int64_t until_us_ = INT64_MAX;
};

}  // namespace cartwheel::server
