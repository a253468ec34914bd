#include "server/features/backup/archive.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "server/features/backup/pruning.h"
#include "server/text/iso_time.h"
#include "server/text/log.h"

namespace cartwheel::server {

void Archive::Open(bool takes_over) {
  takes_over_ = takes_over;
  is_forked_ = false;
  open_error_.clear();
  open_at_us_ = 0;
  if (state_ != State::kReads) state_ = State::kRests;
}

void Archive::Work(bool prunes, Now now) {
  now_ = now;
  if (state_ == State::kRests && now.monotonic_us >= open_at_us_) {
    state_ = State::kReads;
    open_at_us_ = now.monotonic_us + 1'000'000;
    const auto read = [this](FileStore& store) {
      read_ = Histories::Read(store);
      return OrError<>();
    };
    changes_.Add({read, 0, [this] { TakeHistories(); }});
  }
  if (prunes && is_open() && history_.tip.newest != 0 && pruning_.empty() &&
      now.monotonic_us >= prune_at_us_)
    Prune(now);
  for (StoreQueue* const queue : {&fulls_, &changes_, &pruning_}) queue->Work(now.monotonic_us);
}

std::vector<const History*> Archive::OwnCurrentEnds() const {
  std::vector<const History*> ends = read_->OwnEnds(own_.All());
  std::erase_if(ends, [this](const History* end) { return !read_->IsCurrent(end->id); });
  return ends;
}

void Archive::TakeHistories() {
  const bool may_take_over = std::exchange(takes_over_, false);
  state_ = State::kRests;
  if (!read_) return void(open_error_ = read_.error());
  std::vector<const History*> ends = OwnCurrentEnds();
  const bool is_strange = ends.empty() && !read_->all().empty();
  // At the first look, a peer may not have told of its histories yet.
  if (std::exchange(has_seen_strangers_, is_strange) && is_strange && !may_take_over)
    open_error_ =
        "the location has the backups of another cluster. Restore them if you need them; then "
        "DYN.BACKUP NOW TAKEOVER goes on there";
  if (is_strange && !may_take_over) return;
  state_ = State::kOpen;
  open_error_.clear();
  if (is_strange) ends = read_->CurrentEnds();
  next_ = {.is_takeover = is_strange};
  for (const History* const end : ends) next_.parents.insert(end->id);
  for (const auto& [id, history] : read_->all()) {
    if (is_strange || next_.parents.contains(id)) clock_.Hear(history.last(), now_);
  }
  if (clock_.NumberAt(now_) == 0) clock_.Hear(now_.unix_ms(), now_);
  const bool goes_on =
      !is_strange && ends.size() == 1 && !ends[0]->is_flat && ends[0]->tip.newest != 0;
  history_ = goes_on ? *ends[0] : History();
  stored_ = history_.tip;
  earlier_tip_ = is_strange || ends.empty() ? HistoryTip() : ends[0]->tip;
  lacks_full_ = false;
}

// Its file is stored before any tip.
void Archive::BeginHistory(int64_t first) {
  if (history_.id != 0) next_ = {.parents = {history_.id}};
  earlier_tip_ = last_tip();
  history_ = next_;
  history_.id = own_.AddNew();
  history_.first = first;
  stored_ = {};
  changes_.Add({[history = history_](FileStore& store) { return history.Write(store); }});
}

void Archive::NoteQueued(const BackupName& name) {
  const auto stored = [this, name] {
    if (name.folder != history_.folder()) return;
    if (name.number > stored_.newest)
      std::tie(stored_.newest, stored_.newest_ms) = std::tie(name.number, name.time_ms);
    if (name.is_full()) {
      LogNotice("the full backup of " + FormatIsoTime(name.time_ms) + " is stored");
      std::tie(stored_.full, stored_.full_ms) = std::tie(name.number, name.time_ms);
      lacks_full_ = false;
    }
    if (stored_.full != 0) Publish();
  };
  (name.is_full() ? fulls_ : changes_).Add({[](FileStore&) { return OrError<>(); }, 0, stored});
}

// Another cluster may have taken over, and the location may have been emptied. A listing that is
// under way still finds the tip before this one.
void Archive::Publish() {
  stored_.before_flush = std::max(stored_.before_flush, before_flush_);
  const auto write = [this, history = history_, tip = stored_](FileStore& store) -> OrError<> {
    auto read = Histories::Read(store, read_.value_or(Histories()));
    if (!read) return std::unexpected(read.error());
    read_ = std::move(read);
    if (!read_->IsCurrent(history.id)) return {};
    const std::string file = history.FileOf(tip);
    if (auto written = store.Put(file, ""); !written) return written;
    const std::vector<std::string>& earlier = read_->Find(history.id)->tip_files;
    for (size_t i = 0; i + 1 < earlier.size() && earlier[i] < file; ++i)
      std::ignore = store.Delete(earlier[i]);  // pruning tells of a missing right
    return {};
  };
  changes_.Add({write, 0, [this, id = history_.id, tip = stored_] {
                  if (id != history_.id) return;
                  if (!read_->IsCurrent(id)) return Open(takes_over_);
                  history_.tip = tip;
                  is_forked_ = std::ranges::any_of(OwnCurrentEnds(), [id](const History* end) {
                    return end->id != id && end->tip.newest != 0;
                  });
                }});
}

// After two failures it rests for longer, since each attempt may read a whole backup.
void Archive::Prune(Now now) {
  const int64_t keep_ms = parts_.config.backup_keep * 1000;
  const int64_t period_us = std::min<int64_t>(keep_ms, 60'000) * 1000;
  prune_at_us_ = now.monotonic_us + period_us;
  const OldestKept oldest{clock_.NumberAt(now) - keep_ms, now.unix_ms() - keep_ms};
  const auto prune = [this, id = history_.id, oldest](FileStore& store) {
    pruned_ = PruneBackups(store, id, oldest);
    return OrError<>();
  };
  const auto pruned = [this, period_us, full = stored_.full] {
    if (!pruned_ && !pruning_error_.empty()) prune_at_us_ += 15 * period_us;
    pruning_error_ = pruned_ ? "" : pruned_.error();
    lacks_full_ |= pruned_ && *pruned_ < full && full == stored_.full;
  };
  pruning_.Add({prune, 0, pruned});
}

std::string Archive::Error() const {
  if (!open_error_.empty()) return open_error_;
  return changes_.error().empty() ? fulls_.error() : changes_.error();
}

}  // namespace cartwheel::server
