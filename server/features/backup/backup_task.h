// The work of the DYN.BACKUP commands. A task goes on if its client leaves.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "server/features/backup/backup_office.h"
#include "server/features/backup/catalog.h"
#include "server/features/backup/restore_request.h"
#include "server/text/progress.h"

namespace cartwheel::server {

class BackupTask {
 public:
  virtual ~BackupTask() = default;
  // Call every few milliseconds. Returns the reply once there is one.
  virtual std::optional<std::string> Work(Now now) = 0;
  // Whether it has work left after its reply.
  virtual bool goes_on() const { return false; }
  // Only a restore has one.
  virtual const Progress* progress() const { return nullptr; }
};

// The references must outlive the task. `request` has only a location and a history.
std::unique_ptr<BackupTask> NewListTask(const BackupParts& parts, const BackupOffice& office,
                                        const RestoreRequest& request, Now now);
std::unique_ptr<BackupTask> NewFullBackupTask(const BackupParts& parts, bool takes_over);

// For so long a reader of the backups waits until the moments before flushes are stored.
inline constexpr int64_t kAwaitsFilesUs = 10'000'000;
// `of_writer` is the answer to Occasion::kReading.
HistoryChoice ChoiceOfHistory(const RestoreRequest& request, const BackupOffice& office,
                              const BackupAnswer& of_writer);
std::string ReplyOfLines(const std::vector<std::string>& lines);

}  // namespace cartwheel::server
