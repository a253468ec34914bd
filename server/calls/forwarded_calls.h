// Runs the commands that other nodes have forwarded to this node. Each write runs at most once,
// and each reply goes back to its gateway. The Forwarder is the counterpart at the gateway.
#pragma once

#include <cstdint>
#include <map>

#include "server/calls/coordinator.h"
#include "server/calls/long_replies.h"
#include "server/calls/remembered_replies.h"
#include "server/calls/router.h"
#include "server/peers/node_driver.h"

namespace cartwheel::server {

class ForwardedCalls {
 public:
  // All references must outlive this object.
  ForwardedCalls(NodeDriver& driver, Router& router, Coordinator& coordinator, CallResults& results)
      : cluster_(driver.options()),
        node_(driver.node()),
        router_(router),
        coordinator_(coordinator),
        results_(results) {}

  void On(cluster::NodeId from, const cluster::Forward& message, cluster::Time now);
  // Call when `gateway` sends a Ping, as it does while it waits for a reply. If one of its calls
  // has been here for an rpc timeout, this node tells the gateway that it is still at work. A call
  // can take that long without any long turn: it may work in slices, or wait for a busy node.
  void OnPing(cluster::NodeId gateway, cluster::Time now);
  // Sends the result's reply to the gateway. `result.origin` must be a ForPeer.
  void Answer(CallResult& result);

  void PeerDown(cluster::NodeId peer) { long_sender_.PeerDown(peer); }
  void OnTime(cluster::Time now) { long_sender_.OnTime(node_.peers(), now.monotonic_us); }
  int64_t NextDeadline() const { return long_sender_.NextDeadline(); }
  void Committed(bool committed) { long_sender_.Committed(committed); }

 private:
  bool AnswerAtOnce(const Origin& origin, const Command& command, const cluster::Forward& message,
                    const CallOptions& options, cluster::Time now);
  bool IsNew(cluster::NodeId from, uint64_t sequence);
  void Send(CallResult& result);
  const cluster::ForwardReply& MessageOf(uint64_t sequence, const Reply& reply,
                                         const WriteRanges& writes,
                                         const cluster::SeenOfKeys* seen);

  const ClusterOptions& cluster_;
  cluster::Node& node_;
  Router& router_;
  Coordinator& coordinator_;
  CallResults& results_;
  LongReplySender long_sender_;
  std::map<cluster::NodeId, RememberedReplies> remembered_;
  CallResult read_;                // scratch, reused
  cluster::ForwardReply message_;  // scratch, reused
};

}  // namespace cartwheel::server
