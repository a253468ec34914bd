// Forwarded commands that are sent later than they were made, in their order. It keeps a copy of
// the bytes that a Forward only borrows.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "cluster/base/node_id.h"
#include "cluster/members/peers.h"
#include "cluster/wire/forward.h"

namespace cartwheel::server {

class DelayedForwards {
 public:
  void Add(cluster::NodeId to, const cluster::Forward& message);
  bool empty() const { return delayed_.empty(); }
  // Sends all. Returns the sequence numbers of those that could not be sent.
  std::vector<uint64_t> Send(cluster::Peers& peers);

 private:
  struct Delayed {
    cluster::NodeId to = cluster::kNoNode;
    cluster::Forward message;
    std::string bytes{};  // the views of `message` point here
  };

  std::deque<Delayed> delayed_;  // never moves an element
};

}  // namespace cartwheel::server
