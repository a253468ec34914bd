// Chooses the way of a call, and the node at which it runs. This is the one place that does so, and
// it is pure: the Router describes the call and where its keys are, and then follows the plan.
#pragma once

#include <cstddef>
#include <cstdint>

#include "cluster/base/node_id.h"
#include "server/table/traits.h"

namespace cartwheel::server {

enum class CallWay : uint8_t {
  kAtNode,    // a read or a plain write
  kKept,      // the same, but the gateway keeps it: the node may find another team or a paused key
  kDecision,  // under a term; the gateway keeps it, and tries again after a refusal
  kByKey,     // the command is split (fan_out.h)
  kSpanning,  // a spanning block
};

enum class CallAttempt : uint8_t {
  kFirst,
  kLater,         // of a call that the gateway has kept
  kWithoutBlock,  // of a plain write that has failed as a spanning block
};

// What the gateway knows of a call besides its command.
struct CallHistory {
  CallAttempt attempt = CallAttempt::kFirst;
  bool is_only_call = false;  // of its client, so another owner may serve it
};

struct CallShape {
  CallHistory history{};
  Ordering ordering = Ordering::kNone;
  size_t keys = 0;  // that the command names
  bool only_reads = false;
  bool may_become_block = false;  // it is a write whose keys fit into a spanning block
  bool is_block = false;
  bool can_be_split = false;
  bool stands_in_line = false;    // see Coordinator::StandsInLine
  bool finds_keys = false;        // by a pattern, or in whole databases
  bool has_unnamed_keys = false;  // that may have a tag rule

  bool wants_term() const { return ordering == Ordering::kLinearizable; }
};

// A field has its value only where its comment says so, since most calls need few of them.
struct KeyPlaces {
  cluster::NodeId self = cluster::kNoNode;
  // The node for the first key: its nearest owner for a read, and its coordinator for a write.
  // Not for a decision.
  cluster::NodeId of_first_key = cluster::kNoNode;
  // The node that decides on the first key. For a decision, and for a later attempt.
  cluster::NodeId decider = cluster::kNoNode;
  // The coordinator of the first key in this region. For a read of one team at several nodes.
  cluster::NodeId coordinator = cluster::kNoNode;
  // An owner that has the order index which this node still builds. For a client's only call.
  cluster::NodeId with_index = cluster::kNoNode;
  bool is_one_team = false;  // the whole cluster
  bool has_tag_rules = false;
  bool has_several_teams = false;  // the named keys
  bool has_several_nodes = false;  // the same. Not for a decision.
  bool is_all_well = false;        // in the home, where this node is. For several keys.
  // Writes of the gateway's clients wait there, which were sent to another node before.
  bool has_writes_back = false;
  bool is_moving = false;  // one of the keys. For a decision at another node.
};

struct CallPlan {
  CallWay way{};
  cluster::NodeId node = cluster::kNoNode;  // none for kByKey and kSpanning
  // Whether `node` is another node that can keep the order of the client's writes of these keys.
  // With CallOptions::follows, that node runs the command only after the earlier such writes.
  bool keeps_order = false;
  // Whether the read goes to another owner than the client's writes may reach first. The client's
  // later requests then wait.
  bool is_detour = false;

  bool operator==(const CallPlan&) const = default;
};

CallPlan PlanOf(const CallShape& shape, const KeyPlaces& places);

}  // namespace cartwheel::server
