// This node's part in the backups (docs/backups.md).
#pragma once

#include <algorithm>
#include <cstdint>

#include "server/features/backup/backup_office.h"
#include "server/features/backup/backup_tasks.h"
#include "server/features/backup/flush_gate.h"

namespace cartwheel::server {

struct Backups {
  Backups(const BackupParts& all, uint64_t seed, Now now)
      : parts(all), office(parts, seed, now), due_us(all.config.backup.empty() ? INT64_MAX : 0) {}

  void Wake() { due_us = 0; }
  void Work(Now now) {
    const int64_t of_office_us = office.Work(now);
    flushes.Work(now);
    due_us = std::min(of_office_us, tasks.Work(now));
  }

  const BackupParts parts;
  BackupOffice office;
  BackupTasks tasks{parts};
  FlushGate flushes{parts, office, tasks};
  int64_t due_us;
};

}  // namespace cartwheel::server
