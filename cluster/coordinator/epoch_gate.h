// Compares the epoch of an incoming request with this node's epoch of the partition. Owners change
// while requests are under way (ring.h), so each request to a replica carries an epoch. If this
// node knows a later epoch, it refuses the request as stale. If it does not know the request's
// epoch yet, it *parks* the message: it keeps it for up to a second, until the ring changes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "cluster/base/node_statistics.h"
#include "cluster/base/time.h"
#include "cluster/wire/message_codec.h"

namespace cartwheel::cluster {

class EpochGate {
 public:
  enum class Verdict : uint8_t { kServe, kStale, kParked };
  struct Parked {
    NodeId from;
    int64_t since_us;
    std::string frame;
  };

  explicit EpochGate(NodeStatistics& statistics) : statistics_(statistics) {}

  template <typename M>
  Verdict Admit(NodeId from, const M& message, uint64_t own_epoch, Time now) {
    if (message.epoch == own_epoch) return Verdict::kServe;
    if (message.epoch < own_epoch) return RefuseStale();
    Park(from, message, now);
    return Verdict::kParked;
  }
  template <typename M>
  void Park(NodeId from, const M& message, Time now) {
    Parked parked{.from = from, .since_us = now.monotonic_us, .frame = {}};
    AppendFrame(message, parked.frame);
    Keep(std::move(parked));
  }
  // Removes and returns the parked messages that are not too old. Call after the ring has changed.
  // The caller handles these messages as if they had just arrived.
  std::deque<Parked> TakeParked(Time now);
  void PeerDown(NodeId peer);

  // Notes that `node` knows of a later change of the owners than this node does.
  void NoteAhead(NodeId node);
  std::vector<NodeId> TakeAhead() { return std::exchange(ahead_, {}); }

 private:
  Verdict RefuseStale();
  void Keep(Parked parked);

  NodeStatistics& statistics_;
  std::deque<Parked> parked_;
  size_t parked_bytes_ = 0;
  std::vector<NodeId> ahead_;
};

}  // namespace cartwheel::cluster
