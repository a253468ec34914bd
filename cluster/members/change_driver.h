// Proposes the changes that an operator has asked for, in their order, until the members have
// agreed on them.
#pragma once

#include <cstdint>
#include <deque>
#include <string>

#include "cluster/members/change_rules.h"
#include "cluster/members/recovery_driver.h"

namespace cartwheel::cluster {

class ChangeDriver {
 public:
  // All arguments must outlive this object.
  ChangeDriver(MembershipContext& context, AgreedTopology& agreed, const MemberStateTable& roster,
               RecoveryDriver& recovery)
      : context_(context), agreed_(agreed), roster_(roster), recovery_(recovery) {}

  // Returns why the change cannot be made, as one line, or an empty string if it can.
  std::string WhyNot(const MemberChange& change) const;
  // Begins the change and returns an empty string, or returns why it cannot be made. A later
  // failure is only logged. If the change is a forced move of the home and no majority of the
  // voters answers, it is made by a recovery (recovery.h).
  std::string Begin(const MemberChange& change, int64_t now_us);
  // Stops proposing the changes. The operator may ask again.
  void Drop() { wanted_.clear(); }
  // Whether a change that was asked for at this node is still being proposed, or the latest agreed
  // record is not stored here yet.
  bool is_changing() const {
    return !wanted_.empty() || (agreed_.is_formed() && !agreed_.IsStoredLatest());
  }

  void OnTime(int64_t now_us);
  int64_t NextDeadline() const {
    return !wanted_.empty() && agreed_.IsReadyToPropose() ? 0 : INT64_MAX;
  }

 private:
  bool NeedsRecovery(const MemberChange& change) const;
  std::string RecoverWith(const MemberChange& change, int64_t now_us);

  MembershipContext& context_;
  AgreedTopology& agreed_;
  const MemberStateTable& roster_;
  RecoveryDriver& recovery_;
  std::deque<MemberChange> wanted_;
};

}  // namespace cartwheel::cluster
