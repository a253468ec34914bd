#include "server/features/backup/restore_job.h"

#include <utility>

namespace cartwheel::server {

Task<OrError<>> RestoreJob::Begin(std::string plan) {
  job_.id = jobs_.NewId();
  job_.runner = jobs_.member().self();
  job_.load = jobs_.NewId();
  job_.plan = std::move(plan);
  jobs_.SetRunning(job_.id, true);
  const OrError<std::string> refusal = co_await jobs_.Begin(job_);
  has_record_ = !refusal || refusal->empty();
  if (refusal && refusal->empty()) co_return OrError<>();
  co_return std::unexpected(refusal ? *refusal : refusal.error());
}

// The former runner may still write parcels of its own load.
Task<OrError<>> RestoreJob::TakeOver(Job orphan) {
  job_ = orphan;
  job_.runner = jobs_.member().self();
  if (job_.stage != Job::Stage::kHasSwitched) job_.load = jobs_.NewId();
  jobs_.SetRunning(job_.id, true);
  const OrError<std::string> found = co_await jobs_.Replace(orphan.Encode(), job_.Encode());
  has_record_ = found == job_.Encode();
  co_return has_record_ ? OrError<>() : std::unexpected("it could not be taken over");
}

Task<OrError<>> RestoreJob::Check() {
  constexpr int64_t kLookUs = 1'000'000;
  if (!has_record_ || jobs_.turns().now_us() < look_at_us_) co_return OrError<>();
  const OrError<std::string> found = co_await jobs_.Read();
  look_at_us_ = jobs_.turns().now_us() + kLookUs;
  co_return found.and_then([this](const std::string& record) { return Judge(record); });
}

OrError<> RestoreJob::Judge(const std::string& found) {
  if (found == job_.Encode()) return {};
  const std::optional<Job> now = Job::Decode(found);
  const bool is_same = now && now->id == job_.id;
  if (is_same && now->is_cancelled) {
    job_ = *now;
    return std::unexpected("the restore was cancelled");
  }
  is_lost_ = jobs_.member().has_peers();
  if (!is_lost_) return std::unexpected("a flush has ended the restore");
  return std::unexpected(is_same ? "this node was out of reach, and " + jobs_.Describe(*now)
                                 : "this node was out of reach, and has lost the restore");
}

// A switch that seems to have failed may have been committed, or may still be. Once the job is
// cancelled, it cannot.
Task<OrError<>> RestoreJob::Advance(Job::Stage stage, Switch with) {
  Job next = job_;
  next.stage = stage;
  const OrError<std::string> tried = co_await jobs_.Replace(job_.Encode(), next.Encode(), &with);
  OrError<std::string> found = tried;
  Job cancelled = job_;
  cancelled.is_cancelled = true;
  if (!tried) found = co_await jobs_.Replace(job_.Encode(), cancelled.Encode());
  is_lost_ = !found;
  if (found == next.Encode()) job_ = next;
  const OrError<> judged =
      found.and_then([this](const std::string& record) { return Judge(record); });
  co_return judged || tried ? judged : std::unexpected(tried.error());
}

// A job that has switched stays as it is, whoever ends it. Any other one is cancelled first: a
// record that is merely gone may be that of a restore which another node has finished.
Task<bool> RestoreJob::End() {
  if (!has_record_ || is_lost_) co_return !is_lost_;
  if (job_.stage != Job::Stage::kHasSwitched && !job_.is_cancelled) {
    const std::string before = job_.Encode();
    job_.is_cancelled = true;
    const OrError<std::string> found = co_await jobs_.Replace(before, job_.Encode());
    if (found != job_.Encode()) co_return found && !jobs_.member().has_peers();
  }
  co_await jobs_.Replace(job_.Encode(), "");
  co_return true;
}

}  // namespace cartwheel::server
