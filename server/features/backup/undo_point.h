// Makes sure that a restore can be undone: the backups get a moment before it, unless its databases
// are empty.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "server/features/backup/backup_question.h"
#include "server/features/backup/restore_request.h"
#include "server/features/transfer/source_client.h"

namespace cartwheel::server {

class UndoPoint {
 public:
  // All references must outlive this object. `client` is one of this server.
  UndoPoint(PostOffice& post, SourceClient& client, const RestoreRequest& request, int databases,
            int64_t now_us);

  // Returns nullopt until it is over; then why the present keys are in no backup, or "".
  std::optional<std::string> Work(int64_t now_us);

 private:
  BackupQuestion taken_;
  BackupQuestion stored_;
  SourceClient& client_;
  int first_database_;
  int end_database_;
};

}  // namespace cartwheel::server
