#include "server/features/backup/backup_writer.h"

#include <algorithm>
#include <utility>

#include "server/features/backup/side_state_lines.h"
#include "server/features/moment/moments.h"

namespace cartwheel::server {
namespace {

// The backups are then at most ten seconds behind, also if one moment is lost with its writer.
constexpr int64_t kMomentPeriodUs = 3'000'000;
constexpr int64_t kPatienceWithLocationUs = 60'000'000;
constexpr const char* kWriterHasChanged = "the writer of the backups has changed";

}  // namespace

BackupWriter::BackupWriter(const BackupParts& parts, OwnHistories& own, MomentClock& clock)
    : parts_(parts), clock_(clock), mailbox_(parts.moments.post()), archive_(parts, own, clock) {}

// While a cluster starts, several nodes may briefly take themselves for the writer. Each would
// begin a history.
void BackupWriter::SetInOffice(bool is_in_office, Now now) {
  if (std::exchange(is_in_office_, is_in_office) || !is_in_office) return;
  if (parts_.member.has_peers()) settled_us_ = now.monotonic_us + kMomentPeriodUs / 2;
  archive_.Open(/*takes_over=*/false);
}

int64_t BackupWriter::Work(Now now) {
  mailbox_.Take();
  const bool is_idle = rounds_.empty() && !full_ && askers_.empty() && !archive_.is_storing();
  if (is_in_office_ && is_idle && archive_.is_forked()) archive_.Open(/*takes_over=*/false);
  if (chain_ && (!archive_.is_open() || (!is_in_office_ && rounds_.empty()))) {
    if (full_ || !archive_.is_open()) Answer(&Asker::is_served, kWriterHasChanged);
    DropFull();
    rounds_.clear();
    if (!archive_.is_open()) chain_.reset();
  }
  archive_.Work(is_in_office_, parts_.member.ClusterTime(now));
  if (archive_.is_open()) {
    const HistoryTip& tip = archive_.history().tip;
    if (!chain_)
      chain_ = Chain{
          .base = tip.newest, .has_full = tip.full != 0, .full = tip.full, .full_ms = tip.full_ms};
    if (is_in_office_ && (rounds_.empty() || rounds_.back().is_taken)) BeginRound(now);
    if (!rounds_.empty() && !rounds_.back().is_taken) Take(rounds_.back(), now);
    if (!rounds_.empty() && rounds_.front().is_taken)
      rounds_.front().changes ? ReadChanges(rounds_.front(), now) : ReadFull(rounds_.front(), now);
  }
  if (!askers_.empty()) AnswerAskers();
  AnswerReaders();
  return now.monotonic_us + (!rounds_.empty()                                    ? 1'000
                             : archive_.is_storing() && archive_.Error().empty() ? 2'000
                                                                                 : 100'000);
}

// ---- questions

// A node of release 0.4 would restore the last moment of the flat history, whatever came after it.
void BackupWriter::On(MailAddress from, const AskBackup& ask) {
  if (ask.occasion >= Occasion::kReading)
    return void(readers_.emplace_back(from, chain_ ? chain_->marked : 0));
  if (ask.occasion == Occasion::kRestore && !parts_.replica.are_members_exact())
    return mailbox_.Send(from, BackupAnswer{"release 0.4 does not see the newest backups; upgrade "
                                            "all members first"});
  if (ask.occasion == Occasion::kTakeOver && !archive_.is_open())
    archive_.Open(/*takes_over=*/true);
  askers_.push_back({from, ask.occasion});
}

void BackupWriter::Answer(const std::function<bool(const Asker&)>& is_meant,
                          const std::string& error) {
  for (const Asker& asker : askers_) {
    if (is_meant(asker)) mailbox_.Send(asker.address, BackupAnswer{error, taken_});
  }
  std::erase_if(askers_, is_meant);
}

void BackupWriter::AnswerAskers() {
  if (const std::string error = archive_.Error(); !error.empty())
    Answer([this](const Asker& asker) { return asker.wants_full() || !chain_; }, error);
  if (!is_in_office_) Answer(std::not_fn(&Asker::is_served), kWriterHasChanged);
  if (chain_ && !full_ && (rounds_.empty() || rounds_.back().is_taken) &&
      archive_.history().tip.full >= chain_->full)
    Answer(&Asker::is_served, "");
}

void BackupWriter::AnswerReaders() {
  std::erase_if(readers_, [this](const auto& reader) {
    const History& history = archive_.history();
    const bool is_stored = !chain_ || archive_.last_tip().newest >= reader.second;
    const std::string error = is_stored ? "" : Status().error;
    if (!is_stored && error.empty()) return false;
    mailbox_.Send(reader.first, chain_ ? BackupAnswer{error, history.tip.newest, history.id}
                                       : BackupAnswer{error});
    return true;
  });
}

// ---- moments

// While the queue is half full, changes gather in the journals, and the other half is left for
// flushes. A moment before the end of a history's first full backup cannot be restored.
void BackupWriter::BeginRound(Now now) {
  constexpr size_t kMostRounds = 8;
  if (now.monotonic_us < settled_us_ && askers_.empty()) return;
  const bool may_begin_full =
      !full_ && archive_.fulls().empty() && std::ranges::none_of(askers_, &Asker::is_served);
  const auto can_be_served = [&](const Asker& asker) {
    return asker.wants_full() ? may_begin_full : chain_->has_full;
  };
  if (rounds_.size() >= kMostRounds)
    return Answer(can_be_served, "too many moments wait to be stored");
  const bool is_due =
      now.monotonic_us >= next_us_ && archive_.changes().bytes() < PartWriter::kMostQueued / 2 &&
      std::ranges::none_of(rounds_, [](const Round& round) { return round.changes.has_value(); });
  const bool rests = !chain_->has_full && !full_ && now.monotonic_us < chain_->rests_until_us;
  if ((!is_due || rests) && std::ranges::none_of(askers_, can_be_served)) return;
  next_us_ = now.monotonic_us + kMomentPeriodUs;
  const bool is_whole =
      full_
          ? full_->has_room()
          : may_begin_full && (IsFullDue(now) || std::ranges::any_of(askers_, &Asker::wants_full));
  const int64_t base = chain_->has_full || full_ ? chain_->base : 0;
  Round& round = rounds_.emplace_back(
      parts_.moments.post(),
      MomentTerms{std::max(clock_.NumberAt(now), taken_), base, is_whole, true}, now);
  round.begins_full = is_whole && !full_;
  for (Asker& asker : askers_) {
    if (!can_be_served(asker)) continue;
    asker.is_served = true;
    if (!asker.wants_full() && round.occasion != Occasion::kFlush) round.occasion = asker.occasion;
  }
}

// Many changes would make a restore slow.
bool BackupWriter::IsFullDue(Now now) const {
  constexpr uint64_t kFewBytes = 1UL << 30;
  const int64_t age_ms = clock_.NumberAt(now) - chain_->full;
  return archive_.Error().empty() && now.monotonic_us >= chain_->rests_until_us &&
         (archive_.lacks_full() || age_ms >= parts_.config.backup_full_interval * 1000 ||
          chain_->bytes_since_full > kFewBytes + 4 * chain_->full_bytes);
}

// If no node knows the changes, as after the restart of all, the moment begins a history.
void BackupWriter::Take(Round& round, Now now) {
  const auto outcome = round.moment.Take(now);
  if (!outcome) return;
  const MomentTerms terms = round.moment.terms();
  const auto wants_moment = [](const Asker& asker) {
    return asker.is_served && !asker.wants_full();
  };
  error_ = *outcome;
  if (!outcome->empty()) {
    rounds_.pop_back();
    return Answer([&](const Asker& asker) { return !full_ || !asker.wants_full(); }, error_);
  }
  round.is_taken = true;
  round.states = SideStatesOfNow(parts_);
  clock_.Hear(taken_ = terms.number, now);
  chain_->base = terms.number;
  if (terms.base != 0 && std::ranges::any_of(round.moment.sources(), [](const auto& each) {
        return each.second.changes.any();
      })) {
    Answer(wants_moment, "");
    if (round.occasion != Occasion::kSchedule) chain_->marked = terms.number;
    round.changes.emplace(round.moment, Reading::kChanges, now.monotonic_us);
    round.patient_until_us = now.monotonic_us + kPatienceWithLocationUs;
    if (chain_->has_full) round.file.emplace(NameOf(round), archive_.changes());
    if (round.begins_full)
      full_.emplace(archive_.history().folder(), terms.number, archive_.fulls(), now);
    return;
  }
  for (Asker& asker : askers_) asker.is_served &= asker.wants_full();
  round.occasion = Occasion::kSchedule;
  DropFull();
  rounds_.erase(rounds_.begin(), std::prev(rounds_.end()));
  if (archive_.history().id == 0 || chain_->has_full) archive_.BeginHistory(terms.number);
  chain_ = Chain{
      .base = terms.number, .failed_fulls = chain_->failed_fulls, .full_error = chain_->full_error};
  full_.emplace(archive_.history().folder(), terms.number, archive_.fulls(), now);
  BeginReadingFull(round, now);
}

BackupName BackupWriter::NameOf(const Round& round) const {
  const MomentTerms& terms = round.moment.terms();
  return {archive_.history().folder(),
          terms.number,
          round.moment.time_ms(),
          terms.base,
          terms.number,
          round.occasion};
}

// ---- changes

// One moment after the other, so that no file is stored before its base.
void BackupWriter::ReadChanges(Round& round, Now now) {
  const bool has_room = archive_.changes().bytes() < PartWriter::kMostQueued;
  if (has_room) round.patient_until_us = now.monotonic_us + kPatienceWithLocationUs;
  const OrError<std::string> pieces = round.changes->Read(has_room, now);
  if (!pieces) return GiveUpChanges(pieces.error(), now);
  if (now.monotonic_us > round.patient_until_us)
    return GiveUpChanges("no file was stored for a minute", now);
  if (round.file) round.file->Add(*pieces);
  if (const auto added = full_ ? full_->AddChanges(*pieces) : OrError<>(); !added)
    GiveUpFull(added.error(), now);
  if (!round.changes->reader().is_done()) return;
  if (round.file) EndChanges(round);
  const MomentTerms& terms = round.moment.terms();
  const bool is_for_full = full_ && terms.is_whole && terms.number >= full_->file().name().first;
  is_for_full ? BeginReadingFull(round, now) : rounds_.pop_front();
}

// An idle cluster still writes a file each minute, which shows that it can. After a step of the
// clock it writes one at once, so that the present keys have a time.
void BackupWriter::EndChanges(Round& round) {
  constexpr int64_t kIdlePeriodMs = 60'000;
  const BackupName& name = round.file->name();
  const HistoryTip& tip = archive_.history().tip;
  const bool is_needless = round.file->bytes() == 0 && round.states == chain_->states &&
                           name.occasion == Occasion::kSchedule && !round.moment.terms().is_whole &&
                           &round == &rounds_.back() && name.base == tip.newest &&
                           name.time_ms >= tip.newest_ms &&
                           name.time_ms < tip.newest_ms + kIdlePeriodMs;
  if (is_needless) {
    chain_->base = name.base;
    std::tie(chain_->unchanged, chain_->unchanged_ms) = std::tie(name.number, name.time_ms);
    return;
  }
  chain_->states = round.states;
  chain_->bytes_since_full += round.file->bytes();
  round.file->Finish(name, round.states);
  archive_.NoteQueued(name);
}

// The next moment brings the same changes again. A full backup has some of them already.
void BackupWriter::GiveUpChanges(const std::string& why, Now now) {
  error_ = why;
  chain_->base = rounds_.front().moment.terms().base;
  next_us_ = std::min(next_us_, now.monotonic_us + kMomentPeriodUs / 6);
  if (full_) GiveUpFull(why, now);
  rounds_.clear();
  Answer(&Asker::is_served, why);
}

// ---- full backups

// It gets a part of each period, however long the changes take.
void BackupWriter::BeginReadingFull(Round& round, Now now) {
  full_->GoOnAt(round.moment, round.changes ? &round.changes->reader() : nullptr);
  round.changes.reset();
  next_us_ = std::max(next_us_, now.monotonic_us + kMomentPeriodUs / 3);
  round.patient_until_us = next_us_ + kMomentPeriodUs / 6;
}

void BackupWriter::ReadFull(Round& round, Now now) {
  const bool has_next = rounds_.size() > 1 && std::next(rounds_.begin())->is_taken;
  if (has_next || now.monotonic_us > round.patient_until_us) {
    full_->Pause();
    return rounds_.pop_front();
  }
  const OrError<bool> is_done = full_->Read(now);
  if (is_done == false) return;
  if (is_done) {
    BackupName name = NameOf(round);
    name.base = 0;
    name.first = full_->file().name().first;
    full_->file().Finish(name, round.states);
    archive_.NoteQueued(name);
    chain_->has_full = true;
    std::tie(chain_->full, chain_->full_ms) = std::tie(name.number, name.time_ms);
    chain_->full_bytes = full_->file().bytes();
    chain_->bytes_since_full = chain_->failed_fulls = 0;
    chain_->full_error.clear();
    full_.reset();
  } else {
    GiveUpFull(is_done.error(), now);
  }
  rounds_.pop_front();
}

void BackupWriter::DropFull() {
  if (full_) full_->file().Abandon();
  full_.reset();
}

void BackupWriter::GiveUpFull(const std::string& why, Now now) {
  DropFull();
  chain_->full_error = why;
  chain_->rests_until_us =
      now.monotonic_us + (int64_t{1'000'000} << std::min(chain_->failed_fulls++, 8));
  Answer(&Asker::wants_full, why);
}

// ---- what it tells

// A successor goes on from the tip. Without one it begins a history.
BackupStatus BackupWriter::Status() const {
  const HistoryTip& tip = archive_.last_tip();
  const bool is_unchanged = chain_ && chain_->unchanged > tip.newest;
  BackupStatus status{.taken = taken_,
                      .covered_ms = is_unchanged ? chain_->unchanged_ms : tip.newest_ms,
                      .full_ms = tip.full_ms,
                      .oldest_base = archive_.history().tip.newest,
                      .waiting_bytes = archive_.waiting_bytes(),
                      .error = archive_.Error()};
  if (status.oldest_base == 0 && chain_)
    status.oldest_base = rounds_.empty() ? chain_->base : rounds_.front().moment.terms().base;
  if (status.error.empty() && chain_) status.error = chain_->full_error;
  if (status.error.empty()) status.error = error_.empty() ? archive_.pruning_error() : error_;
  return status;
}

StoredHistory BackupWriter::Stored() const {
  const int64_t covered = std::max(archive_.last_tip().newest, chain_ ? chain_->unchanged : 0);
  if (!archive_.is_open()) return {.covered = covered};
  return {archive_.history().id, archive_.history().tip.newest, covered};
}

}  // namespace cartwheel::server
