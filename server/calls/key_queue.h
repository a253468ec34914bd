// The calls that wait for their keys: behind earlier calls of their client, or for work on the
// pages of a large collection (page_work.h). A parked call starts anew when it is its turn.
#pragma once

#include <cstddef>
#include <set>

#include "cluster/coordinator/node.h"
#include "server/calls/coordinated_call.h"
#include "server/calls/key_lines.h"

namespace cartwheel::server {

class KeyQueue {
 public:
  // A source and a destination.
  static constexpr size_t kMostKeysInLine = 2;

  // All outlive it.
  KeyQueue(cluster::Node& node, cluster::Replica& store, CallTable& calls)
      : node_(node), store_(store), calls_(calls) {}

  // ---- forwarded writes. A gateway does not wait for the reply to a write before it forwards the
  // client's next write of that key. Nearly all writes run at once, and never get into a line.

  bool MustFollow(const CoordinatedCall& call) const;
  void JoinLines(CoordinatedCall& call);

  // ---- large collections

  // Whether a call that starts has to be parked.
  bool MustWait(CoordinatedCall& call, cluster::Time now);
  // Whether the call has to wait for work on the pages of a key. Begins the work that it needs.
  bool MustWaitForWork(const CoordinatedCall& call);
  // The call has not read or written its keys yet, but its client sends more commands. The client's
  // later calls on these keys wait behind it, unless both only read.
  void KeepOrderBehind(const CoordinatedCall& call) { in_order_.insert(call.id); }
  bool keeps_any_order() const { return !in_order_.empty(); }

  void Park(const CoordinatedCall& call) { parked_.insert(call.id); }
  // The call has run or has failed, so those that wait behind it may go on.
  void NoteHasRun(CoordinatedCall& call);
  void OnPagesReady() { resumes_ = true; }
  // Returns the parked calls if something has happened that they may have waited for.
  std::set<CallId> TakeResumed();

 private:
  static size_t KeysInLine(const CoordinatedCall& call);
  void LeaveLines(CoordinatedCall& call);
  bool IsBehindOthers(const CoordinatedCall& call) const;
  bool IsBehindCatchUp(CoordinatedCall& call, cluster::Time now);

  cluster::Node& node_;
  cluster::Replica& store_;
  CallTable& calls_;
  KeyLines lines_;
  std::set<CallId> parked_;
  std::set<CallId> in_order_;
  bool resumes_ = false;
};

}  // namespace cartwheel::server
