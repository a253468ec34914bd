#include "server/features/backup/store_queue.h"

#include <utility>

namespace cartwheel::server {

void StoreQueue::Add(Job job) {
  bytes_ += job.bytes;
  jobs_.push_back(std::move(job));
}

void StoreQueue::Work(int64_t now_us) {
  if (is_running_ && helper_->idle()) {
    is_running_ = false;
    error_ = result_ ? "" : result_.error();
    if (result_) {
      const auto then = std::move(jobs_.front().then);
      bytes_ -= jobs_.front().bytes;
      jobs_.pop_front();
      if (then) then();
    } else {
      start_at_us_ = now_us + 1'000'000;
    }
  }
  if (is_running_ || empty() || now_us < start_at_us_) return;
  is_running_ = true;
  helper_->Start([this, &job = jobs_.front()] { result_ = job.run(*store_); });
}

}  // namespace cartwheel::server
