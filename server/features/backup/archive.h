// The writer's side of a location: its queues, the history that it writes, and the pruning. Full
// backups have a queue of their own, so that the changes do not wait behind them.
//
// Invariant: a tip names only a moment whose files are all stored, back to a full backup.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "server/features/backup/backup_files.h"
#include "server/features/backup/backup_parts.h"
#include "server/features/backup/histories.h"
#include "server/features/backup/moment_clock.h"
#include "server/features/backup/own_histories.h"
#include "server/features/backup/store_queue.h"

namespace cartwheel::server {

class Archive {
 public:
  // All references must outlive this object.
  Archive(const BackupParts& parts, OwnHistories& own, MomentClock& clock)
      : parts_(parts), own_(own), clock_(clock) {}

  // Reads the histories, as another node may have written meanwhile. It does so each second while
  // they are another cluster's, unless it `takes_over`.
  void Open(bool takes_over);
  bool is_open() const { return state_ == State::kOpen; }
  void Work(bool prunes, Now now);

  // Returns the history that it can go on with, or one without an id. Its tip is as it is stored.
  const History& history() const { return history_; }
  // Returns the tip of the last history that has one.
  const HistoryTip& last_tip() const {
    return history_.tip.newest != 0 ? history_.tip : earlier_tip_;
  }
  // `first` is the number of the moment at which its first full backup begins.
  void BeginHistory(int64_t first);
  StoreQueue& changes() { return changes_; }
  StoreQueue& fulls() { return fulls_; }
  // Call after the last part has been queued.
  void NoteQueued(const BackupName& name);
  // The tip gets this moment together with the next file.
  void SetBeforeFlush(int64_t moment) { before_flush_ = moment; }

  // Whether another node has begun a history beside this one, as can happen when the writer
  // changes. After the next Open, a new history continues both.
  bool is_forked() const { return is_forked_; }
  bool lacks_full() const { return lacks_full_; }
  bool is_storing() const { return !changes_.empty() || !fulls_.empty(); }
  uint64_t waiting_bytes() const { return changes_.bytes() + fulls_.bytes(); }
  // Returns why no file can be stored now, or "".
  std::string Error() const;
  const std::string& pruning_error() const { return pruning_error_; }

 private:
  enum class State : uint8_t { kClosed, kRests, kReads, kOpen };

  std::vector<const History*> OwnCurrentEnds() const;
  void TakeHistories();
  void Publish();
  void Prune(Now now);

  const BackupParts& parts_;
  OwnHistories& own_;
  MomentClock& clock_;
  Now now_{};
  State state_ = State::kClosed;
  bool takes_over_ = false;
  bool has_seen_strangers_ = false;
  History history_;
  History next_;  // the parents of the next history, and whether it is a takeover
  HistoryTip earlier_tip_;
  HistoryTip stored_;  // the newest files, which the tip is going to name
  int64_t before_flush_ = 0;
  bool lacks_full_ = false;
  bool is_forked_ = false;
  int64_t open_at_us_ = 0;
  int64_t prune_at_us_ = 0;
  std::string open_error_;
  std::string pruning_error_;
  OrError<Histories> read_;  // a helper's while its job runs, as is the next
  OrError<int64_t> pruned_;
  StoreQueue changes_{parts_.config.backup, parts_.has_helper_threads};
  StoreQueue fulls_{parts_.config.backup, parts_.has_helper_threads};
  StoreQueue pruning_{parts_.config.backup, parts_.has_helper_threads};
};

}  // namespace cartwheel::server
