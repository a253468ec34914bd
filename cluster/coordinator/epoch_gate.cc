#include "cluster/coordinator/epoch_gate.h"

#include <algorithm>

#include "storage/mutation.h"

namespace cartwheel::cluster {
namespace {

// A parked message is dropped after this time. If the new ring that the message waits for has not
// arrived by then, it is unlikely to come.
constexpr int64_t kParkedForUs = 1'000'000;
constexpr size_t kMostParkedBytes = 16UL << 20;

}  // namespace

EpochGate::Verdict EpochGate::RefuseStale() {
  if (IsPlanted(Mutation::kServesPreviousEpoch)) return Verdict::kServe;
  ++statistics_.refused_stale;
  return Verdict::kStale;
}

void EpochGate::Keep(Parked parked) {
  const int64_t now_us = parked.since_us;
  NoteAhead(parked.from);
  parked_bytes_ += parked.frame.size();
  parked_.push_back(std::move(parked));
  while (parked_bytes_ > kMostParkedBytes ||
         (!parked_.empty() && now_us - parked_.front().since_us > kParkedForUs)) {
    parked_bytes_ -= parked_.front().frame.size();
    parked_.pop_front();
  }
}

std::deque<EpochGate::Parked> EpochGate::TakeParked(Time now) {
  std::erase_if(parked_, [now](const Parked& parked) {
    return now.monotonic_us - parked.since_us > kParkedForUs;
  });
  parked_bytes_ = 0;
  return std::exchange(parked_, {});
}

// Drops the peer's parked messages. After a restart the peer uses the same request ids again, and
// would mistake the answers to these messages for answers to its new requests.
void EpochGate::PeerDown(NodeId peer) {
  if (IsPlanted(Mutation::kAnswersTheDead)) return;
  std::erase_if(parked_, [&](const Parked& parked) {
    if (parked.from != peer) return false;
    parked_bytes_ -= parked.frame.size();
    return true;
  });
}

void EpochGate::NoteAhead(NodeId node) {
  if (std::ranges::find(ahead_, node) == ahead_.end()) ahead_.push_back(node);
}

}  // namespace cartwheel::cluster
