// Holds FLUSHALL and FLUSHDB back until the backups have a moment just before them, and
// refuses them if there is none.
#pragma once

#include <map>
#include <string>

#include "server/features/backup/backup_office.h"
#include "server/features/backup/backup_question.h"
#include "server/invoke/turn_part.h"

namespace cartwheel::server {

class FlushGate final : public TurnPart {
 public:
  // All arguments must outlive this object.
  FlushGate(const BackupParts& parts, BackupOffice& office) : parts_(parts), office_(office) {}

  // Returns true, and holds the client, if its command flushes keys and the moment is not taken
  // yet.
  bool HoldIfNeeded(Session& session, const Command& command, Now now) override;
  // Returns the error for the flush that the session is about to run, or "".
  std::string WhyNot(const Session& session) const;
  // Call when there is mail, and ten times a second.
  void Work(Now now);

 private:
  const BackupParts& parts_;
  BackupOffice& office_;
  SessionId refused_ = 0;  // the session that was let through last, if it has got no moment
  std::string refusal_;
  std::map<SessionId, BackupQuestion> questions_;
};

}  // namespace cartwheel::server
