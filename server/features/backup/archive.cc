#include "server/features/backup/archive.h"

#include <algorithm>
#include <utility>

#include "server/features/backup/pruning.h"
#include "server/text/iso_time.h"
#include "server/text/log.h"

namespace cartwheel::server {

void Archive::Open(bool takes_over) {
  takes_over_ = takes_over;
  open_error_.clear();
  open_at_us_ = 0;
  if (state_ != State::kReads) state_ = State::kRests;
}

void Archive::Work(bool prunes, Now now) {
  if (state_ == State::kRests && now.monotonic_us >= open_at_us_) {
    state_ = State::kReads;
    open_at_us_ = now.monotonic_us + 1'000'000;
    const auto read = [this](FileStore& store) {
      read_ = ReadLatest(store);
      return OrError<>();
    };
    changes_.Add({read, 0, [this] { TakeLatest(); }});
  }
  if (prunes && is_open() && pruning_.empty() && now.monotonic_us >= prune_at_us_) Prune(now);
  for (StoreQueue* const queue : {&fulls_, &changes_, &pruning_}) queue->Work(now.monotonic_us);
}

void Archive::TakeLatest() {
  const bool takes_over = std::exchange(takes_over_, false);
  const bool is_own = read_ && series_.Has(read_->series);
  if (!is_own && !takes_over && (!read_ || read_->series != 0)) {
    state_ = State::kRests;
    // At the first look, a peer may not have told of its series yet.
    if (read_ && std::exchange(unknown_series_, read_->series) != read_->series) return;
    open_error_ = read_ ? "the location has the backups of another cluster. Restore them if you "
                          "need them; then DYN.BACKUP NOW TAKEOVER goes on there"
                        : read_.error();
    return;
  }
  state_ = State::kOpen;
  open_error_.clear();
  latest_ = read_.value_or(LatestBackup{});
  full_ms_ = latest_.full_ms;
  uploaded_ms_ = latest_.time_ms;
  chain_from_ms_ = 0;
  lacks_full_ = full_ms_ == 0;
  if (is_own) return;
  latest_.series = series_.AddNew();
  changes_.Add({[latest = latest_](FileStore& store) { return WriteLatest(store, latest); }});
}

// The changes behind it are stored after the mark, so they never seem to have lost their base.
void Archive::BeginFull(const BackupName& name, bool has_base) {
  if (!has_base) chain_from_ms_ = name.time_ms;
  const auto mark = [name](FileStore& store) { return WriteBackupFile(store, name.OfBegun(), ""); };
  fulls_.Add({mark});
  if (!has_base) changes_.Add({mark});
}

void Archive::NoteQueued(const BackupName& name) {
  const auto stored = [this, name] {
    if (name.base_ms == 0) {
      LogNotice("the full backup of " + FormatIsoTime(name.time_ms) + " is stored");
      full_ms_ = name.time_ms;
      lacks_full_ = false;
      changes_.Add({[name](FileStore& store) { return store.Delete(name.OfBegun()); }});
    } else {
      uploaded_ms_ = name.time_ms;
    }
    Publish();
  };
  QueueOf(name).Add({[](FileStore&) { return OrError<>(); }, 0, stored});
}

// A former writer may be finishing its files, and another cluster may have taken over.
void Archive::Publish() {
  if (full_ms_ < chain_from_ms_) return;
  const LatestBackup own{latest_.series, std::max(uploaded_ms_, full_ms_), full_ms_,
                         before_flush_ms_};
  const auto write = [this, own](FileStore& store) {
    read_ = ReadLatest(store).value_or(own);
    if (read_->series != 0 && read_->series != own.series) return OrError<>();
    read_ = {own.series, std::max(own.time_ms, read_->time_ms),
             std::max(own.full_ms, read_->full_ms),
             std::max(own.before_flush_ms, read_->before_flush_ms)};
    return WriteLatest(store, *read_);
  };
  changes_.Add({write, 0, [this] {
                  read_->series == latest_.series ? void(latest_ = *read_) : Open(takes_over_);
                }});
}

// After two failures it rests for longer, since each attempt may read a whole backup.
void Archive::Prune(Now now) {
  const int64_t period_us = std::min<int64_t>(config_.backup_keep, 60) * 1'000'000;
  prune_at_us_ = now.monotonic_us + period_us;
  const auto prune = [this,
                      from_ms = now.unix_ms() - config_.backup_keep * 1000](FileStore& store) {
    pruned_ = PruneBackups(store, from_ms);
    return OrError<>();
  };
  const auto pruned = [this, period_us, full_ms = full_ms_] {
    if (!pruned_ && !pruning_error_.empty()) prune_at_us_ += 15 * period_us;
    pruning_error_ = pruned_ ? "" : pruned_.error();
    lacks_full_ |= pruned_ && *pruned_ < full_ms && full_ms == full_ms_;
  };
  pruning_.Add({prune, 0, pruned});
}

std::string Archive::Error() const {
  if (!open_error_.empty()) return open_error_;
  return changes_.error().empty() ? fulls_.error() : changes_.error();
}

}  // namespace cartwheel::server
