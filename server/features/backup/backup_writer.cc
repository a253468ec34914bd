#include "server/features/backup/backup_writer.h"

#include <algorithm>
#include <utility>

namespace cartwheel::server {
namespace {

// The backups are then at most ten seconds behind, also if one moment is lost with its writer.
constexpr int64_t kMomentPeriodUs = 3'000'000;

}  // namespace

void BackupWriter::SetInOffice(bool is_in_office) {
  if (!std::exchange(is_in_office_, is_in_office) && is_in_office)
    archive_.Open(/*takes_over=*/false);
}

void BackupWriter::On(MailAddress from, const AskBackup& ask) {
  if (ask.occasion >= Occasion::kReading)
    return void(readers_.emplace_back(from, chain_ ? chain_->marked_ms : 0));
  if (ask.occasion == Occasion::kTakeOver && !archive_.is_open())
    archive_.Open(/*takes_over=*/true);
  askers_.push_back({from, ask.occasion});
}

void BackupWriter::Answer(const std::function<bool(const Asker&)>& is_meant,
                          const std::string& error) {
  for (const Asker& asker : askers_) {
    if (is_meant(asker)) mailbox_.Send(asker.address, BackupAnswer{error, taken_ms_});
  }
  std::erase_if(askers_, is_meant);
}

void BackupWriter::AnswerReaders() {
  std::erase_if(readers_, [this](const auto& reader) {
    const bool is_stored = !chain_ || archive_.latest().time_ms >= reader.second;
    const std::string error = is_stored ? "" : Status().error;
    if (!is_stored && error.empty()) return false;
    mailbox_.Send(reader.first, BackupAnswer{error, archive_.latest().time_ms});
    return true;
  });
}

int64_t BackupWriter::Work(Now now) {
  mailbox_.Take();
  if (!archive_.is_open() && chain_) {
    chain_.reset();
    jobs_.clear();
    progress_.reset();
    Answer(&Asker::is_served, "the writer of the backups has changed");
  }
  archive_.Work(is_in_office_, parts_.post.member().ClusterTime(now));
  if (archive_.is_open()) {
    if (!chain_)
      chain_ = Chain{.base_ms = archive_.latest().time_ms, .full_ms = archive_.latest().full_ms};
    if (is_in_office_ && (jobs_.empty() || jobs_.back().is_taken)) BeginJob(now);
    if (!jobs_.empty() && !jobs_.back().is_taken) Take(jobs_.back(), now);
    ReadChanges(now);
    for (Job& job : jobs_) ReadFull(job, now);
    jobs_.remove_if([](const Job& job) { return job.is_taken && !job.changes && !job.full; });
  }
  if (!askers_.empty()) {
    if (const std::string error = archive_.Error(); !error.empty())
      Answer([this](const Asker& asker) { return asker.wants_full() || !chain_; }, error);
    if (!is_in_office_)
      Answer(std::not_fn(&Asker::is_served), "the writer of the backups has changed");
    if (chain_ && (jobs_.empty() || jobs_.back().is_taken) &&
        archive_.latest().full_ms >= chain_->full_ms)
      Answer(&Asker::is_served, "");
  }
  AnswerReaders();
  const bool is_storing = !archive_.changes().empty() || !archive_.fulls().empty();
  return now.monotonic_us + (!jobs_.empty()                           ? 1'000
                             : is_storing && archive_.Error().empty() ? 2'000
                                                                      : 100'000);
}

// While the queue is half full, changes gather in the journals, and the other half is left for
// flushes.
void BackupWriter::BeginJob(Now now) {
  constexpr size_t kMostJobs = 8;
  const bool may_be_full =
      !progress_ && archive_.fulls().empty() && std::ranges::none_of(askers_, &Asker::is_served);
  const auto can_be_served = [=](const Asker& asker) { return may_be_full || !asker.wants_full(); };
  if (jobs_.size() >= kMostJobs) return Answer(can_be_served, "too many moments wait to be stored");
  const bool is_due =
      now.monotonic_us >= next_us_ && archive_.changes().bytes() < Upload::kMostQueued / 2 &&
      std::ranges::none_of(jobs_, [](const Job& job) { return job.changes.has_value(); });
  if (!is_due && std::ranges::none_of(askers_, can_be_served)) return;
  next_us_ = now.monotonic_us + kMomentPeriodUs;
  const bool is_full =
      may_be_full && (IsFullDue(now) || std::ranges::any_of(askers_, &Asker::wants_full));
  Job& job = jobs_.emplace_back(
      parts_.post,
      MomentTerms{std::max(chain_->base_ms, chain_->unchanged_ms), chain_->base_ms, is_full, true},
      now);
  for (Asker& asker : askers_) {
    asker.is_served |= can_be_served(asker);
    if (!asker.wants_full() && job.occasion != Occasion::kFlush) job.occasion = asker.occasion;
  }
}

// Many changes would make a restore slow.
bool BackupWriter::IsFullDue(Now now) const {
  constexpr uint64_t kFewBytes = 1UL << 30;
  const int64_t age_ms = parts_.post.member().ClusterTime(now).unix_ms() - chain_->full_ms;
  return archive_.Error().empty() && now.monotonic_us >= chain_->rests_until_us &&
         (archive_.lacks_full() || age_ms >= parts_.config.backup_full_interval * 1000 ||
          chain_->bytes_since_full > kFewBytes + 4 * chain_->full_bytes);
}

// If no node knows the changes, as after the restart of all, the moment begins a new chain.
void BackupWriter::Take(Job& job, Now now) {
  const auto outcome = job.moment.Take(now);
  if (!outcome) return;
  const MomentTerms& terms = job.moment.terms();
  job.is_taken = true;
  if (!outcome->empty()) {
    error_ = *outcome;
    return Answer([&](const Asker& asker) { return terms.is_whole || !asker.wants_full(); },
                  error_);
  }
  taken_ms_ = terms.time_ms;
  Answer([](const Asker& asker) { return asker.is_served && !asker.wants_full(); }, "");
  if (job.occasion != Occasion::kSchedule) chain_->marked_ms = terms.time_ms;
  job.head = parts_.head();
  const bool has_base =
      terms.base_ms != 0 &&
      (progress_ || std::ranges::any_of(job.moment.sources(), [](const auto& each) {
         return each.second.changes.any();
       }));
  if (has_base) {
    const BackupName name{terms.time_ms, terms.base_ms, job.occasion};
    job.changes.emplace(job.moment, name, archive_.QueueOf(name), now);
  }
  if (terms.is_whole || !has_base) {
    const BackupName name{terms.time_ms, 0, job.occasion};
    archive_.BeginFull(name, has_base);
    job.full.emplace(job.moment, name, archive_.QueueOf(name), now);
    progress_.emplace("writing a full backup", now.monotonic_us);
    chain_->full_ms = terms.time_ms;
    chain_->bytes_since_full = 0;
  }
  chain_->base_ms = terms.time_ms;
}

// One moment after the other, so that no file is stored before its base. An idle cluster still
// writes a file each minute, which shows that it can.
void BackupWriter::ReadChanges(Now now) {
  constexpr int64_t kIdlePeriodMs = 60'000;
  const auto job =
      std::ranges::find_if(jobs_, [](const Job& each) { return each.changes.has_value(); });
  const auto outcome = job == jobs_.end() ? std::nullopt : job->changes->Read(now);
  if (!outcome) return;
  const BackupName name = job->changes->name();
  error_ = *outcome;
  if (!outcome->empty()) {
    if (chain_->full_ms >= name.time_ms) {
      chain_->full_ms = 0;
      progress_.reset();
    }
    chain_->base_ms = name.base_ms;
    next_us_ = std::min(next_us_, now.monotonic_us + kMomentPeriodUs / 6);
    jobs_.erase(job, jobs_.end());
    return Answer(&Asker::is_served, error_);
  }
  const bool is_needless = job->changes->bytes() == 0 && job->head == chain_->head &&
                           name.occasion == Occasion::kSchedule && !job->moment.terms().is_whole &&
                           &*job == &jobs_.back() && name.base_ms == archive_.latest().time_ms &&
                           name.time_ms - name.base_ms < kIdlePeriodMs;
  if (is_needless) {
    chain_->base_ms = name.base_ms;
    chain_->unchanged_ms = name.time_ms;
  } else {
    chain_->head = job->head;
    chain_->bytes_since_full += job->changes->bytes();
    job->changes->Finish(job->head);
    archive_.NoteQueued(name);
  }
  job->changes.reset();
}

void BackupWriter::ReadFull(Job& job, Now now) {
  if (!job.full) return;
  const auto outcome = job.full->Read(now);
  progress_->Update(job.full->partitions_done(), cluster::kPartitions, now.monotonic_us);
  if (!outcome) return;
  chain_->full_error = *outcome;
  if (outcome->empty()) {
    chain_->failed_fulls = 0;
    chain_->full_bytes = job.full->bytes();
    job.full->Finish(job.head);
    archive_.NoteQueued(job.full->name());
  } else {
    chain_->full_ms = 0;
    chain_->rests_until_us =
        now.monotonic_us + (int64_t{1'000'000} << std::min(chain_->failed_fulls++, 8));
    Answer(&Asker::wants_full, *outcome);
  }
  job.full.reset();
  progress_.reset();
}

BackupStatus BackupWriter::Status() const {
  BackupStatus status{
      .taken_ms = taken_ms_,
      .covered_ms = std::max(archive_.latest().time_ms, chain_ ? chain_->unchanged_ms : 0),
      .full_ms = archive_.latest().full_ms,
      .oldest_base_ms = archive_.oldest_base_ms(),
      .waiting_bytes = archive_.changes().bytes() + archive_.fulls().bytes(),
      .error = archive_.Error()};
  if (status.error.empty() && chain_) status.error = chain_->full_error;
  if (status.error.empty()) status.error = error_.empty() ? archive_.pruning_error() : error_;
  return status;
}

}  // namespace cartwheel::server
