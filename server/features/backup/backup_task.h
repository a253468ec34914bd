// The work of the DYN.BACKUP commands. A task goes on if its client leaves.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "server/features/backup/backup_parts.h"
#include "server/features/backup/restore_request.h"
#include "server/text/progress.h"

namespace cartwheel::server {

class BackupTask {
 public:
  virtual ~BackupTask() = default;
  // Call every few milliseconds. Returns the reply at the end.
  virtual std::optional<std::string> Work(Now now) = 0;
  // Only a restore has one.
  virtual const Progress* progress() const { return nullptr; }
};

// The parts must outlive the task.
std::unique_ptr<BackupTask> NewListTask(const BackupParts& parts, Now now);
std::unique_ptr<BackupTask> NewFullBackupTask(const BackupParts& parts, bool takes_over);
std::unique_ptr<BackupTask> NewRestoreTask(const BackupParts& parts, RestoreRequest request,
                                           Now now);

// Removes what a restore has left in the data directory when the process ended.
void RemoveFilesOfRestores(const Config& config);

}  // namespace cartwheel::server
