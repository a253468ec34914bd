// Keeps the calls that wait for their keys: behind earlier calls of their client, or for work on
// the pages of a large collection (page_work.h). A *parked* call is set aside until something that
// it may be waiting for has ended. It then starts again, and may be parked again.
#pragma once

#include <cstddef>
#include <set>

#include "cluster/coordinator/node.h"
#include "server/calls/coordinated_call.h"
#include "server/calls/key_lines.h"

namespace cartwheel::server {

class KeyQueue {
 public:
  // A call is in the lines (key_lines.h) of two keys at most: a source and a destination.
  static constexpr size_t kMostKeysInLine = 2;

  // All references must outlive this object.
  KeyQueue(cluster::Node& node, cluster::Replica& store, CallTable& calls)
      : node_(node), store_(store), calls_(calls) {}

  // ---- forwarded writes. A gateway does not wait for the reply to a write before it forwards the
  // client's next write of that key. Nearly all writes run at once, and never get into a line.

  bool MustFollow(const CoordinatedCall& call) const;
  void JoinLines(CoordinatedCall& call);
  // Whether writes of this node's own clients are in lines. They have come back from another node.
  bool has_own_in_line() const { return own_in_line_ > 0; }

  // ---- large collections

  // Whether a call in the stage kStart has to be parked, behind other calls or for work on pages.
  bool MustWait(CoordinatedCall& call, cluster::Time now);
  // Whether the call has to wait for work on the pages of one of its keys. If the call needs work
  // that has not begun, this function begins that work.
  bool MustWaitForWork(const CoordinatedCall& call);
  // Call for a call that has yet to read or write its keys while its client may send more commands.
  // The client's later calls on these keys then wait behind this call, unless both only read.
  void KeepOrderBehind(const CoordinatedCall& call) { in_order_.insert(call.id); }
  bool keeps_any_order() const { return !in_order_.empty(); }

  void Park(const CoordinatedCall& call) { parked_.insert(call.id); }
  // Notes that the call has run or has failed, so that the calls that wait behind it may go on.
  void NoteHasRun(CoordinatedCall& call);
  void OnPagesReady() { resumes_ = true; }
  // Removes and returns all parked calls if something has happened that they may be waiting for.
  // Otherwise returns an empty set.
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
  size_t own_in_line_ = 0;
  bool resumes_ = false;
};

}  // namespace cartwheel::server
