// This node's part in the backups (docs/backups.md). It runs the writer if it is the node for that,
// and otherwise hears the writer's status. It also keeps the clients that wait for a backup or a
// restore.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "server/client/clients.h"
#include "server/moment/mailbox.h"
#include "server/text/progress.h"
#include "storage/engine.h"

namespace cartwheel::server {

class AccessControl;
class BackupQuestion;
class BackupTask;
class BackupWriter;
class BlockRunner;
class Moments;
class OwnSeries;
struct Transfers;

class Backups {
 public:
  struct Parts {
    const Config& config;
    Member& member;
    storage::Engine& engine;
    Moments& moments;
    Clients& clients;
    const BlockRunner& blocks;
    AccessControl& access;
    Transfers& transfers;
  };

  // The parts must outlive this object.
  Backups(const Parts& parts, uint64_t seed, Now now);
  ~Backups();

  // Returns true, and holds the client, if its command flushes keys and the moment before that is
  // not taken yet.
  bool HoldIfFlush(Session& session, const Command& command, Now now);

  // Returns why no task can begin, or "".
  std::string WhyNoTask() const;
  // The task's result is the caller's reply.
  void Begin(std::unique_ptr<BackupTask> task, Session& caller);
  const Parts& parts() const { return parts_; }

  void PeerUp(cluster::NodeId peer);
  void Wake() { due_us_ = 0; }
  int64_t due_us() const { return due_us_; }
  void Work(Now now);

  const BackupStatus& status() const { return status_; }
  // Without any backup, it returns the time since this node's start.
  int64_t AgeSeconds(Now now) const;
  // These return nullptr unless such work is under way at this node.
  const Progress* backup_progress() const;
  const Progress* restore_progress() const;

 private:
  struct Running;

  void Write(Now now);
  void ReadLetters();
  void TakeStatus(BackupStatus status);
  void ReleaseFlushes(Now now);

  Parts parts_;
  Mailbox mailbox_;
  std::unique_ptr<OwnSeries> series_;
  std::unique_ptr<BackupWriter> writer_;  // from the first time that this node is the writer
  bool is_writer_ = false;
  BackupStatus status_;
  std::map<SessionId, std::unique_ptr<BackupQuestion>> flushes_;
  std::list<Running> tasks_;
  int64_t started_ms_;
  int64_t tell_at_us_ = 0;
  int64_t due_us_;
};

}  // namespace cartwheel::server
