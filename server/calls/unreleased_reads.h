// Delays the reply of a local read that may have shown an entry which is not released yet. Another
// owner with a lease may lack that entry, so a later read there could show the older value.
//
// The read has run, and only its reply waits, for about one round trip. A write costs nothing for
// this. CRAQ is the model (Terrace and Freedman, "Object Storage on CRAQ", 2009).
#pragma once

#include <boost/container/small_vector.hpp>
#include <cstdint>
#include <vector>

#include "cluster/coordinator/node.h"
#include "server/calls/origin.h"
#include "server/config/config.h"

namespace cartwheel::server {

using ShownEntries = boost::container::small_vector<cluster::ShownEntry, 1>;

class UnreleasedReads {
 public:
  // All references must outlive this object.
  UnreleasedReads(cluster::Node& node, const Config& config, CallResults& results)
      : node_(node), config_(config), results_(results) {}

  void Delay(CallResult result, const ShownEntries& shown, cluster::Time now);
  // Passes on the results whose entries are released. A read fails if this node has taken entries
  // back, or cannot learn of the release. Returns whether any read has ended.
  bool Work(cluster::Time now);
  void Committed(bool committed);
  void Postpone(int64_t by_us);
  int64_t NextDeadline() const { return delayed_.empty() ? INT64_MAX : next_us_; }

  size_t size() const { return delayed_.size(); }
  uint64_t total() const { return total_; }

 private:
  struct Delayed {
    CallResult result;
    ShownEntries shown;
    uint64_t taken_back;  // NodeStatistics::writes_taken_back when it ran
    int64_t until_us;
  };

  bool HasEnded(Delayed& read, cluster::Time now);

  cluster::Node& node_;
  const Config& config_;
  CallResults& results_;
  std::vector<Delayed> delayed_;
  int64_t next_us_ = 0;
  uint64_t total_ = 0;
};

}  // namespace cartwheel::server
