// What a restore asks of the cluster: as a client of this server, and by letters to other nodes.
#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "server/features/backup/backup_parts.h"
#include "server/features/backup/restore_request.h"
#include "server/features/backup/side_state_lines.h"
#include "server/features/job/turns.h"
#include "server/features/moment/moment_messages.h"
#include "server/features/transfer/source_client.h"

namespace cartwheel::server {

struct PresentKeys {
  uint64_t all = 0;
  uint64_t deleted = 0;  // by the restore
};

class RestoreClient {
 public:
  // Both references must outlive this object.
  RestoreClient(const BackupParts& parts, const RestoreRequest& request);

  Task<BackupAnswer> AskWriter(Occasion occasion, int64_t patience_us);
  Task<OrError<PresentKeys>> CountKeys();
  // Returns what a node lacks, or "" if the keys fit into all nodes that answer.
  Task<std::string> AskForRoom(AskRoom ask);
  // Makes sure that the restore can be undone: the backups get a moment before it, unless it
  // deletes no key. Returns why the present keys are in no backup, or "".
  Task<std::string> MarkUndoPoint();
  // Carries out all of them, and returns the first error.
  Task<OrError<>> Run(std::span<const Restoration> restorations);
  // Puts the rules in force. It does not wait until keys have moved.
  Task<OrError<>> AddTagRules(std::span<const Restoration> rules);

 private:
  Task<SourceClient::Answers> AwaitAnswers();
  Task<OrError<uint64_t>> CountMatches();

  const BackupParts& parts_;
  const RestoreRequest& request_;
  Turns& turns_;
  SourceClient client_;
};

}  // namespace cartwheel::server
