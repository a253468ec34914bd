// Hears of each change of a replica's records before it is made. Unlike the feed, it learns which
// page changes, and can still read the old record. It does not hear of a tombstone that is
// forgotten.
#pragma once

#include <optional>
#include <string_view>

#include "cluster/record/value.h"

namespace cartwheel::cluster {

class RecordWatcher {
 public:
  virtual ~RecordWatcher() = default;

  // Must not write to the engine, since the caller has views into it.
  virtual void BeforeChange(std::string_view store_key) = 0;
  // All records of the database are going to be erased, or those of all if it is nullopt.
  virtual void BeforeFlush(std::optional<Database> database) = 0;
};

}  // namespace cartwheel::cluster
