// Chooses the way of a call, and the node at which it runs. This is the one place that does so, and
// it is pure: the Router describes the call and where its keys are, and then follows the plan.
#pragma once

#include <cstddef>
#include <cstdint>

#include "cluster/base/node_id.h"
#include "server/table/traits.h"

namespace cartwheel::server {

enum class CallWay : uint8_t {
  kAtNode,     // a read or a plain write of one team
  kKept,       // the same, but the gateway keeps it: the node may find another team or a paused key
  kDecision,   // under a term; the gateway keeps it, and tries again after a refusal
  kValidated,  // a read of several teams (validated_reads.h)
  kSpanning,   // a spanning block
  kByTeam,     // a sloppy write of several teams, of which one has no majority (fan_out.h)
};

// What the gateway knows of a call besides its command.
struct CallHistory {
  bool is_later = false;      // this is another attempt of a call that the gateway has kept
  bool is_only_call = false;  // of its client, so another owner may serve it
};

struct CallShape {
  CallHistory history{};
  Ordering ordering = Ordering::kNone;
  size_t keys = 0;  // that the command names
  bool only_reads = false;
  bool is_block = false;
  bool can_be_split = false;
  bool finds_keys = false;        // by a pattern, or in whole databases
  bool flushes = false;           // it is FLUSHDB or FLUSHALL, or a transaction with one
  bool has_unnamed_keys = false;  // that may have a tag rule
  bool tracks_reads = false;      // as in cluster::Forward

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
  bool may_part = false;           // they are of one team, but some are moving. Not for a decision.
  // One of their teams has no majority. For a write of several teams that can be split.
  bool is_cut_off = false;
};

struct CallPlan {
  CallWay way{};
  cluster::NodeId node = cluster::kNoNode;  // none for a call of several teams
  // Whether the read goes to another owner than the client's other calls would.
  bool is_detour = false;

  static CallPlan At(cluster::NodeId node) { return {CallWay::kAtNode, node}; }
  bool may_have_line() const { return node != cluster::kNoNode && !is_detour; }
  bool operator==(const CallPlan&) const = default;
};

CallPlan PlanOf(const CallShape& shape, const KeyPlaces& places);
CallPlan PlanOfBatch(bool may_be_validated);

}  // namespace cartwheel::server
