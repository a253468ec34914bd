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
#include "server/features/backup/upload.h"
#include "server/text/progress.h"

namespace cartwheel::server {

class BackupWriter {
 public:
  struct Parts {
    const Config& config;
    PostOffice& post;
    OwnSeries& series;
    std::function<BackupHead()> head;  // returns the functions and users of now
  };

  // The parts must outlive this object.
  explicit BackupWriter(Parts parts) : parts_(std::move(parts)) {}

  // A node that is no longer the writer still finishes its files.
  void SetInOffice(bool is_in_office);
  void On(MailAddress from, const AskBackup& ask);
  void SetBeforeFlush(int64_t time_ms) { archive_.SetBeforeFlush(time_ms); }
  // Call when there is mail. Returns when to call it again at the latest.
  int64_t Work(Now now);

  BackupStatus Status() const;
  const Progress* progress() const { return progress_ ? &*progress_ : nullptr; }

 private:
  struct Job {
    Job(PostOffice& post, const MomentTerms& terms, Now now) : moment(post, terms, now) {}

    Moment moment;
    bool is_taken = false;
    Occasion occasion = Occasion::kSchedule;
    BackupHead head;
    std::optional<Upload> changes;
    std::optional<Upload> full;
  };
  struct Asker {
    MailAddress address;
    Occasion occasion;
    // It is served by the moment that is being taken, or the full backup that is being written.
    bool is_served = false;

    bool wants_full() const { return occasion >= Occasion::kFull; }
  };

  void AnswerReaders();
  void BeginJob(Now now);
  bool IsFullDue(Now now) const;
  void Take(Job& job, Now now);
  void ReadChanges(Now now);
  void ReadFull(Job& job, Now now);
  void Answer(const std::function<bool(const Asker&)>& is_meant, const std::string& error);

  Parts parts_;
  Mailbox mailbox_{parts_.post};
  Archive archive_{parts_.config, parts_.series};
  std::list<Job> jobs_;  // only the last one may not be taken yet
  std::vector<Asker> askers_;
  std::vector<std::pair<MailAddress, int64_t>> readers_;  // each awaits the moment of that time
  bool is_in_office_ = false;
  int64_t next_us_ = 0;
  int64_t taken_ms_ = 0;
  std::string error_;

  struct Chain {
    int64_t base_ms = 0;       // of the next moment
    int64_t unchanged_ms = 0;  // up to when nothing has changed since `latest`
    int64_t marked_ms = 0;     // the last moment before a flush or a restore
    BackupHead head{};         // of the last file
    int64_t full_ms = 0;       // of the last full backup that was begun, unless it has failed
    uint64_t full_bytes = 0;
    uint64_t bytes_since_full = 0;
    int failed_fulls = 0;  // in a row
    std::string full_error{};
    int64_t rests_until_us = 0;  // after that error
  };
  std::optional<Chain> chain_;        // while the archive is open
  std::optional<Progress> progress_;  // while a full backup is read
};

}  // namespace cartwheel::server
