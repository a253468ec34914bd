// The writes whose clients wait for other regions (DYN.QUORUM REGIONS). When such a write has
// succeeded in this region, its outcome is held back until enough other regions have stored it. One
// node in a region is enough for that region to count.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <utility>

#include "cluster/coordinator/write_quorum.h"
#include "cluster/wire/message.h"

namespace cartwheel::cluster {

class RegionWaits {
 public:
  using Done = std::pair<RequestId, WriteOutcome>;

  // Begins the wait of a write. `needed` is how many regions must store it, and `possible` how many
  // can; both include this region. `until_us` is the deadline, on the monotonic clock.
  void Begin(RequestId write, size_t needed, size_t possible, int64_t until_us);
  // Drops the wait without an outcome. Call if the write is not made after all, or changes nothing.
  void Abandon(RequestId write) { waits_.erase(write); }
  // Call Reached when one more region has stored the write. Call Missed when a region is not going
  // to confirm the write, because its copy has become a hint.
  void Reached(RequestId write);
  void Missed(RequestId write);
  // Takes the outcome that the write has in this region. Returns true if this class keeps it, so
  // that TakeDone reports the write. Returns false if the write waits for no other region.
  bool Holds(RequestId write, const WriteOutcome& outcome);

  void OnTime(int64_t now_us);
  int64_t NextDeadline() const;
  std::optional<Done> TakeDone();
  bool empty() const { return waits_.empty() && done_.empty(); }

 private:
  struct Wait {
    int needed;
    int possible;
    int reached = 1;
    std::optional<WriteOutcome> here{};
  };
  using Waits = std::map<RequestId, Wait>;

  void EndIfKnown(Waits::iterator wait);

  Waits waits_;
  std::deque<std::pair<int64_t, RequestId>> deadlines_;
  std::deque<Done> done_;
};

}  // namespace cartwheel::cluster
