// A full backup in the making (docs/internals/moments.md). It reads on from each moment in turn, so
// no node keeps a snapshot for more than a few seconds. It also takes the changes of the partitions
// that it has begun. So its pieces add up to the last of these moments.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "server/features/backup/paced_reader.h"
#include "server/features/backup/part_writer.h"
#include "server/text/progress.h"

namespace cartwheel::server {

class FullBackup {
 public:
  // `queue` must outlive this object.
  FullBackup(const std::string& folder, int64_t first, StoreQueue& queue, Now now)
      : file_({.folder = folder, .first = first}, queue),
        began_us_(now.monotonic_us),
        progress_("writing a full backup", now.monotonic_us) {}

  // Takes the changes since the moment before, while it is paused.
  OrError<> AddChanges(std::string_view pieces);
  // `changes` has read all changes of the moment, and is nullptr at the first one. `moment` must
  // live until Pause.
  void GoOnAt(const Moment& moment, const MomentReader* changes);
  // Returns whether all is read.
  OrError<bool> Read(Now now);
  void Pause();

  PartWriter& file() { return file_; }
  bool has_room() const { return file_.queued_bytes() < PartWriter::kMostQueued; }
  const Progress& progress() const { return progress_; }

 private:
  PartWriter file_;
  int64_t began_us_;
  Progress progress_;
  MomentReader::Place place_;
  std::optional<PacedReader> reader_;
};

}  // namespace cartwheel::server
