// Gathers the pieces of a full backup or of changes, and queues them as the parts of its file.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "server/features/backup/backup_files.h"
#include "server/features/backup/store_queue.h"

namespace cartwheel::server {

class PartWriter {
 public:
  // No pieces are asked for while the queue has so many bytes.
  static constexpr size_t kMostQueued = 32UL << 20;

  // `queue` must outlive this object. `name` needs only what names the parts.
  PartWriter(BackupName name, StoreQueue& queue) : name_(std::move(name)), queue_(queue) {}

  void Add(std::string_view pieces);
  // Queues the last part.
  void Finish(const BackupName& name, SideStateLines states);

  // Queues the deletion of the parts so far.
  void Abandon();

  const BackupName& name() const { return name_; }
  uint64_t bytes() const { return bytes_; }
  size_t queued_bytes() const { return queue_.bytes(); }

 private:
  void Queue(std::string name, std::string content);

  BackupName name_;
  StoreQueue& queue_;
  std::string part_;
  uint64_t parts_ = 0;
  uint64_t bytes_ = 0;
};

}  // namespace cartwheel::server
