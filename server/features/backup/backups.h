// This node's part in the backups (docs/backups.md).
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

#include "server/features/backup/backup_office.h"
#include "server/features/backup/backup_tasks.h"
#include "server/features/backup/flush_gate.h"
#include "server/features/moment/moments.h"
#include "server/invoke/turn_part.h"

namespace cartwheel::server {

struct Backups final : TurnPart {
  Backups(const BackupParts& all, uint64_t seed, Now now)
      : parts(all), office(parts, seed, now), due_us(all.config.backup.empty() ? INT64_MAX : 0) {}

  void Wake() { due_us = 0; }
  void PeerUp(cluster::NodeId peer, Now /*now*/) override { office.PeerUp(peer); }
  int64_t NextDeadline() const override { return due_us; }
  void EndTurn(bool has_own_replies, Now /*now*/) override {
    const uint64_t letters = parts.moments.post().delivered();
    if (std::exchange(letters_seen, letters) != letters || has_own_replies) Wake();
    if (due_us == INT64_MAX && !tasks.empty()) Wake();  // a restore without its runner has come
  }
  void Tick(Now now) override {
    if (now.monotonic_us < due_us) return;
    const int64_t of_office_us = office.Work(now);
    flushes.Work(now);
    due_us = std::min(of_office_us, tasks.Work(now));
  }

  const BackupParts parts;
  BackupOffice office;
  BackupTasks tasks{parts, office};
  FlushGate flushes{parts, office};
  int64_t due_us;
  uint64_t letters_seen = 0;
};

}  // namespace cartwheel::server
