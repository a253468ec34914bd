// Measures for how long a majority of the voters has not answered this node, and says when the node
// should act on that (recovery.h). Time is monotonic microseconds.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

namespace cartwheel::cluster {

class MajorityWatch {
 public:
  // The majority counts as missed after this time. That leaves room for members that start
  // together, which are linked within a second.
  static constexpr int64_t kMissedUs = 2'000'000;
  // The wait before a warning, and before the node joins another cluster. By then a restarted
  // member is back, and an empty cluster of one node has had time to join another (joiner.h).
  static constexpr int64_t kLongMissedUs = 5'000'000;

  // What a node of a cache can do about a missing majority without an operator.
  enum class Remedy : uint8_t { kNone, kRecover, kJoinOtherCluster };

  void SeeMajority() { *this = MajorityWatch(); }
  // Notes that the majority does not answer. `rank` is the number of answering members whose id is
  // smaller than this node's. A larger rank delays kRecover, so that those members recover first.
  void MissMajority(Remedy remedy, size_t rank, int64_t now_us);

  bool IsMissed(int64_t now_us) const { return since_us_ && now_us - *since_us_ >= kMissedUs; }
  // Returns true only once, when the majority has been missing for kLongMissedUs.
  bool TakeWarning(int64_t now_us);
  bool has_warned() const { return has_warned_; }
  // Returns the remedy and resets the watch, if MissMajority has named that same remedy for long
  // enough. Otherwise returns kNone.
  Remedy TakeDue(int64_t now_us);
  int64_t NextDeadline() const { return remedy_ == Remedy::kNone ? INT64_MAX : due_us_; }

 private:
  std::optional<int64_t> since_us_;
  bool has_warned_ = false;
  Remedy remedy_ = Remedy::kNone;
  int64_t due_us_ = 0;  // when `remedy_` is to be carried out
};

}  // namespace cartwheel::cluster
