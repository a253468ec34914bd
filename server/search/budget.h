// The work that a slice may still do. It is counted in estimated nanoseconds and not by a clock, so
// a slice ends at the same place in each run of the simulator.
#pragma once

#include <cstddef>
#include <cstdint>

namespace cartwheel::server {

class Budget {
 public:
  explicit Budget(int64_t nanoseconds) : left_ns_(nanoseconds) {}

  void Spend(size_t nanoseconds) { left_ns_ -= static_cast<int64_t>(nanoseconds); }
  bool is_spent() const { return left_ns_ <= 0; }
  int64_t left_ns() const { return left_ns_; }

 private:
  int64_t left_ns_;
};

}  // namespace cartwheel::server
