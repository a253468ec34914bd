// Runs clients' commands on a node that has peers. Each such command (a "call") may wait for other
// nodes, so it reserves its reply and goes to the Gateway. The calls of one client overlap, unless
// one has to see the result of another.
#pragma once

#include <cstdint>
#include <vector>

#include "cluster/replica/replica.h"
#include "server/calls/calls.h"
#include "server/client/clients.h"
#include "server/client/telemetry.h"
#include "server/peers/member.h"

namespace cartwheel::server {

class ClusterCalls final : public Calls {
 public:
  // All references must outlive this object. `seed` is for RANDOMKEY.
  ClusterCalls(Member& member, cluster::Replica& replica, Clients& clients, Telemetry& telemetry,
               uint64_t seed)
      : member_(member),
        gateway_(*member.gateway()),
        replica_(replica),
        clients_(clients),
        telemetry_(telemetry),
        random_state_(seed) {}

  bool HoldIfNeeded(Session& session, const Command& command, Args args) override;
  void Run(Session& session, const Command& command, Args args, Now now) override;
  void Walk(Session& session, const Command& command, KeyspaceRequest request, Now now) override;
  void Watch(Session& session, const Command& command, Args keys, Now now) override;
  void AwaitCopies(Session& session, size_t replicas, int64_t until_us, Now now) override;
  // ServeBlocked and WorkOnCopy do nothing here: in a cluster the Gateway does both jobs.
  void ServeBlocked(Now /*now*/) override {}
  bool Unblock(const Session& session, std::string_view error) override;
  void Forget(const Session& session) override;
  bool has_copies() const override { return false; }
  void WorkOnCopy(Now /*now*/) override {}
  void OnPagesReady() override;

  // Sends an atomic block to the coordinator of its keys. Statistics count it as `counted_as`,
  // unless that is nullptr.
  void RunBlock(Session& session, const Command& block, Args args, const Command* counted_as,
                Now now);
  // Runs CLUSTER VERIFY.
  void Verify(Session& session, bool with_keys, Now now);
  // Delays the session's next request until all its calls are answered. `blocking` is the reply of
  // a call that may block, such as BLPOP or WAIT.
  void AwaitAll(Session& session, ReplyId blocking = kNoReply);

  // Lets a client go on that has waited behind ReplyQueue::ReserveBarrier, if it is still there.
  void LiftBarrier(ReplyPlace barrier, Now now);

  // Takes the finished replies from the Gateway, and hands them to their clients.
  void TakeReplies(Now now);

  // Whether an atomic block may have keys of several slots.
  bool has_one_coordinator() const;

 private:
  void Begin(Session& session, const Command& command, Args args, const Command* counted_as,
             Now now);
  bool MustFollowEarlier(const Session& session, const Command& command, Args args);
  bool MayFollowAtCoordinator(const Session& session, const Command& command, Args args);
  void NoteReadsElsewhere(Session& session, Args args);
  void Give(Session& session, ReplyId id, Reply reply, Now now);
  void EndBlocking(Session& session, bool found_item);

  Member& member_;
  Gateway& gateway_;
  cluster::Replica& replica_;
  Clients& clients_;
  Telemetry& telemetry_;
  uint64_t random_state_;
  std::vector<size_t> key_indexes_;  // scratch, reused
};

}  // namespace cartwheel::server
