// Exports the keys of one moment.
//
// A node that has just come back may be the only one with some write. The export keeps the pieces
// of such partitions back until it has them all. So if that node fails again, it can take another
// moment.
#pragma once

#include <optional>
#include <string>

#include "server/features/moment/moment_reader.h"
#include "server/features/transfer/rdb_writer.h"
#include "server/text/now.h"
#include "server/text/progress.h"

namespace cartwheel::server {

class MomentExport {
 public:
  // `post` must outlive this object.
  explicit MomentExport(PostOffice& post) : post_(post) {}

  // Adds the next keys, and ends the file behind the last. Returns why it has failed, or "".
  std::string Work(RdbWriter& rdb, Progress& progress, Now now);

 private:
  PostOffice& post_;
  std::optional<Moment> moment_;
  std::optional<MomentReader> reader_;
  std::string kept_;
  int attempts_left_ = 3;  // 0 once the file has pieces
};

}  // namespace cartwheel::server
