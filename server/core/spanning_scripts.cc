#include "server/core/spanning_scripts.h"

#include <algorithm>

namespace cartwheel::server {
namespace {

constexpr int64_t kUsOfSecond = 1'000'000;
// The peers hear of a steady stream of such scripts only once in this time.
constexpr int64_t kToldEveryUs = 60 * kUsOfSecond;

}  // namespace

void SpanningScripts::Note(cluster::Peers& peers, int64_t now_us) {
  if (until_us_ > now_us + kRememberedUs - kToldEveryUs) return;
  until_us_ = now_us + kRememberedUs;
  for (const cluster::NodeId peer : peers.health().Linked()) PeerUp(peer, peers, now_us);
}

// The age is rounded up, so that nodes which tell each other do not keep the news alive.
void SpanningScripts::PeerUp(cluster::NodeId peer, cluster::Peers& peers, int64_t now_us) const {
  if (!AreInUse(now_us)) return;
  const int64_t ago_us = now_us + kRememberedUs - until_us_;
  const auto seconds = static_cast<uint32_t>((ago_us + kUsOfSecond - 1) / kUsOfSecond);
  peers.SendAnyway(peer, cluster::SpanningScript{.seconds_ago = seconds});
}

void SpanningScripts::On(const cluster::SpanningScript& message, int64_t now_us) {
  until_us_ = std::max(until_us_, now_us + kRememberedUs - message.seconds_ago * kUsOfSecond);
}

}  // namespace cartwheel::server
