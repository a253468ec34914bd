// The data that all parts of a Node work on. It has no way back to the Node, or to another part.
#pragma once

#include <cstdint>

#include "cluster/base/node_id.h"
#include "cluster/base/node_statistics.h"
#include "cluster/decision/quiet.h"
#include "cluster/members/peers.h"
#include "cluster/replica/replica.h"
#include "cluster/ring/ring.h"
#include "cluster/wire/message.h"

namespace cartwheel::cluster {

// The inputs between two commits of the store.
class TurnState {
 public:
  // The store has a change, or a message leaves only if the commit succeeds.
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
  bool owns_nothing = false;  // though it is in a cluster: it has not begun to own, or it leaves
  // A leaving node is taken out once it has handed on all its data. A later copy would be lost.
  bool is_leaving = false;
};

// Gives each request of a node, of whatever kind, an id of its own.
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
  Quiet& quiet;
  RequestNumbers& numbers;
  NodeStatistics& statistics;
};

}  // namespace cartwheel::cluster
