// Begins a client's commands on whole databases. A listing, such as SCAN, runs in this replica
// alone if that has every acknowledged write, and otherwise through the FanOut. A flush is a block.
#pragma once

#include <cstddef>
#include <cstdint>

#include "server/calls/calls.h"
#include "server/calls/client_call_dispatcher.h"
#include "server/calls/fan_out.h"
#include "server/client/clients.h"
#include "server/peers/member.h"

namespace cartwheel::server {

class KeyspaceCalls {
 public:
  struct Parts {
    const Config& config;
    Member& member;
    cluster::Replica& replica;
    Clients& clients;
    FanOut& fan_out;
    ClientCallDispatcher& of_clients;
    const Calls& calls;
  };
  // The parts must outlive this object. `seed` seeds the random choices of RANDOMKEY.
  KeyspaceCalls(const Parts& parts, uint64_t seed)
      : config_(parts.config),
        member_(parts.member),
        driver_(parts.member.node_driver()),
        replica_(parts.replica),
        clients_(parts.clients),
        fan_out_(parts.fan_out),
        of_clients_(parts.of_clients),
        calls_(parts.calls),
        random_state_(seed) {}

  void Walk(Session& session, const Command& command, KeyspaceRequest request, Now now);
  // Answers `command` with what `combiner` makes of the DBSIZE of each database. It waits no longer
  // than `dyn-rpc-timeout` for a silent node.
  void CountKeys(Session& session, const Command& command, size_t databases,
                 FanOut::Combiner combiner, Now now);

 private:
  bool MayListLocally(Session& session);
  bool IsFlushSloppy(Now now) const;
  void VoidCaches();

  const Config& config_;
  Member& member_;
  NodeDriver& driver_;
  cluster::Replica& replica_;
  Clients& clients_;
  FanOut& fan_out_;
  ClientCallDispatcher& of_clients_;
  const Calls& calls_;
  uint64_t random_state_;
};

}  // namespace cartwheel::server
