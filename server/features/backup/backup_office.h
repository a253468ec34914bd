// Runs the writer of the backups if this node is the one for that, and otherwise hears its status.
#pragma once

#include <cstdint>
#include <memory>

#include "server/features/backup/backup_parts.h"
#include "server/features/moment/mailbox.h"
#include "server/text/progress.h"

namespace cartwheel::server {

class BackupWriter;
class OwnSeries;

class BackupOffice {
 public:
  // `parts` must outlive this object.
  BackupOffice(const BackupParts& parts, uint64_t seed, Now now);
  ~BackupOffice();

  void PeerUp(cluster::NodeId peer);
  // Call when there is mail. Returns when to call it again at the latest.
  int64_t Work(Now now);

  void NoteMoment(int64_t taken_ms);
  // Tells all nodes that a flush follows the moments that this node knows.
  void NoteFlush(Now now);
  int64_t before_flush_ms() const { return before_flush_ms_; }

  const BackupStatus& status() const { return status_; }
  // Without any backup, it returns the time since this node's start.
  int64_t AgeSeconds(Now now) const;
  // Returns nullptr unless this node writes a full backup.
  const Progress* progress() const;

 private:
  void ReadLetters();
  void TellStatus(Now now);
  void TellPeers();
  void TakeStatus(BackupStatus status);

  const BackupParts& parts_;
  Mailbox mailbox_;
  std::unique_ptr<OwnSeries> series_;
  std::unique_ptr<BackupWriter> writer_;  // from the first time that this node is the writer
  bool is_writer_ = false;
  BackupStatus status_;
  int64_t before_flush_ms_ = 0;
  int64_t started_ms_;
  int64_t tell_at_us_ = 0;
};

}  // namespace cartwheel::server
