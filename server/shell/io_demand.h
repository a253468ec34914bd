// Whether the I/O threads should serve the clients' sockets, judged by the load.
//
// A request that passes an I/O thread takes more time and more CPU than one that does not. So the
// threads pay only while the main thread is the bottleneck, and while several clients can be
// served side by side.
#pragma once

#include <cstddef>
#include <cstdint>

namespace cartwheel::server {

class IoDemand {
 public:
  struct Sample {
    int64_t length_us;
    int64_t cpu_us;  // of the main thread and the I/O threads together
    size_t active_clients;
  };

  void Note(const Sample& sample) {
    if (Reaches(sample, kBusyPercent, kManyClients)) is_high_ = true;
    calm_us_ =
        Reaches(sample, kBusyPercent / 2, kManyClients / 2) ? 0 : calm_us_ + sample.length_us;
    if (calm_us_ >= kCalmUs) is_high_ = false;
  }
  bool is_high() const { return is_high_; }

 private:
  // Demand ends at half of these, so that a steady load does not move the sockets back and forth.
  static constexpr int64_t kBusyPercent = 70;
  static constexpr size_t kManyClients = 4;
  static constexpr int64_t kCalmUs = 3'000'000;

  static bool Reaches(const Sample& sample, int64_t percent, size_t clients) {
    return sample.cpu_us * 100 >= sample.length_us * percent && sample.active_clients >= clients;
  }

  bool is_high_ = false;
  int64_t calm_us_ = 0;
};

}  // namespace cartwheel::server
