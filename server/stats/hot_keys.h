// Estimates which keys the commands of the last minute have named most often.
//
// About a thousand commands a second are looked at, so a slow node counts all of them. Memory is
// bounded: when the table of a period is full, at least the less used half of its keys is
// forgotten.
#pragma once

#include <array>
#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "storage/keyed_hash.h"

namespace cartwheel::server {

struct HotKey {
  uint64_t database = 0;
  std::string key;
  uint64_t uses = 0;
  bool operator==(const HotKey&) const = default;
};

// Adds up the entries of equal keys. Returns the `count` most used keys, the hottest first.
std::vector<HotKey> Hottest(std::vector<HotKey> keys, size_t count);

class HotKeys {
 public:
  static constexpr size_t kMostKeyBytes = 256;  // a longer name is cut, and ends in "..."

  // Is called for each command. Returns whether its keys are to be noted.
  bool IsSampled() { return --until_sample_ == 0 && Sample(); }
  void Note(uint64_t database, std::string_view key) { Note(database, key, weight_); }
  // For a caller that takes its own samples: one in gap() commands, which is their `weight`.
  void Note(uint64_t database, std::string_view key, uint64_t weight);
  uint64_t gap() const { return gap_; }
  // Is called several times a second.
  void Tick(double commands_per_second, int64_t monotonic_us);
  std::vector<HotKey> Top(size_t count) const;

 private:
  // By a byte for the database, and the key.
  using Counts = boost::unordered_flat_map<std::string, uint64_t, storage::NameHash>;

  bool Sample();

  uint64_t until_sample_ = 1;
  uint64_t gap_ = 1;        // the mean number of commands from one sample to the next
  uint64_t drawn_gap_ = 1;  // `gap_` when until_sample_ was drawn
  uint64_t weight_ = 1;     // how many commands the present sample stands for
  uint64_t random_state_ = 1;
  int64_t period_ = 0;
  std::array<Counts, 6> periods_;  // of ten seconds each
};

}  // namespace cartwheel::server
