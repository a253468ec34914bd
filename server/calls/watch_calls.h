// Runs WATCH in a cluster. It finds the present state of each key, which EXEC compares later.
#pragma once

#include "server/calls/fan_out.h"
#include "server/client/clients.h"

namespace cartwheel::server {

class WatchCalls {
 public:
  // All references must outlive this object.
  WatchCalls(Clients& clients, Router& router, FanOut& fan_out, CallResults& results)
      : clients_(clients), router_(router), fan_out_(fan_out), results_(results) {}

  void Watch(Session& session, const Command& command, Args keys, cluster::Time now);
  // WATCH is sent as DYN.VERSION, whose reply has a digest of the state of each newly watched key.
  // This function stores these digests in the transaction, and replaces the reply with OK.
  static void TakeStates(Transaction& transaction, Reply& reply);

 private:
  bool WatchLocally(Session& session, Args args, cluster::Time now);

  Clients& clients_;
  Router& router_;
  FanOut& fan_out_;
  CallResults& results_;
  StoredArgs stored_{router_.tagging()};
  LocalRead local_read_;  // scratch, reused
};

}  // namespace cartwheel::server
