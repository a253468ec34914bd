#include "server/shell/uv_turn_lock.h"

#include <chrono>
#include <utility>

namespace cartwheel::server {

void UvTurnLock::BeginTurn() {
  std::unique_lock lock(mutex_);
  has_turn_ = true;
  reading_ended_.wait(lock, [this] { return reading_ == 0; });
}

void UvTurnLock::EndTurn() {
  std::unique_lock lock(mutex_);
  has_turn_ = false;
  ++turns_;
  reading_ = std::exchange(waiting_, 0);
  if (reading_ == 0) return;
  lock.unlock();
  turn_ended_.notify_all();
}

bool UvTurnLock::TryToBeginReading() {
  std::unique_lock lock(mutex_);
  if (!has_turn_) {
    ++reading_;
    return true;
  }
  ++waiting_;
  const auto has_ended = [this, turns = turns_] { return turns_ != turns; };
  if (turn_ended_.wait_for(lock, std::chrono::milliseconds(1), has_ended)) return true;
  --waiting_;
  return false;
}

void UvTurnLock::EndReading() {
  std::unique_lock lock(mutex_);
  if (--reading_ != 0 || !has_turn_) return;
  lock.unlock();
  reading_ended_.notify_one();
}

}  // namespace cartwheel::server
