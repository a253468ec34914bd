// For how long a member has missed the majority of its voters, and when it acts on that
// (recovery.h). Time is monotonic microseconds.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

namespace cartwheel::cluster {

class MajorityWatch {
 public:
  // Members that start together are linked within a second.
  static constexpr int64_t kMissedUs = 2'000'000;
  // A restart is over by then, and a cluster of one that is to give way has done so.
  static constexpr int64_t kLongMissedUs = 5'000'000;

  // What a cache can do by itself about a missing majority.
  enum class Remedy : uint8_t { kNone, kRecover, kJoinOtherCluster };

  void SeeMajority() { *this = MajorityWatch(); }
  // `rank`: how many of the members that answer have a smaller id than this one. They recover
  // first.
  void MissMajority(Remedy remedy, size_t rank, int64_t now_us);

  bool IsMissed(int64_t now_us) const { return since_us_ && now_us - *since_us_ >= kMissedUs; }
  // Returns true once, when the majority has been missed for long.
  bool TakeWarning(int64_t now_us);
  bool has_warned() const { return has_warned_; }
  // Returns the remedy once, when it has been the same for long enough. Otherwise kNone.
  Remedy TakeDue(int64_t now_us);
  int64_t NextDeadline() const { return remedy_ == Remedy::kNone ? INT64_MAX : due_us_; }

 private:
  std::optional<int64_t> since_us_;
  bool has_warned_ = false;
  Remedy remedy_ = Remedy::kNone;
  int64_t due_us_ = 0;  // of the remedy
};

}  // namespace cartwheel::cluster
