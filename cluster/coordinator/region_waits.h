// The writes whose clients wait for other regions (DYN.QUORUM REGIONS). The outcome of such a write
// in this region is held back until a node in each of enough other regions has stored it.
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

  // `needed` and `possible` are numbers of regions, this one included. Time is monotonic.
  void Begin(RequestId write, size_t needed, size_t possible, int64_t until_us);
  // The write is not made after all, or writes nothing.
  void Abandon(RequestId write) { waits_.erase(write); }
  // One more region has stored the write, or is not going to say so.
  void Reached(RequestId write);
  void Missed(RequestId write);
  // Takes the outcome in this region. Returns false if the write waits for no other region.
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
