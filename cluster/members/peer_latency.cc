#include "cluster/members/peer_latency.h"

#include <algorithm>

#include "storage/check.h"

namespace cartwheel::cluster {
namespace {

// A new sample has the weight 1/8 in the smoothed time, as in TCP's round trip times (RFC 6298).
constexpr int64_t kSmoothing = 8;

}  // namespace

void PeerLatency::SetFar(NodeId peer, bool is_far) {
  Times* const times = peers_.Find(peer);
  storage::Check(times != nullptr, "only a peer is near or far");
  times->is_far = is_far;
}

void PeerLatency::LinkUp(NodeId peer) {
  Times* const times = peers_.Find(peer);
  storage::Check(times != nullptr, "only a peer has a link");
  times->shortest_trip_us = 0;
}

void PeerLatency::NoteAnswer(NodeId node, int64_t took_us) {
  Times* const times = peers_.Find(node);
  // `took_us` is negative if the request's start time was postponed to after the present.
  if (times == nullptr || took_us < 0) return;
  times->answer_us += (took_us - times->answer_us) / (times->answer_us == 0 ? 1 : kSmoothing);
}

// A very late answer is ignored. Its ping has waited for a broken network to heal, so its time says
// nothing about the distance to the peer.
void PeerLatency::NoteRoundTrip(NodeId node, int64_t took_us) {
  constexpr int64_t kLongestUs = 5'000'000;
  Times* const times = peers_.Find(node);
  if (times == nullptr || !times->is_far || took_us < 0 || took_us > kLongestUs) return;
  if (times->shortest_trip_us == 0 || took_us < times->shortest_trip_us)
    times->shortest_trip_us = took_us;
  int64_t& smoothed_us = times->round_trip_us;
  smoothed_us += (took_us - smoothed_us) / (smoothed_us == 0 ? 1 : kSmoothing / 2);
}

int64_t PeerLatency::LongestRoundTrip() const {
  int64_t longest_us = 0;
  for (const auto& [node, times] : peers_) longest_us = std::max(longest_us, times.round_trip_us);
  return longest_us;
}

}  // namespace cartwheel::cluster
