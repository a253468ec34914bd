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
  Router(const Config& config, NodeDriver& driver, cluster::Replica& store,
         Coordinator& coordinator, CallResults& results);

  // `keys` holds the indexes of the command's keys in `args`.
  CallPlan PlanFor(const Command& command, Args args, std::span<const size_t> keys,
                   const CallOptions& options, CallHistory history, cluster::Time now);
  cluster::NodeId CoordinatorOf(const Command& command, Ordering ordering,
                                const cluster::KeyRef& ref, const cluster::Levels& levels);
  // Whether a write that merges would be sloppy in one of the keys' teams (TermPhase).
  bool IsCutOff(Args args, std::span<const size_t> keys, const cluster::Levels& levels,
                cluster::Time now) const;

  // Begin and BeginAt begin a call, and return what Coordinator::Begin does if it is at this node.
  // Unless its way is kAtNode, it is kept among the attempts(). `seen` is what a client of another
  // node has seen of the keys.
  std::optional<Run> Begin(const CallPlan& plan, const Origin& client, const Command& command,
                           Args args, const CallOptions& options, cluster::Time now);
  std::optional<Run> BeginAt(cluster::NodeId coordinator, const Origin& origin,
                             const Command& command, Args args, const CallOptions& options,
                             cluster::Time now, const cluster::SeenOfKeys* seen = nullptr);
  // Keeps and begins a command whose keys may have other stored names by now.
  void BeginLater(const Origin& client, const Command& command, Args args,
                  const CallOptions& options, cluster::Time now);
  // Returns the calls in a client's line that may go again. The caller sees to their order, and
  // calls BeginAgain or begins them anew. If a second attempt does neither, it gives that up.
  std::vector<Forwarder::Lost> TakeReturned() { return std::exchange(returned_, {}); }
  void BeginAgain(Forwarder::Call& call, cluster::Time now);
  void GiveUpSecondAttempt(const KeptCommand& args, const CallOptions& options);
  // Returns the attempts() that have to be split: reads to be validated, and sloppy writes.
  std::vector<uint64_t> TakeToSplit() { return std::exchange(to_split_, {}); }
  bool has_calls_to_take() const { return !returned_.empty() || !to_split_.empty(); }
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
  // Counts reads that this replica has answered without ReadLocally.
  void CountLocalReads(uint64_t commands, uint64_t keys) {
    hops_.coordinated_here += commands;
    coordinator_.CountLoneReads(keys);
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
  Forwarder& forwarder() { return forwarder_; }
  const Forwarder& forwarder() const { return forwarder_; }
  const Hops& hops() const { return hops_; }
  const cluster::Tagging& tagging() const { return cluster_.tagging; }
  bool awaits_long_reply() const { return long_receiver_.NextDeadline() != INT64_MAX; }

 private:
  CallShape ShapeOf(const Command& command, Args args, size_t keys, CallHistory history) const;
  KeyPlaces PlacesOf(const CallShape& shape, const Command& command, Args args,
                     std::span<const size_t> keys, const CallOptions& options, cluster::Time now);
  cluster::NodeId OwnerWithIndex(const Command& command, const cluster::KeyRef& ref);
  std::optional<Run> Attempt(const CallPlan& plan, uint64_t decision, const Command& command,
                             Args args, const CallOptions& options, cluster::Time now);
  void AttemptKept(uint64_t id, cluster::Time now);
  uint64_t Keep(const Origin& client, const Command& command, Args args, const CallOptions& options,
                cluster::Time now);
  std::string_view WhyNotSend(Args args) const;
  void Forward(cluster::NodeId coordinator, const Origin& origin, const Command& command, Args args,
               const CallOptions& options, cluster::Time now, const cluster::SeenOfKeys* seen);
  void TakeBack(Forwarder::Lost& lost, cluster::Time now);
  void TakeLost(cluster::Time now);
  void LoseLongReplies(cluster::Time now, cluster::NodeId down);

  const Config& config_;
  const ClusterOptions& cluster_;
  cluster::Node& node_;
  cluster::Replica& store_;
  Coordinator& coordinator_;
  CallResults& results_;
  Forwarder forwarder_;
  LongReplyReceiver long_receiver_;
  DecisionAttempts attempts_;
  std::vector<Forwarder::Lost> returned_;
  std::vector<uint64_t> to_split_;
  std::vector<uint64_t> spanning_;
  Hops hops_;
  StoredArgs stored_{cluster_.tagging};
  std::vector<size_t> key_indexes_;  // scratch, reused
};

}  // namespace cartwheel::server
