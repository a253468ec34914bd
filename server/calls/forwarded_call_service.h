// Runs the commands that other nodes have forwarded to this node. Each write runs at most once,
// and each reply goes back to its gateway. The Forwarder is the counterpart at the gateway.
//
// A command waits while the link to its gateway is congested, so that replies never break a link.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>

#include "server/calls/coordinator.h"
#include "server/calls/duplicate_call_filter.h"
#include "server/calls/forwarded_lines.h"
#include "server/calls/long_arguments.h"
#include "server/calls/long_replies.h"
#include "server/calls/router.h"
#include "server/peers/node_driver.h"

namespace cartwheel::server {

class ForwardedCallService {
 public:
  // All references must outlive this object.
  ForwardedCallService(NodeDriver& driver, Router& router, Coordinator& coordinator,
                       CallResults& results)
      : cluster_(driver.options()),
        node_(driver.node()),
        router_(router),
        coordinator_(coordinator),
        results_(results) {}

  void On(cluster::NodeId from, const cluster::Forward& message, cluster::Time now);
  void On(cluster::NodeId from, const cluster::ForwardPart& part) { arrived_.On(from, part); }
  // The windows of sliced writes (window_waits.h), at the gateway and at the coordinator.
  void On(cluster::NodeId from, const cluster::AskWindow& asked, cluster::Time now);
  void On(cluster::NodeId from, const cluster::NewWindow& window, cluster::Time now);
  // Call when `gateway` sends a Ping, as it does while it waits for a reply. If one of its calls
  // has been here for an rpc timeout, this node tells the gateway that it is still at work. A call
  // can take that long without any long turn: it may work in slices, or wait for a busy node.
  void OnPing(cluster::NodeId gateway, cluster::Time now);
  // Sends the result's reply to the gateway. `result.origin` must be a ForPeer.
  void Answer(CallResult& result);
  void NoteRun(const ForPeer& call, const Run& run) { lines_.NoteRun(call, run); }
  // Begins the commands that need wait no longer. Returns false if there was none.
  bool Resume(cluster::Time now);

  void PeerDown(cluster::NodeId peer);
  void OnTime(cluster::Time now) { long_sender_.OnTime(node_.peers(), now.monotonic_us); }
  int64_t NextDeadline() const;
  void Committed(bool committed) { long_sender_.Committed(committed); }

 private:
  using Frames = std::map<cluster::NodeId, std::deque<std::string>>;  // by gateway, and never empty

  void OnWithParts(cluster::NodeId from, cluster::Forward message, cluster::Time now);
  void Admit(cluster::NodeId from, const cluster::Forward& message, cluster::Time now);
  void Begin(cluster::NodeId from, const cluster::Forward& message, ForwardedLines::Turn turn,
             cluster::Time now);
  template <typename Take>
  bool TakeFrames(Frames& frames, const Take& take);
  std::optional<Run> AnswerAtOnce(const Origin& origin, const Command& command,
                                  const cluster::Forward& message, const CallOptions& options,
                                  cluster::Time now);
  void Send(CallResult& result);

  const ClusterOptions& cluster_;
  cluster::Node& node_;
  Router& router_;
  Coordinator& coordinator_;
  CallResults& results_;
  LongReplySender long_sender_;
  ArgumentAssembler arrived_;
  SharedRequest request_;  // of the message that OnWithParts handles
  ForwardedLines lines_;
  Frames behind_link_;    // the commands that wait for their link
  Frames behind_writes_;  // those of release 0.4 that wait for all earlier writes of their gateway
  int64_t look_us_ = 0;
  std::map<cluster::NodeId, DuplicateCallFilter> begun_;
  CallResult read_;                // scratch, reused
  cluster::ForwardReply message_;  // scratch, reused
};

}  // namespace cartwheel::server
