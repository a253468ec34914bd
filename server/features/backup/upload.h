// Reads a moment, or its changes, and queues the parts of its file. It goes at a pace that leaves
// the nodes to their clients.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "server/features/backup/backup_files.h"
#include "server/features/backup/store_queue.h"
#include "server/features/moment/moment_reader.h"

namespace cartwheel::server {

class Upload {
 public:
  // It rests while its queue has so many bytes, and fails after a minute of that.
  static constexpr size_t kMostQueued = 32UL << 20;

  // Both references must outlive this object.
  Upload(const Moment& moment, const BackupName& name, StoreQueue& queue, Now now)
      : reader_(moment, name.base_ms == 0 ? Reading::kRecords : Reading::kChanges),
        name_(name),
        queue_(queue),
        began_us_(now.monotonic_us),
        asked_us_(now.monotonic_us) {}

  // Call when there is mail, and each millisecond. Returns nullopt until all is read; then why it
  // has failed, or "".
  std::optional<std::string> Read(Now now);
  // Queues the last part.
  void Finish(BackupHead head);

  const BackupName& name() const { return name_; }
  uint64_t bytes() const { return bytes_; }
  size_t partitions_done() const { return reader_.partitions_done(); }

 private:
  std::string AskForSlice(Now now);
  void Queue(std::string name, std::string content, size_t pieces_at);

  MomentReader reader_;
  BackupName name_;
  StoreQueue& queue_;
  int64_t began_us_;
  int64_t asked_us_;
  int64_t round_us_ = 0;
  std::string part_;
  uint64_t parts_ = 0;
  uint64_t bytes_ = 0;
};

}  // namespace cartwheel::server
