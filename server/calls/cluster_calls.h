// Runs clients' commands on a node that has peers. Each such command (a "call") may wait for other
// nodes, so it reserves a place for its reply.
//
// The members of this class do the work. Pipelines begins a client's calls in their order, and the
// Router takes each to its Coordinator. The other members
// handle special kinds of calls. This class hands them the inputs of the turn, and
// takes each of their results to where the call came from (origin.h).
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "cluster/base/buffer_shrink_policy.h"
#include "cluster/replica/replica.h"
#include "server/calls/blocking.h"
#include "server/calls/calls.h"
#include "server/calls/client_call_dispatcher.h"
#include "server/calls/expiries.h"
#include "server/calls/fan_out.h"
#include "server/calls/forwarded_call_service.h"
#include "server/calls/keyspace_calls.h"
#include "server/calls/paused_keys.h"
#include "server/calls/pipelines.h"
#include "server/calls/reply_delivery.h"
#include "server/calls/validated_reads.h"
#include "server/calls/wait_and_verify_calls.h"
#include "server/calls/watch_calls.h"
#include "server/client/clients.h"
#include "server/client/telemetry.h"
#include "server/peers/member.h"

namespace cartwheel::server {

class ClusterCalls final : public Calls {
 public:
  // All references must outlive this object. `seed` seeds the random choices of RANDOMKEY.
  ClusterCalls(const Config& config, Member& member, cluster::Replica& replica, Executor& executor,
               Clients& clients, Telemetry& telemetry, uint64_t seed);

  bool HoldIfNeeded(Session& session, const Command& command, Args args) override {
    return paused_.HoldIfNeeded(session, command, args) ||
           of_clients_.HoldIfNeeded(session, command, args);
  }
  void Run(Session& session, const Command& command, Args args, Now now) override {
    of_clients_.Begin(session, command, args, &command, now);
  }
  void Walk(Session& session, const Command& command, KeyspaceRequest request, Now now) override {
    keyspace_.Walk(session, command, std::move(request), now);
  }
  void Watch(Session& session, const Command& command, Args keys, Now now) override {
    watches_.Watch(session, command, keys, driver_.TimeOf(now));
  }
  void AwaitCopies(Session& session, size_t replicas, int64_t until_us, Now now) override;

  void AwaitDisks(Session& session, bool needs_one, size_t replicas, int64_t until_us,
                  Now now) override;
  void DeleteExpiredFields(const cluster::FieldReaper::Expired& expired, Now now) override {
    expiries_.DeleteFields(expired, driver_.TimeOf(now));
  }
  // ServeBlocked and WriteSlice do nothing here: TakeReplies does both jobs.
  void ServeBlocked(Now /*now*/) override {}
  bool Unblock(const Session& session, std::string_view error) override;
  void Forget(const Session& session) override;
  bool has_slices() const override { return false; }
  void WriteSlice(Now /*now*/) override {}
  void OnPagesReady() override { coordinator_.OnPagesReady(); }
  void DeleteExpired(const cluster::Reaper::ExpiredCollection& expired, Now now) override {
    expiries_.Delete(expired, driver_.TimeOf(now));
  }

  ClientCallDispatcher& of_clients() { return of_clients_; }
  KeyspaceCalls& keyspace() { return keyspace_; }
  // Runs CLUSTER VERIFY.
  void Verify(Session& session, bool with_keys, Now now);
  // Delays the session's next request until all its calls are answered. If one of these calls may
  // block, such as BLPOP or WAIT, `blocking` is the id of that call's reserved reply.
  void AwaitAll(Session& session, ReplyId blocking = kNoReply) {
    clients_.Hold(session, AwaitsCalls{blocking});
  }
  // Lets the calls go on that wait behind those which have just run here. Returns false if none
  // has.
  bool TakeRuns();

  // ---- for the layer of spanning blocks (server/blocks/spanning/)

