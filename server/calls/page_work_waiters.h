// Keeps the calls that wait for work on the pages of a large collection (page_work.h). A *parked*
// call is set aside until something that it may be waiting for has ended. It then starts again, and
// may be parked again.
#pragma once

#include <cstddef>
#include <set>

#include "cluster/coordinator/node.h"
#include "server/calls/coordinated_call.h"

namespace cartwheel::server {

class PageWorkWaiters {
 public:
  // All references must outlive this object.
  PageWorkWaiters(cluster::Node& node, cluster::Replica& store, CallTable& calls)
      : node_(node), store_(store), calls_(calls) {}

  // Whether a call in the stage kStart has to be parked, behind another read or for work on pages.
  bool MustWait(CoordinatedCall& call, cluster::Time now);
  // Whether the call has to wait for work on the pages of one of its keys. If the call needs work
  // that has not begun, this function begins that work.
  bool MustWaitForWork(const CoordinatedCall& call);
  // Call for a read that asks other owners for pages.
  void NoteCatchUp(const CoordinatedCall& call) { catching_up_.insert(call.id); }

  void Park(const CoordinatedCall& call) { parked_.insert(call.id); }
  // Notes that the call has run or has failed, so that the calls that wait behind it may go on.
  void NoteHasRun(const CoordinatedCall& call) {
    resumes_ |= !catching_up_.empty() && catching_up_.erase(call.id) > 0;
  }
  void OnPagesReady() { resumes_ = true; }
  // Removes and returns all parked calls if something has happened that they may be waiting for.
  // Otherwise returns an empty set.
  std::set<CallId> TakeResumed();

 private:
  bool IsBehindCatchUp(CoordinatedCall& call, cluster::Time now);

  cluster::Node& node_;
  cluster::Replica& store_;
  CallTable& calls_;
  std::set<CallId> parked_;
  std::set<CallId> catching_up_;
  bool resumes_ = false;
};

}  // namespace cartwheel::server
