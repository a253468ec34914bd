#include "server/features/backup/backup_tasks.h"

#include <utility>

#include "server/features/backup/restore_task.h"
#include "server/features/job/jobs.h"

namespace cartwheel::server {

BackupTasks::BackupTasks(const BackupParts& parts, const BackupOffice& office) : parts_(parts) {
  RemoveFilesOfRestores(parts.config);
  parts.jobs.OnOrphan([this, &office](const Job& job) {
    if (restore_progress() == nullptr) running_.push_back({NewTaskForOrphan(parts_, office, job)});
  });
}

std::string BackupTasks::WhyNone() const {
  constexpr size_t kMostTasks = 8;
  return running_.size() < kMostTasks ? "" : "too many commands on backups run on this node";
}

void BackupTasks::Begin(std::unique_ptr<BackupTask> task, Session& caller) {
  running_.push_back({std::move(task), Caller(parts_.clients, caller)});
}

int64_t BackupTasks::Work(Now now) {
  running_.remove_if([&](Running& running) {
    auto reply = running.task->Work(now);
    if (reply) running.caller.AnswerWith(parts_.clients, *reply, now);
    return reply.has_value() && !running.task->goes_on();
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
