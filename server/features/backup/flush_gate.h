// Holds FLUSHALL and FLUSHDB back until the backups have a moment just before them.
#pragma once

#include <map>

#include "server/features/backup/backup_office.h"
#include "server/features/backup/backup_question.h"
#include "server/features/backup/backup_tasks.h"
#include "server/invoke/turn_part.h"

namespace cartwheel::server {

class FlushGate final : public TurnPart {
 public:
  // All arguments must outlive this object.
  FlushGate(const BackupParts& parts, BackupOffice& office, const BackupTasks& tasks)
      : parts_(parts), office_(office), tasks_(tasks) {}

  // Returns true, and holds the client, if its command flushes keys and the moment is not taken
  // yet.
  bool HoldIfNeeded(Session& session, const Command& command, Now now) override;
  // Call when a flush begins, also in a script, which nothing can hold.
  void NoteFlush(const Session& session, Now now);
  // Call when there is mail, and ten times a second.
  void Work(Now now);

 private:
  // The flush of a restore is no mistake, and has its moment already.
  bool IsOfRestore(const Session& session) const {
    return session.is_own && tasks_.restore_progress() != nullptr;
  }

  const BackupParts& parts_;
  BackupOffice& office_;
  const BackupTasks& tasks_;
  std::map<SessionId, BackupQuestion> questions_;
};

}  // namespace cartwheel::server
