// Lets the I/O threads read the server's state between two turns of the main thread.
//
// The two sides alternate (Brandenburg and Anderson, "Reader-Writer Synchronization for
// Shared-Memory Multiprocessor Real-Time Systems", 2009): the readers that have waited come in when
// a turn ends, and no more come in once the next turn waits. So neither side can starve the other.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <mutex>

namespace cartwheel::server {

class UvTurnLock {
 public:
  // For the main thread.
  void BeginTurn();
  void EndTurn();

  // Returns false if a turn has not ended within a millisecond, as when it waits for the disk.
  bool TryToBeginReading();
  void EndReading();

 private:
  std::mutex mutex_;
  std::condition_variable turn_ended_;
  std::condition_variable reading_ended_;
  bool has_turn_ = false;  // or waits for it
  uint64_t turns_ = 0;
  size_t reading_ = 0;
  size_t waiting_ = 0;
};

}  // namespace cartwheel::server
