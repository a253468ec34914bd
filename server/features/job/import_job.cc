#include "server/features/job/import_job.h"

#include <utility>

namespace cartwheel::server {

const std::optional<std::string>& ImportJob::Hold() {
  if (id_ != 0 || (task_ && !task_->is_done())) return verdict_;
  id_ = jobs_.NewId();
  jobs_.SetRunning(id_, true);
  task_.emplace(Run({.kind = Job::Kind::kImport, .id = id_, .runner = jobs_.member().self()}));
  return verdict_;
}

void ImportJob::End() {
  jobs_.SetRunning(std::exchange(id_, 0), false);
  verdict_.reset();
}

// The record goes while this node is out of reach, and without peers it goes with FLUSHALL.
Task<bool> ImportJob::Run(Job job) {
  constexpr int64_t kLookUs = 1'000'000;
  Turns& turns = jobs_.turns();
  const std::string record = job.Encode();
  const OrError<std::string> refusal = co_await jobs_.Begin(job);
  const bool begun = refusal == "";
  if (id_ == job.id) verdict_ = refusal ? *refusal : refusal.error();
  for (int64_t look_at_us = turns.now_us() + kLookUs; begun && id_ == job.id;) {
    co_await turns.Sleep(10'000);
    if (turns.now_us() < look_at_us) continue;
    const OrError<std::string> found = co_await jobs_.Replace("", record);
    const auto other = found && *found != record ? Job::Decode(*found) : std::nullopt;
    if (other && !other->is_cancelled && id_ == job.id) verdict_ = jobs_.Describe(*other);
    look_at_us = turns.now_us() + kLookUs;
  }
  if (begun) co_await jobs_.Replace(record, "");
  co_return true;
}

}  // namespace cartwheel::server
