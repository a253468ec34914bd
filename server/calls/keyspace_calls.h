// Begins a client's commands on whole databases, such as SCAN and FLUSHDB: in this replica alone if
// it has every acknowledged write, and otherwise through the FanOut.
#pragma once

#include <cstddef>
#include <cstdint>

#include "server/calls/fan_out.h"
#include "server/client/clients.h"
#include "server/peers/member.h"

namespace cartwheel::server {

class KeyspaceCalls {
 public:
  // All references must outlive this object. `seed` seeds the random choices of RANDOMKEY.
  KeyspaceCalls(Member& member, cluster::Replica& replica, Clients& clients, FanOut& fan_out,
                uint64_t seed)
      : member_(member),
        driver_(member.node_driver()),
        replica_(replica),
        clients_(clients),
        fan_out_(fan_out),
        random_state_(seed) {}

  void Walk(Session& session, const Command& command, KeyspaceRequest request, Now now);
  // Answers `command` with what `combiner` makes of the DBSIZE of each database. It waits no longer
  // than `dyn-rpc-timeout` for a silent node.
  void CountKeys(Session& session, const Command& command, size_t databases,
                 FanOut::Combiner combiner, Now now);

 private:
  bool MayListLocally(Session& session, Now now);
  void VoidCaches();

  Member& member_;
  NodeDriver& driver_;
  cluster::Replica& replica_;
  Clients& clients_;
  FanOut& fan_out_;
  uint64_t random_state_;
};

}  // namespace cartwheel::server
