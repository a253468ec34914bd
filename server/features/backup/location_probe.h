// Finds out whether this node could take the place of the writer: whether it sees the files that
// the writer has stored, and may write beside them.
#pragma once

#include <cstdint>
#include <string>

#include "server/features/backup/backup_parts.h"
#include "server/features/backup/histories.h"
#include "server/features/backup/store_queue.h"
#include "server/features/moment/moment_messages.h"

namespace cartwheel::server {

class LocationProbe {
 public:
  // `parts` must outlive this object.
  explicit LocationProbe(const BackupParts& parts)
      : parts_(parts), queue_(parts.config.backup, parts.has_helper_threads) {}

  // Call ten times a second. It looks at each new history at once, and then each minute.
  void Work(const StoredHistory& stored, Now now);
  // Returns what is wrong, or "".
  const std::string& error() const { return error_; }

 private:
  OrError<> Look(FileStore& store, const StoredHistory& stored, const std::string& own_name);

  const BackupParts& parts_;
  uint64_t history_ = 0;
  int64_t looked_us_ = 0;
  std::string error_;
  Histories known_;  // the helper's while its job runs, as is the next
  OrError<> result_;
  StoreQueue queue_;
};

}  // namespace cartwheel::server
