// Runs jobs on a FileStore in a helper thread, one after the other. A job that fails is repeated
// each second.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "server/features/backup/file_store.h"
#include "storage/worker.h"

namespace cartwheel::server {

class StoreQueue {
 public:
  struct Job {
    std::function<OrError<>(FileStore&)> run;  // in the helper thread
    size_t bytes = 0;                          // that it keeps in memory
    std::function<void()> then{};              // within Work, after `run` has succeeded
  };

  // Unless it `has_thread`, a job runs within Work.
  StoreQueue(std::string_view location, bool has_thread)
      : store_(NewFileStore(location)),
        helper_(has_thread ? storage::NewThreadWorker("backup")
                           : std::make_unique<storage::ManualWorker>(/*at_once=*/true)) {}
  ~StoreQueue() { store_->Stop(); }
  StoreQueue(const StoreQueue&) = delete;
  StoreQueue& operator=(const StoreQueue&) = delete;

  void Add(Job job);
  // Call every few milliseconds while it is not empty.
  void Work(int64_t now_us);

  // The job that is under way, and all later ones, fail soon.
  void Stop() { store_->Stop(); }

  bool empty() const { return jobs_.empty(); }
  size_t bytes() const { return bytes_; }
  // Returns why the first job has failed, or "".
  const std::string& error() const { return error_; }

 private:
  std::unique_ptr<FileStore> store_;
  std::deque<Job> jobs_;
  size_t bytes_ = 0;
  bool is_running_ = false;
  OrError<> result_;  // the helper's, while it runs
  std::string error_;
  int64_t start_at_us_ = 0;
  std::unique_ptr<storage::Worker> helper_;
};

}  // namespace cartwheel::server
