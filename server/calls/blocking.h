// Runs blocking commands, such as BLPOP, in a cluster. This class connects the clients that wait at
// this node (key_waits.h) with the queues of waiting clients that the coordinators of their keys
// keep (awaited_keys.h). Such a coordinator may be this node itself.
#pragma once

#include <algorithm>
#include <cstdint>

#include "server/calls/key_waits.h"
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

  KeyWaits& waits() { return waits_; }
  // Wakes the clients that wait for changed keys, and carries out the outputs of KeyWaits. Returns
  // false if KeyWaits had no output.
  bool Work(cluster::Time now);

  void OnMessage(cluster::NodeId from, const cluster::Message& message, cluster::Time now);
  void PeerDown(cluster::NodeId peer) { awaited_keys_.Remove(peer); }
  void OnTime(cluster::Time now);
  int64_t NextDeadline() const {
    return std::min(waits_.NextDeadline(), awaited_keys_.NextDeadline());
  }

 private:
  void Do(KeyWaits::Try& output, cluster::Time now);
  void Do(KeyWaits::Tell& output, cluster::Time now);
  void Do(KeyWaits::Ended& output, cluster::Time now);
  void WakeFor(const cluster::KeyRef& ref, cluster::Time now);

  const ClusterOptions& cluster_;
  cluster::Node& node_;
  cluster::Replica& store_;
  ChangedKeys& changed_keys_;
  AwaitedKeys& awaited_keys_;
  Router& router_;
  CallResults& results_;
  KeyWaits waits_;
  bool was_in_cluster_ = false;
};

}  // namespace cartwheel::server
