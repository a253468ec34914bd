// Makes this node's import the cluster's job, so that no restore and no other import runs beside
// it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "server/features/job/jobs.h"

namespace cartwheel::server {

class ImportJob {
 public:
  // `jobs` must outlive this object.
  explicit ImportJob(Jobs& jobs) : jobs_(jobs) {}

  // Call while the import runs. Returns nullopt while it has to wait; then why it may not run, or
  // "".
  const std::optional<std::string>& Hold();
  void End();

 private:
  Task<bool> Run(Job job);

  Jobs& jobs_;
  uint64_t id_ = 0;  // 0 between imports
  std::optional<std::string> verdict_;
  std::optional<Task<bool>> task_;  // it may be that of an earlier import
};

}  // namespace cartwheel::server
