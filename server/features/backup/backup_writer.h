// Writes the backups of the cluster, at one of its nodes: the changes of a moment every few
// seconds, and now and then all its records. Each moment is the base of the next one.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "server/features/backup/archive.h"
#include "server/features/backup/full_backup.h"

namespace cartwheel::server {

class BackupWriter {
 public:
  // All references must outlive this object.
  BackupWriter(const BackupParts& parts, OwnHistories& own, MomentClock& clock);

  // A node that is no longer the writer still finishes its files of changes.
  void SetInOffice(bool is_in_office, Now now);
  void On(MailAddress from, const AskBackup& ask);
  void SetBeforeFlush(int64_t moment) { archive_.SetBeforeFlush(moment); }
  // Call when there is mail. Returns when to call it again at the latest.
  int64_t Work(Now now);

  BackupStatus Status() const;
  StoredHistory Stored() const;
  const Progress* progress() const { return full_ ? &full_->progress() : nullptr; }

 private:
  // The work on one moment: its changes are read, and then the full backup reads on from it.
  struct Round {
    Round(PostOffice& post, const MomentTerms& terms, Now now) : moment(post, terms, now) {}

    Moment moment;
    bool begins_full = false;
    bool is_taken = false;
    Occasion occasion = Occasion::kSchedule;
    SideStateLines states;
    std::optional<PacedReader> changes;
    std::optional<PartWriter> file;  // of the changes, once the history has a full backup
    int64_t patient_until_us = 0;
  };
  struct Asker {
    MailAddress address;
    Occasion occasion;
    // It is served by the moment that is being taken, or the full backup that is being written.
    bool is_served = false;

    bool wants_full() const { return occasion >= Occasion::kFull; }
  };

  void AnswerAskers();
  void AnswerReaders();
  void Answer(const std::function<bool(const Asker&)>& is_meant, const std::string& error);
  void BeginRound(Now now);
  bool IsFullDue(Now now) const;
  void Take(Round& round, Now now);
  void ReadChanges(Round& round, Now now);
  void EndChanges(Round& round);
  void GiveUpChanges(const std::string& why, Now now);
  void BeginReadingFull(Round& round, Now now);
  void ReadFull(Round& round, Now now);
  void GiveUpFull(const std::string& why, Now now);
  void DropFull();
  BackupName NameOf(const Round& round) const;

  const BackupParts& parts_;
  MomentClock& clock_;
  Mailbox mailbox_;
  Archive archive_;
  std::list<Round> rounds_;  // only the first is read, and only the last may not be taken yet
  std::optional<FullBackup> full_;
  std::vector<Asker> askers_;
  std::vector<std::pair<MailAddress, int64_t>> readers_;  // each awaits that moment
  bool is_in_office_ = false;
  int64_t settled_us_ = 0;  // until then it takes no moment unless it is asked
  int64_t next_us_ = 0;
  int64_t taken_ = 0;
  std::string error_;

  struct Chain {
    int64_t base = 0;          // of the next moment
    bool has_full = false;     // the history has one that is stored or queued
    int64_t unchanged = 0;     // up to which moment nothing has changed since the tip
    int64_t unchanged_ms = 0;  // its time
    int64_t marked = 0;        // the last moment before a flush or a restore
    SideStateLines states{};   // of the last file
    int64_t full = 0;          // the last full backup that was queued
    int64_t full_ms = 0;
    uint64_t full_bytes = 0;
    uint64_t bytes_since_full = 0;
    int failed_fulls = 0;  // in a row
    std::string full_error{};
    int64_t rests_until_us = 0;  // after that error
  };
  std::optional<Chain> chain_;  // while the archive is open
};

}  // namespace cartwheel::server
