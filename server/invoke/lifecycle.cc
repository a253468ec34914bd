#include "server/invoke/lifecycle.h"

#include <algorithm>
#include <string>

#include "cluster/base/node_name.h"
#include "server/calls/cluster_calls.h"
#include "server/text/log.h"

namespace cartwheel::server {

void Lifecycle::RequestShutdown(std::string_view why, bool at_once) {
  LogNotice("shutting down: " + std::string(why));
  const bool drains = member_.has_peers() && !at_once && !may_stop();
  phase_ = drains ? Phase::kDrains : Phase::kMayStop;
}

// The engine's ticks end ten turns a second, so the limit needs no timer of its own.
void Lifecycle::Drain(bool has_paused_script, Now now) {
  if (phase_ != Phase::kDrains) return;
  Availability& availability = member_.node_driver().availability();
  availability.BeginDrain(now.monotonic_us);
  // A transaction over several slots has no command under way between two of its commands.
  const bool in_transaction = std::ranges::any_of(
      clients_.Held(), [](const Session* each) { return each->exec.has_rest(); });
  if (!calls_->HasDrained() || in_transaction) {
    if (!availability.IsOverdue(now.monotonic_us) && !has_paused_script) return;
    std::string line = "stops now; commands under way: ";
    line += std::to_string(calls_->under_way());
    for (const cluster::NodeId peer : availability.Awaited())
      line += "; node " + cluster::Text(peer) + " may still wait for replies";
    LogWarning(line);
  }
  phase_ = Phase::kMayStop;
}

}  // namespace cartwheel::server
