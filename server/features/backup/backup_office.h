// Runs the writer of the backups if this node is the one for that, and otherwise hears its status.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "server/features/backup/backup_parts.h"
#include "server/features/backup/moment_clock.h"
#include "server/features/moment/mailbox.h"
#include "server/text/progress.h"

namespace cartwheel::server {

class BackupWriter;
class LocationProbe;
class OwnHistories;

class BackupOffice {
 public:
  // `parts` must outlive this object.
  BackupOffice(const BackupParts& parts, uint64_t seed, Now now);
  ~BackupOffice();

  void PeerUp(cluster::NodeId peer);
  // Call when there is mail. Returns when to call it again at the latest.
  int64_t Work(Now now);

  void NoteMoment(int64_t taken);
  // Tells all nodes that a flush follows the moments that this node knows.
  void NoteFlush();
  int64_t before_flush() const { return before_flush_; }

  const BackupStatus& status() const { return status_; }
  const StoredHistory& stored() const { return stored_; }
  std::vector<uint64_t> OwnHistoryIds() const;
  // Returns the writer's error, or else why this node could not take its place, or "".
  std::string Error() const;
  // Without any backup, it returns the time since this node's start.
  int64_t AgeSeconds(Now now) const;
  // Returns nullptr unless this node writes a full backup.
  const Progress* progress() const;

 private:
  void ReadLetters(Now now);
  void TellStatus(Now now);
  void TellPeers();
  void TakeStatus(BackupStatus status, StoredHistory stored, Now now);

  const BackupParts& parts_;
  Mailbox mailbox_;
  std::unique_ptr<OwnHistories> own_;
  MomentClock clock_;
  std::unique_ptr<BackupWriter> writer_;  // from the first time that this node is the writer
  std::unique_ptr<LocationProbe> probe_;  // from the first time that another one is
  bool is_writer_ = false;
  BackupStatus status_;
  StoredHistory stored_;
  int64_t before_flush_ = 0;
  int64_t started_us_;
  int64_t tell_at_us_ = 0;
};

}  // namespace cartwheel::server
