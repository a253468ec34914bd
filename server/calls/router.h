// Takes a command to the node of its plan (call_plan.h): to this node's Coordinator, or through the
// Forwarder to another node ("Dynamo", section 4.5: any node takes any request).
//
// If that node is lost or silent, a read begins again here. A write does only if it was not sent,
// because the lost node may have made it already. The exception is a plain SET
// (second_attempt.h). A decision that was refused is tried again.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "server/calls/call_plan.h"
#include "server/calls/coordinator.h"
#include "server/calls/decision_attempts.h"
#include "server/calls/forwarder.h"
#include "server/calls/long_replies.h"
#include "server/calls/script_chain.h"
#include "server/execute/stored_args.h"
#include "server/peers/node_driver.h"

namespace cartwheel::server {

class Router {
 public:
  // Counts how many commands of this node's clients were coordinated here, and how many were
  // forwarded. If a command is split by key, each part counts.
  struct Hops {
    uint64_t coordinated_here = 0;
    uint64_t passed_on = 0;
    uint64_t spanning = 0;  // the commands that have run as spanning blocks
  };

  // All references must outlive this object.
  Router(NodeDriver& driver, cluster::Replica& store, Coordinator& coordinator,
         CallResults& results);

  // `keys` holds the indexes of the command's keys in `args`.
  CallPlan PlanFor(const Command& command, Args args, std::span<const size_t> keys,
                   const CallOptions& options, CallHistory history = {});
  cluster::NodeId CoordinatorOf(const Command& command, Ordering ordering,
                                const cluster::KeyRef& ref, const cluster::Levels& levels);

  // BeginAt and BeginKept begin a call. BeginAt returns whether the client's later commands on the
  // same keys have to wait for its reply. `seen` is what a client of another node has seen of the
  // keys.
  bool BeginAt(cluster::NodeId coordinator, const Origin& origin, const Command& command, Args args,
               const CallOptions& options, cluster::Time now,
               const cluster::SeenOfKeys* seen = nullptr);
  // Begins a decision, a spanning block or another call that is kept among the attempts().
  Coordinator::Begun BeginKept(const CallPlan& plan, const Origin& client, const Command& command,
                               Args args, const CallOptions& options, cluster::Time now);
  // Call before the BeginKept of a script whose client has no other call under way. While
  // MayExtendChain, that client's next scripts may then begin with `follows` (script_chain.h).
  void BeginChain(ReplyPlace place, const CallPlan& plan) { chain_.Begin(NumbersOf(place, plan)); }
  bool MayExtendChain(ReplyPlace place, const CallPlan& plan) const;
  // As BeginKept, for a command whose keys may have other stored names by now.
  void BeginLater(const Origin& client, const Command& command, Args args,
                  const CallOptions& options, cluster::Time now);
  // Sends what Coordinator::NextRelay has returned, unless it has to be split.
  void Relay(const CoordinatedCall& call, cluster::Time now);
  // Span hands one of the attempts() over to the caller of TakeSpanning, which runs it as a
  // spanning block.
  void Span(uint64_t decision);
  std::vector<uint64_t> TakeSpanning() { return std::exchange(spanning_, {}); }
  // Answers a read from this replica alone, or returns false. See Coordinator::ReadLocally.
  bool ReadLocally(const Command& command, Args args, const CallOptions& options, cluster::Time now,
                   resp::ReplyWriter reply, LocalRead& read) {
    const bool has_read = coordinator_.ReadLocally(command, args, options, now, reply, read);
    hops_.coordinated_here += has_read ? 1 : 0;
    return has_read;
  }
  void Forget(const cluster::SessionContext& session);

  void On(cluster::NodeId from, const cluster::ForwardReply& message, cluster::Time now);
  void PeerDown(cluster::NodeId peer, cluster::Time now);
  // Extends the waits for replies by `by_us`. Call it when this node was too busy to read its links
  // for that long.
  void Postpone(int64_t by_us);
  void OnTime(cluster::Time now);
  int64_t NextDeadline() const;
  void Committed(cluster::Time now);

  DecisionAttempts& attempts() { return attempts_; }
  const DecisionAttempts& attempts() const { return attempts_; }
  const Forwarder& forwarder() const { return forwarder_; }
  const Hops& hops() const { return hops_; }
  const cluster::Tagging& tagging() const { return cluster_.tagging; }
  bool awaits_long_reply() const { return long_receiver_.NextDeadline() != INT64_MAX; }

 private:
  CallShape ShapeOf(const Command& command, Args args, size_t keys, CallHistory history) const;
  KeyPlaces PlacesOf(const CallShape& shape, const Command& command, Args args,
                     std::span<const size_t> keys, const CallOptions& options);
  cluster::NodeId OwnerWithIndex(const Command& command, const cluster::KeyRef& ref);
  Coordinator::Begun Send(cluster::NodeId coordinator, const Origin& origin, const Command& command,
                          Args args, const CallOptions& options, cluster::Time now,
                          const cluster::SeenOfKeys* seen = nullptr);
  Coordinator::Begun Attempt(const CallPlan& plan, uint64_t decision, const Command& command,
                             Args args, const CallOptions& options, cluster::Time now);
  void AttemptKept(uint64_t id, cluster::Time now);
  uint64_t Keep(const Origin& client, const Command& command, Args args, const CallOptions& options,
                cluster::Time now);
  ScriptChain::Numbers NumbersOf(ReplyPlace place, const CallPlan& plan) const {
    return {place, plan.node, attempts_.next_id(), forwarder_.next_sequence()};
  }
  std::string_view WhyNotSend(Args args) const;
  void Forward(cluster::NodeId coordinator, const Origin& origin, const Command& command, Args args,
               const CallOptions& options, cluster::Time now, const cluster::SeenOfKeys* seen);
  void TakeBack(Forwarder::Lost& lost, cluster::Time now);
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
  ScriptChain chain_;
  std::vector<uint64_t> spanning_;
  Hops hops_;
  StoredArgs stored_{cluster_.tagging};
  std::vector<size_t> key_indexes_;  // scratch, reused
};

}  // namespace cartwheel::server
