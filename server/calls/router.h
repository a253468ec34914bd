// Chooses the node at which a command runs, and takes it there: to this node's Coordinator, or
// through the Forwarder to another node ("Dynamo", section 4.5: any node takes any request).
//
// A read goes on to the next node if its coordinator is lost or silent. A write does not, because
// that coordinator may have made it. The exception is a plain SET (second_attempt.h). A decision
// that was refused is tried again.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "server/calls/coordinator.h"
#include "server/calls/decision_attempts.h"
#include "server/calls/forwarder.h"
#include "server/calls/long_replies.h"
#include "server/peers/node_driver.h"

namespace cartwheel::server {

class Router {
 public:
  struct Route {
    enum class Kind : uint8_t {
      kAtNode,
      kDecision,
      kByKey,  // the keys have several coordinators, and the command is taken apart (fan_out.h)
    };
    Kind kind = Kind::kAtNode;
    cluster::NodeId node = cluster::kNoNode;
    // `node` is another node, which runs the command after the client's earlier such commands on
    // its keys if CallOptions::follows says so.
    bool keeps_order = false;
  };
  // Counts the commands of this node's clients, or their parts: those that this node coordinates,
  // and those that it forwards.
  struct Hops {
    uint64_t coordinated_here = 0;
    uint64_t passed_on = 0;
  };

  // All outlive it.
  Router(NodeDriver& driver, cluster::Replica& store, Coordinator& coordinator,
         CallResults& results);

  // `keys`: the indexes of the keys in `args`.
  Route RouteOf(const Command& command, Args args, std::span<const size_t> keys,
                const CallOptions& options);
  // Returns another owner for a read that would wait here for the order index of a large sorted
  // set, as after a restart, or kNoNode. The index is built meanwhile.
  cluster::NodeId OwnerWithIndex(const Command& command, const cluster::KeyRef& ref);
  cluster::NodeId CoordinatorOf(const Command& command, Ordering ordering,
                                const cluster::KeyRef& ref, const cluster::Levels& levels);

  // These two return whether the client's later commands on the keys have to wait for the reply.
  // `seen` is what a client of another node has seen of the keys.
  bool BeginAt(cluster::NodeId coordinator, const Origin& origin, const Command& command, Args args,
               const CallOptions& options, cluster::Time now,
               const cluster::SeenOfKeys* seen = nullptr);
  bool BeginDecision(const Origin& client, const Command& command, Args args,
                     const CallOptions& options, cluster::Time now);
  // See Coordinator::ReadLocally.
  bool ReadLocally(const Command& command, Args args, const CallOptions& options, cluster::Time now,
                   resp::ReplyWriter reply);
  void Forget(const cluster::SessionContext& session);

  void On(cluster::NodeId from, const cluster::ForwardReply& message, cluster::Time now);
  void PeerDown(cluster::NodeId peer, cluster::Time now);
  // The process of a peer that is down has ended, so it runs no forwarded command any more.
  void PeerGone(cluster::NodeId peer, cluster::Time now);
  // Extends the waits for replies by `by_us`, for which this node was too busy to read its links.
  void Postpone(int64_t by_us);
  void OnTime(cluster::Time now);
  int64_t NextDeadline() const;
  void Committed(cluster::Time now);

  DecisionAttempts& attempts() { return attempts_; }
  const DecisionAttempts& attempts() const { return attempts_; }
  const Forwarder& forwarder() const { return forwarder_; }
  const Hops& hops() const { return hops_; }

 private:
  Coordinator::Begun Send(cluster::NodeId coordinator, const Origin& origin, const Command& command,
                          Args args, const CallOptions& options, cluster::Time now,
                          const cluster::SeenOfKeys* seen = nullptr);
  Coordinator::Begun Attempt(uint64_t decision, const Command& command, Args args,
                             const CallOptions& options, cluster::Time now);
  std::string_view WhyNotSend(Args args) const;
  void Forward(cluster::NodeId coordinator, const Origin& origin, const Command& command, Args args,
               const CallOptions& options, cluster::Time now);
  void TakeLost(cluster::Time now);
  void LoseLongReplies(cluster::Time now, cluster::NodeId down);

  const ClusterOptions& cluster_;
  cluster::Node& node_;
  cluster::Replica& store_;
  Coordinator& coordinator_;
  CallResults& results_;
  Forwarder forwarder_;
  LongReplyReceiver long_receiver_;
  DecisionAttempts attempts_;
  Hops hops_;
  std::vector<size_t> key_indexes_;  // scratch, reused
};

}  // namespace cartwheel::server
