#include "server/features/backup/backup_tasks.h"

#include <utility>

namespace cartwheel::server {

BackupTasks::BackupTasks(const BackupParts& parts) : parts_(parts) {
  if (!parts.config.backup.empty()) RemoveFilesOfRestores(parts.config);
}

std::string BackupTasks::WhyNone() const {
  constexpr size_t kMostTasks = 8;
  if (parts_.config.backup.empty())
    return "this node has no backups; the option 'backup' names a directory or a bucket";
  return running_.size() < kMostTasks ? "" : "too many commands on backups run on this node";
}

void BackupTasks::Begin(std::unique_ptr<BackupTask> task, Session& caller) {
  running_.push_back({std::move(task), Caller(parts_.clients, caller)});
}

int64_t BackupTasks::Work(Now now) {
  running_.remove_if([&](Running& running) {
    auto reply = running.task->Work(now);
    if (reply) running.caller.AnswerWith(parts_.clients, *reply, now);
    return reply.has_value();
  });
  return running_.empty() ? INT64_MAX : now.monotonic_us + 5'000;
}

const Progress* BackupTasks::restore_progress() const {
  for (const Running& running : running_) {
    if (const Progress* const progress = running.task->progress()) return progress;
  }
  return nullptr;
}

}  // namespace cartwheel::server
