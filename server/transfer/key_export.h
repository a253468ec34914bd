// The ways in which the keys of the cluster get into an RdbWriter.
#pragma once

#include <cstdint>
#include <string>

#include "server/text/now.h"
#include "server/text/progress.h"
#include "server/transfer/rdb_writer.h"

namespace cartwheel::server {

class KeyExport {
 public:
  virtual ~KeyExport() = default;
  // Adds the next keys, and ends the file behind the last. Returns why it has failed, or "".
  virtual std::string Work(RdbWriter& rdb, Progress& progress, Now now) = 0;
};

}  // namespace cartwheel::server
