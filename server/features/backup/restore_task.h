// A restore, from its plan to its end (docs/internals/restores.md).
#pragma once

#include <memory>

#include "server/features/backup/backup_task.h"
#include "server/features/job/job.h"

namespace cartwheel::server {

// The references must outlive the task.
std::unique_ptr<BackupTask> NewRestoreTask(const BackupParts& parts, const BackupOffice& office,
                                           RestoreRequest request);
// Goes on with a restore whose runner is gone.
std::unique_ptr<BackupTask> NewTaskForOrphan(const BackupParts& parts, const BackupOffice& office,
                                             const Job& job);
std::unique_ptr<BackupTask> NewCancelTask(const BackupParts& parts);

// Removes what a restore has left in the data directory when the process ended.
void RemoveFilesOfRestores(const Config& config);

}  // namespace cartwheel::server
