// The last commands that took at least `slowlog-log-slower-than` microseconds, newest first.
// Arguments are cut as Redis cuts them: 32 at most, 128 bytes each.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/text/args.h"

namespace cartwheel::server {

class SlowLog {
 public:
  using ShownArgs = std::vector<std::string>;
  static constexpr size_t kMaxArgs = 32;
  static constexpr size_t kMaxArgBytes = 128;

  struct Entry {
    uint64_t id;
    int64_t unix_s;
    int64_t microseconds;
    ShownArgs args;
    std::string client_address;
    std::string client_name;
    bool operator==(const Entry&) const = default;
  };

  // Returns the arguments as an entry shows them.
  static ShownArgs Shorten(Args args);
  // The steps of Shorten, for a caller that has only the first bytes of the first arguments.
  static size_t ShownCount(size_t count) { return count > kMaxArgs ? kMaxArgs - 1 : count; }
  static void Shorten(std::string_view first_bytes, size_t size, std::string& out);
  static void NoteLeftOut(size_t count, ShownArgs& shown);

  void Add(int64_t unix_s, int64_t microseconds, ShownArgs args, std::string_view client_address,
           std::string_view client_name, size_t max_entries);
  // Returns the arguments of an entry that has left, for their memory. Under overload every command
  // is slow.
  ShownArgs TakeSpareArgs() { return std::move(spare_.args); }
  void Clear() { entries_.clear(); }
  const std::deque<Entry>& entries() const { return entries_; }

 private:
  uint64_t next_id_ = 0;
  std::deque<Entry> entries_;
  Entry spare_{};
};

}  // namespace cartwheel::server
