// The dots that another owner had reported as received when a comparison began. They count as
// received here if the comparison leaves the two replicas equal (docs/versions.md: R2).
//
// That holds only if none of them arrives in another way meanwhile. Such a late write may be of a
// key that was compared already, and that the other owner has deleted. This replica would then
// count the deletion as received, and keep the value. So the report is dropped in that case.
#pragma once

#include <cstdint>
#include <optional>

#include "cluster/record/bases.h"
#include "cluster/record/received_dots.h"

namespace cartwheel::cluster {

// In all functions, `here` is what this replica has received by now.
class ReportedDots {
 public:
  ReportedDots() = default;  // no report
  ReportedDots(std::optional<OwnerWord> word, const ReceivedDots& here);

  // Call these before and after the comparison merges the other owner's records.
  void BeforeSwap(const ReceivedDots& here);
  void AfterSwap(const ReceivedDots& here);
  // Drops the report unless the other owner has made it under `actor`.
  void KeepIfOf(ActorId actor);
  // Returns the dots, or nullptr if there is no report or one of its dots has arrived late.
  const ReceivedDots* Confirmed(const ReceivedDots& here) const;

 private:
  std::optional<OwnerWord> word_;
  uint64_t lacking_ = 0;  // how many of its dots were not here at the beginning or the last swap
};

}  // namespace cartwheel::cluster
