// The writer's side of a location: its queues, the file `latest`, and the pruning. Full backups
// have a queue of their own, so that the changes do not wait behind them.
//
// Invariant: `latest` names only a moment whose files are all stored, back to a full backup.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>

#include "server/config/config.h"
#include "server/features/backup/backup_files.h"
#include "server/features/backup/own_series.h"
#include "server/features/backup/store_queue.h"
#include "server/text/now.h"

namespace cartwheel::server {

class Archive {
 public:
  // Both references must outlive this object.
  Archive(const Config& config, OwnSeries& series) : config_(config), series_(series) {}

  // Reads `latest`, as another node may have written meanwhile. It does so each second while that
  // is of another cluster, unless it `takes_over`.
  void Open(bool takes_over);
  bool is_open() const { return state_ == State::kOpen; }
  void Work(bool prunes, Now now);

  StoreQueue& QueueOf(const BackupName& name) { return name.base_ms == 0 ? fulls_ : changes_; }
  // Call before the first part of a full backup. Unless it `has_base`, its moment has no file of
  // changes, and the later ones are of no use without it.
  void BeginFull(const BackupName& name, bool has_base);
  // Call after the last part has been queued.
  void NoteQueued(const BackupName& name);
  // `latest` gets this time together with the next file.
  void SetBeforeFlush(int64_t time_ms) { before_flush_ms_ = time_ms; }

  const LatestBackup& latest() const { return latest_; }
  bool lacks_full() const { return lacks_full_; }
  // Neither this writer nor its successor goes on from an earlier moment.
  int64_t oldest_base_ms() const {
    return full_ms_ < chain_from_ms_ ? uploaded_ms_ : std::min(uploaded_ms_, latest_.time_ms);
  }
  const StoreQueue& changes() const { return changes_; }
  const StoreQueue& fulls() const { return fulls_; }
  // Returns why no file can be stored now, or "".
  std::string Error() const;
  const std::string& pruning_error() const { return pruning_error_; }

 private:
  enum class State : uint8_t { kClosed, kRests, kReads, kOpen };

  void TakeLatest();
  void Publish();
  void Prune(Now now);

  const Config& config_;
  OwnSeries& series_;
  State state_ = State::kClosed;
  bool takes_over_ = false;
  uint64_t unknown_series_ = 0;
  LatestBackup latest_;        // as it is stored
  int64_t full_ms_ = 0;        // the newest stored full backup
  int64_t uploaded_ms_ = 0;    // the newest stored changes
  int64_t chain_from_ms_ = 0;  // these need a full backup of this time or later
  int64_t before_flush_ms_ = 0;
  bool lacks_full_ = false;
  int64_t open_at_us_ = 0;
  int64_t prune_at_us_ = 0;
  std::string open_error_;
  std::string pruning_error_;
  OrError<LatestBackup> read_;  // a helper's while its job runs, as is the next
  OrError<int64_t> pruned_;
  StoreQueue changes_{config_.backup};
  StoreQueue fulls_{config_.backup};
  StoreQueue pruning_{config_.backup};
};

}  // namespace cartwheel::server
