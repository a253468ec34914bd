// Tells when a node's disk or its maxstorage is full, if its room shrinks as in the last hour.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>

namespace cartwheel::server {

class RoomForecast {
 public:
  // Call it at even intervals. The time is monotonic.
  void Add(uint64_t room_bytes, int64_t now_us);
  // Returns at least 1, or nullopt if the room does not shrink, or is known for too short a time.
  std::optional<uint64_t> SecondsUntilFull() const { return seconds_; }

 private:
  struct Room {
    uint64_t bytes;
    int64_t at_us;
  };

  std::deque<Room> rooms_;
  std::optional<uint64_t> seconds_;
};

}  // namespace cartwheel::server
