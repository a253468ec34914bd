// Lets tasks (blocks/spanning/task.h) wait for a later turn, on a node with or without peers.
#pragma once

#include <algorithm>
#include <coroutine>
#include <cstdint>
#include <map>

#include "server/blocks/spanning/task.h"
#include "server/text/now.h"

namespace cartwheel::server {

class Turns {
 public:
  explicit Turns(Now now) : now_(now) {}

  // The task may be destroyed only if no call of Resume follows.
  SuspendInto Sleep(int64_t microseconds) {
    const int64_t until_us = now_.monotonic_us + std::max<int64_t>(microseconds, 1);
    return SuspendInto(sleeping_.emplace(until_us, nullptr)->second);
  }
  // For a task that looks for something again and again.
  SuspendInto Poll() { return Sleep(1'000); }

  void Resume(Now now) {
    now_ = now;
    while (NextDeadline() <= now.monotonic_us)
      sleeping_.extract(sleeping_.begin()).mapped().resume();
  }
  int64_t NextDeadline() const { return sleeping_.empty() ? INT64_MAX : sleeping_.begin()->first; }
  // Returns the time of the last Resume.
  Now now() const { return now_; }
  int64_t now_us() const { return now_.monotonic_us; }

 private:
  Now now_;
  std::multimap<int64_t, std::coroutine_handle<>> sleeping_;
};

}  // namespace cartwheel::server
