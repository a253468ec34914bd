#include "server/invoke/traces.h"

#include <utility>

#include "server/peers/node_driver.h"

namespace cartwheel::server {

static_assert(SlowLog::kMaxArgs <= cluster::SlowCall::kMostArguments &&
              2 * SlowLog::kMaxArgBytes <= cluster::SlowCall::kMostArgumentBytes);

// This node logs the slow calls itself if the gateway has not told its threshold.
void Traces::BeginBlock(cluster::NodeId gateway) {
  const auto slow_us = subscribers_.SlowUsOf(gateway);
  logs_block_ = slow_us ? gateway : cluster::kNoNode;
  telemetry_.GatherSlowCalls(slow_us.value_or(config_.slowlog_log_slower_than));
  monitors_.HoldScriptLines();
}

void Traces::EndBlock(bool runs_again, Now now) {
  monitors_.ReleaseScriptLines(/*shows=*/!runs_again);
  std::vector<Telemetry::ScriptCall> calls = telemetry_.TakeSlowCalls();
  if (runs_again) return;
  cluster::Peers& peers = member_.node().peers();
  for (Telemetry::ScriptCall& call : calls) {
    if (logs_block_ == cluster::kNoNode) {
      telemetry_.LogSlowCall(std::move(call), now);
    } else if (peers.outbox().HasRoom(logs_block_)) {
      peers.SendAnyway(logs_block_,
                       cluster::SlowCall{.took_us = call.took_us,
                                         .arguments = {call.args.begin(), call.args.end()}});
    }
  }
}

void Traces::On(cluster::NodeId /*from*/, const cluster::SlowCall& message, Now now) {
  telemetry_.LogSlowCall(
      {.took_us = message.took_us, .args = {message.arguments.begin(), message.arguments.end()}},
      now);
}

void Traces::On(cluster::NodeId /*from*/, const cluster::Monitored& message, Now /*now*/) {
  if (!message.line.empty()) return monitors_.ShowOfOtherNode(message.line);
  for (Session* const monitor : monitors_.OfAllNodes())
    clients_.CloseForOutput(*monitor,
                            "MONITOR's lines come faster than another node can send them");
}

void Traces::FollowSubscribers() {
  monitoring_peers_ = subscribers_.PeersWithMonitors();
  if (monitoring_peers_.empty()) return monitors_.SetRelay(nullptr);
  monitors_.SetRelay([this](std::string_view line) { Relay(line); });
}

// A peer that has missed a line gets no more, until it tells of its monitors again.
void Traces::Relay(std::string_view line) {
  const size_t bytes = relayed_in_turn_ + line.size();
  if (bytes <= kMostUnsentBytes) relayed_in_turn_ = bytes;
  cluster::Peers& peers = member_.node().peers();
  for (auto peer = monitoring_peers_.begin(); peer != monitoring_peers_.end();) {
    const bool fits = peers.outbox().Backlog(*peer) + bytes <= kMostUnsentBytes;
    const bool ends = !fits && peers.version().AllSpeak(cluster::kExactProtocol);
    if (fits || ends) peers.SendAnyway(*peer, cluster::Monitored{.line = fits ? line : ""});
    peer = ends ? monitoring_peers_.erase(peer) : peer + 1;
  }
}

}  // namespace cartwheel::server
