// Runs clients' commands on a node without peers. Its replica is the whole quorum of every key, so
// a command finishes synchronously. Only a blocked command and the copy of a large collection take
// more than one turn.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "cluster/replica/replica.h"
#include "server/calls/calls.h"
#include "server/client/clients.h"
#include "server/client/telemetry.h"
#include "server/execute/executor.h"

namespace cartwheel::server {

class LocalCalls final : public Calls {
 public:
  // All references must outlive this object. `seed` seeds the random choices of RANDOMKEY.
  LocalCalls(cluster::Replica& replica, Executor& executor, Clients& clients, Telemetry& telemetry,
             uint64_t seed)
      : replica_(replica),
        executor_(executor),
        clients_(clients),
        telemetry_(telemetry),
        random_state_(seed) {}

  bool HoldIfNeeded(Session& session, const Command& command, Args args) override;
  void Run(Session& session, const Command& command, Args args, Now now) override;
  void Walk(Session& session, const Command& command, KeyspaceRequest request, Now now) override;
  void Watch(Session& session, const Command& command, Args keys, Now now) override;
  void AwaitCopies(Session& session, size_t replicas, int64_t until_us, Now now) override;
  void AwaitDisks(Session& session, bool needs_one, size_t replicas, int64_t until_us,
                  Now now) override;
  void DeleteExpiredFields(const cluster::FieldReaper::Expired& expired, Now now) override;
  void ServeBlocked(Now now) override;
  void Tick(Now now) override { clients_.awaited_keys().OnTime(now.monotonic_us); }
  int64_t NextDeadline() const override { return clients_.awaited_keys().NextDeadline(); }
  bool Unblock(const Session& /*session*/, std::string_view /*error*/) override { return false; }
  void Forget(const Session& /*session*/) override {}
  bool has_slices() const override { return !sliced_.empty(); }
  void WriteSlice(Now now) override;
  void OnPagesReady() override {}
  // Does nothing: on a node without peers the Reaper removes an expired collection itself.
  void DeleteExpired(const cluster::Reaper::ExpiredCollection& /*expired*/, Now /*now*/) override {}

 private:
  struct WriteUnderWay {
    std::unique_ptr<SlicedWrite> write;
    SharedRequest request;  // has what the source has yet to read
    SessionId session = 0;
    std::string reply;
    bool asks_for_disk = false;
  };

  bool MustAwaitPages(const Session& session, const Command& command, Args args);
  void Block(Session& session, Now now);
  void TryToServe(Session& session, const cluster::KeyRef& ref, Now now);
  void EndSlices(WriteUnderWay ended, Now now);

  cluster::Replica& replica_;
  Executor& executor_;
  Clients& clients_;
  Telemetry& telemetry_;
  uint64_t random_state_;
  std::deque<WriteUnderWay> sliced_;
  OperationRequest request_;         // scratch, reused
  std::vector<size_t> key_indexes_;  // scratch, reused
};

}  // namespace cartwheel::server
