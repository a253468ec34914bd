// The data that all parts of a Node share. Through these data a part can reach neither the Node nor
// another part.
#pragma once

#include <cstdint>

#include "cluster/base/node_id.h"
#include "cluster/base/node_statistics.h"
#include "cluster/decision/open_key_barrier.h"
#include "cluster/members/peers.h"
#include "cluster/replica/replica.h"
#include "cluster/ring/ring.h"
#include "cluster/wire/message.h"

namespace cartwheel::cluster {

// The state of the current turn: its number, and whether it has work that needs a commit.
class TurnState {
 public:
  // Notes that the turn needs a commit, because the store has changed or because a message may be
  // sent only after a successful commit. Does nothing if `is_so` is false.
  void NoteUncommitted(bool is_so = true) { has_staged_ |= is_so; }
  bool has_staged() const { return has_staged_; }
  uint64_t number() const { return number_; }
  void BeginNext() {
    has_staged_ = false;
    ++number_;
  }

 private:
  uint64_t number_ = 1;
  bool has_staged_ = false;
};

// What the ring says about this node.
struct SelfStatus {
  bool in_cluster = true;
  // The node is in a cluster but owns no partition: it has none yet, or it is leaving.
  bool owns_nothing = false;
  // The node owns nothing, has the weight 0, and is not planned to get another. It is taken out of
  // the cluster once it has handed on all its data. So it refuses to be a stand-in: a copy that it
  // took now could be lost.
  bool is_leaving = false;
};

// Gives each request that this node coordinates a unique id. All kinds of request share it.
class RequestNumbers {
 public:
  RequestId Take() { return RequestId{next_++}; }

 private:
  uint64_t next_ = 1;
};

struct NodeContext {
  NodeId self;
  Replica& store;
  const Ring& ring;
  Peers& peers;
  const SelfStatus& status;
  TurnState& turn;
  OpenKeyBarrier& quiet;
  RequestNumbers& numbers;
  NodeStatistics& statistics;
};

}  // namespace cartwheel::cluster
