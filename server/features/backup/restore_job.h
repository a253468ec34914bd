// The record of a restore's job (features/job/job.h), as its runner keeps it. Each change of it
// succeeds only if this node still has the job.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "server/features/job/jobs.h"

namespace cartwheel::server {

class RestoreJob {
 public:
  // `jobs` must outlive this object.
  explicit RestoreJob(Jobs& jobs) : jobs_(jobs) {}
  ~RestoreJob() { jobs_.SetRunning(job_.id, false); }
  RestoreJob(const RestoreJob&) = delete;
  RestoreJob& operator=(const RestoreJob&) = delete;

  Task<OrError<>> Begin(std::string plan);
  Task<OrError<>> TakeOver(Job orphan);
  // Fails if the job was cancelled or taken over. It looks once a second, and does nothing while
  // there is no job.
  Task<OrError<>> Check();
  // Commits `with`, and the job reaches `stage` in the same step.
  Task<OrError<>> Advance(Job::Stage stage, Switch with);
  // Returns false if another node may go on with the restore, or may have done so.
  Task<bool> End();

  uint64_t load() const { return job_.load; }
  Job::Stage stage() const { return job_.stage; }

 private:
  OrError<> Judge(const std::string& found);

  Jobs& jobs_;
  Job job_{.kind = Job::Kind::kRestore};
  bool has_record_ = false;  // or may have
  bool is_lost_ = false;
  int64_t look_at_us_ = 0;
};

}  // namespace cartwheel::server
