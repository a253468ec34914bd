// Runs blocking commands, such as BLPOP, in a cluster. This class connects the clients that wait at
// this node (blocked_client_table.h) with the queues of waiting clients that the coordinators of
// their keys keep (awaited_keys.h). Such a coordinator may be this node itself.
#pragma once

#include <algorithm>
#include <cstdint>

#include "server/calls/blocked_client_table.h"
#include "server/calls/router.h"
#include "server/client/clients.h"

namespace cartwheel::server {

class Blocking {
 public:
  // All references must outlive this object.
  Blocking(NodeDriver& driver, cluster::Replica& store, Clients& clients, Router& router,
           CallResults& results)
      : cluster_(driver.options()),
        node_(driver.node()),
        store_(store),
        changed_keys_(clients.changed_keys()),
        awaited_keys_(clients.awaited_keys()),
        router_(router),
        results_(results) {}

  BlockedClientTable& waits() { return waits_; }
  // Wakes the clients that wait for changed keys, and carries out the outputs of
  // BlockedClientTable. Returns false if BlockedClientTable had no output.
  bool Work(cluster::Time now);

  void OnMessage(cluster::NodeId from, const cluster::Message& message, cluster::Time now);
  void PeerDown(cluster::NodeId peer) { awaited_keys_.Remove(peer); }
  void OnTime(cluster::Time now);
  int64_t NextDeadline() const {
    return std::min(waits_.NextDeadline(), awaited_keys_.NextDeadline());
  }

 private:
  void Do(BlockedClientTable::Try& output, cluster::Time now);
  void Do(BlockedClientTable::Tell& output, cluster::Time now);
  void Do(BlockedClientTable::Ended& output, cluster::Time now);
  void WakeFor(const cluster::KeyRef& ref, cluster::Time now);

  const ClusterOptions& cluster_;
  cluster::Node& node_;
  cluster::Replica& store_;
  ChangedKeys& changed_keys_;
  AwaitedKeys& awaited_keys_;
  Router& router_;
  CallResults& results_;
  BlockedClientTable waits_;
  bool was_in_cluster_ = false;
};

}  // namespace cartwheel::server