  Router& router() { return router_; }
  FanOut& fan_out() { return fan_out_; }
  // Returns the results whose origin is a ForStep.
  CallResults TakeStepResults() { return std::exchange(step_results_, {}); }
  // Takes the reply to a command of Router::TakeSpanning. After Status::kRetry it is planned again.
  void EndSpanning(uint64_t decision, Reply reply) {
    results_.push_back({ForDecision{decision}, std::move(reply)});
  }

  // ---- for a change of the tag rules (server/features/tags/)

  struct Mark {
    CallId coordinated;
    uint64_t forwarded;
    uint64_t kept;
  };
  Mark MarkCalls() const;
  // Whether all calls have run that were under way here at the mark.
  bool HaveRun(const Mark& mark) const;

  // ---- replies

  // Fills the place that ReplyQueue::ReserveBarrier has reserved, so that the replies and pushes
  // behind that place can be sent. Does nothing if the client is gone.
  void LiftBarrier(ReplyPlace barrier, Now now);

  // Lets all calls go on as far as they can, and hands the replies to their clients.
  void TakeReplies(Now now);

  // ---- inputs of the turn. The caller gives each input to the Member first.

  void OnMessage(cluster::NodeId from, const cluster::Message& message, Now now);
  void PeerUp(Now now);
  void PeerDown(cluster::NodeId peer, Now now);
  // Call these when a long turn of this node, or a large frame from `peer`, has delayed other
  // messages. They inform the NodeDriver, and postpone the timeouts of calls.
  void OnLongTurn(int64_t length_us, int64_t now_us);
  void OnLongFrame(cluster::NodeId peer, int64_t length_us, Now now);
  void Tick(Now now) override;
  int64_t NextDeadline() const override;
  void Committed(bool committed, Now now) override;

  const cluster::Routing& routing() const { return driver_.node().routing(); }
  const cluster::WaysToMajority& ways() const { return driver_.node().ways(); }
  Coordinator& coordinator() { return coordinator_; }
  const Router::Hops& hops() const { return router_.hops(); }
  uint64_t batches() const { return pipelines_.batches(); }
  uint64_t failed_validations() const { return validated_.failures(); }
  BlockedClientTable::Counts CountWaits() { return blocking_.waits().Count(); }
  size_t under_way() const { return coordinator_.calls_under_way() + router_.forwarder().size(); }
  // Whether no peer and no client waits for a command that this node has begun.
  bool HasDrained() const;

 private:
  void BeginWait(Session& session, cluster::CopiesWait::Terms terms, Now now);
  void FollowTagging(Now now);
  bool EndWait(SessionId session, std::string_view error);
  bool TakeRelays(cluster::Time now);
  bool TakeFromRouter(cluster::Time now);
  bool TakeEvents(cluster::Time now);
  bool TakeResults(Now now, cluster::Time time);
  void Deliver(CallResult& result, Now now, cluster::Time time);

  Member& member_;
  NodeDriver& driver_;
  cluster::Replica& replica_;
  Clients& clients_;
  Telemetry& telemetry_;
  CallResults results_;
  CallResults step_results_;
  Coordinator coordinator_;
  Router router_;
  ForwardedCallService forwarded_{driver_, router_, coordinator_, results_};
  FanOut fan_out_;
  WatchCalls watches_{clients_, router_, fan_out_, results_};
  PausedKeys paused_{member_.tagging(), clients_};
  ReplyDelivery delivery_{clients_, telemetry_};
  ValidatedReads validated_{driver_.node(), router_, results_};
  Pipelines pipelines_{driver_.node(), clients_, router_, results_};
  Expiries expiries_{member_, replica_, router_};
  Blocking blocking_{driver_, replica_, clients_, router_, results_};
  ClientCallDispatcher of_clients_{{member_, clients_, router_, pipelines_, blocking_.waits(),
                                    coordinator_.unreleased_reads(), results_}};
  KeyspaceCalls keyspace_;
  WaitAndVerifyCalls checks_{driver_.node(), results_};
  StoredArgs stored_{member_.tagging()};
  size_t results_of_turn_ = 0;
  cluster::BufferShrinkPolicy slack_;  // says when to shrink the buffers of results_ and delivered_
  CallResults delivered_;              // scratch, reused
};

}  // namespace cartwheel::server
