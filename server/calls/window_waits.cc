#include "server/calls/window_waits.h"

#include <algorithm>
#include <variant>

namespace cartwheel::server {

void WindowWaits::Ask(const CoordinatedCall& call) {
  if (const auto* const peer = std::get_if<ForPeer>(&call.result.origin))
    node_.peers().SendAnyway(peer->gateway, cluster::AskWindow{peer->sequence});
}

void WindowWaits::Await(const CoordinatedCall& call, cluster::Time now) {
  Ask(call);
  waits_.emplace(call.id, Wait{.until_us = now.monotonic_us + config_.dyn_deadline * 1000});
}

// The window may have closed on its way.
void WindowWaits::OnWindow(const CoordinatedCall& call, cluster::Time now) {
  if (now.monotonic_us >= call.options.until_us) return Ask(call);
  waits_.at(call.id).has_window = true;
}

std::vector<WindowWaits::Due> WindowWaits::TakeDue(cluster::Time now) {
  std::vector<Due> due;
  for (const auto& [call, wait] : waits_) {
    if (now.monotonic_us >= wait.due_us()) due.push_back({call, wait.has_window});
  }
  for (const Due& each : due) waits_.erase(each.call);
  return due;
}

int64_t WindowWaits::NextDeadline() const {
  int64_t next_us = INT64_MAX;
  for (const auto& [call, wait] : waits_) next_us = std::min(next_us, wait.due_us());
  return next_us;
}

void WindowWaits::Postpone(int64_t by_us) {
  for (auto& [call, wait] : waits_) wait.until_us += by_us;
}

}  // namespace cartwheel::server
