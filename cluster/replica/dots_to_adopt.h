// The dots that another owner had reported as received when a comparison began. They count as
// received here if the comparison leaves the two replicas equal (docs/internals/versions.md: R2).
//
// That holds only if none of these writes arrives in another way meanwhile. Such a late write may
// be of a key that was compared already, and that the other owner has deleted. This replica would
// then count the deletion as received, and keep the value. So a late write drops the report.
#pragma once

#include <boost/intrusive/set.hpp>
#include <memory>
#include <optional>
#include <span>
#include <utility>

#include "cluster/base/slot.h"
#include "cluster/record/container.h"
#include "cluster/record/floor_tracker.h"
#include "cluster/record/received_dots.h"

namespace cartwheel::cluster {

class DotsToAdopt {
 public:
  DotsToAdopt() = default;  // no report

  // Returns nullptr if there is no report, or if it was dropped.
  const ReceivedDots* dots() const {
    return report_ && report_->word ? &report_->word->received : nullptr;
  }
  // Drops the report unless the other owner has made it under `actor`.
  void KeepIfOf(ActorId actor);
  // Returns `merge()`, which merges records that the other owner has read after its report. Their
  // writes are not late, so they do not drop this report.
  auto KeepDuring(auto merge) {
    if (dots() == nullptr) return merge();
    std::optional<OwnerWord> kept = std::exchange(report_->word, std::nullopt);
    auto merged = merge();
    report_->word = std::move(kept);
    return merged;
  }

 private:
  friend class DotAdoptionGuard;
  // A report leaves the set of DotAdoptionGuard when it is destroyed.
  struct Report : boost::intrusive::set_base_hook<
                      boost::intrusive::link_mode<boost::intrusive::auto_unlink>> {
    Partition partition = 0;
    std::optional<OwnerWord> word;
  };

  std::unique_ptr<Report> report_;
};

// Drops each report that names a write which comes to this replica.
class DotAdoptionGuard {
 public:
  // Returns the report, which is watched for as long as it exists.
  DotsToAdopt Watch(Partition partition, std::optional<OwnerWord> word);
  bool Watches(Partition partition) const { return watched_.find(partition) != watched_.end(); }

  // Call these for all that a copy brings, with the replica's received dots. NoteWrites takes the
  // dots of whole writes. NoteMerge takes a record or a page before it is merged into `here`: it
  // may have live writes that its copy does not name, such as siblings and strays.
  void NoteWrites(Partition partition, std::span<const Dot> dots, const ReceivedDots& received);
  void NoteMerge(Partition partition, const Container& theirs, const Container& here,
                 const ReceivedDots& received);

 private:
  using Report = DotsToAdopt::Report;
  struct PartitionOfReport {
    using type = Partition;
    Partition operator()(const Report& report) const { return report.partition; }
  };

  boost::intrusive::multiset<Report, boost::intrusive::key_of_value<PartitionOfReport>,
                             boost::intrusive::constant_time_size<false>>
      watched_;
};

}  // namespace cartwheel::cluster
