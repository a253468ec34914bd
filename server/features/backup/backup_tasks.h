// The DYN.BACKUP commands that run at this node, with the clients that wait for them.
#pragma once

#include <list>
#include <memory>
#include <string>

#include "server/core/own_client.h"
#include "server/features/backup/backup_task.h"

namespace cartwheel::server {

class BackupTasks {
 public:
  // Both references must outlive this object.
  BackupTasks(const BackupParts& parts, const BackupOffice& office);

  // Returns why no task can begin, or "".
  std::string WhyNone() const;
  // The task's result is the caller's reply.
  void Begin(std::unique_ptr<BackupTask> task, Session& caller);
  // Returns when to call it again at the latest.
  int64_t Work(Now now);
  bool empty() const { return running_.empty(); }
  // Returns nullptr unless a restore runs.
  const Progress* restore_progress() const;

 private:
  struct Running {
    std::unique_ptr<BackupTask> task;
    Caller caller{};
  };

  const BackupParts& parts_;
  std::list<Running> running_;
};

}  // namespace cartwheel::server
