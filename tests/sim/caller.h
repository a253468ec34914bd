// A client that the simulation drives itself: it sends a command to one node, and lets virtual time
// pass until the reply is there.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tests/doubles/reply.h"
#include "tests/sim/cluster.h"

namespace cartwheel::sim {

class Caller {
 public:
  using Words = std::vector<std::string>;

  // `cluster` outlives it.
  Caller(Cluster& cluster, Host node)
      : cluster_(cluster), node_(node), connection_(cluster.ConnectLocally(node)) {}
  ~Caller() { cluster_.CloseLocally(node_, connection_); }
  Caller(const Caller&) = delete;
  Caller& operator=(const Caller&) = delete;

  void Send(const Words& command);
  // Returns nullopt if the reply has not come yet.
  std::optional<resp::Reply> TakeReply();
  // A reply that does not come within half a minute is an error that says so.
  resp::Reply AwaitReply();
  resp::Reply Call(const Words& command) {
    Send(command);
    return AwaitReply();
  }

  Host node() const { return node_; }

 private:
  Cluster& cluster_;
  Host node_;
  ConnectionId connection_;
};

}  // namespace cartwheel::sim
